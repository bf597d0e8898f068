"""A price list gives true offers in every combination of ordinary layouts.

To replay a list, begin with its seed: `SEED=17 pytest tests/pricing/catalogues/test_model_merchant.py`.
"""

import pytest

from tests.helpers import soak
from tests.helpers.catalogues.model_merchant.judging import judge


@pytest.mark.slow
@pytest.mark.sampled
def test_no_offer_is_false_no_row_vanishes_and_a_clear_list_imports_whole():
    for seed in range(soak.SEED, soak.SEED + soak.number(in_test=200, in_soak=5_000)):
        verdict = judge(seed)
        assert verdict.faults == [], f"SEED={seed}: {verdict.layout}"
