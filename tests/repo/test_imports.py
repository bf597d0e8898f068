"""The modules form layers: no module imports itself through others, not even for typing.

`lint-imports` checks the layers between apps.
"""

from graphlib import TopologicalSorter

import grimp
import pytest


@pytest.mark.slow
def test_there_are_no_import_cycles() -> None:
    graph = grimp.build_graph("winecellar", "alerts", "pricing", "security", "jobs", cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    assert "jobs.outbox" in imports["pricing.offers.services"], "the graph has our imports"
    TopologicalSorter(imports).prepare()  # raises CycleError, which names the modules
