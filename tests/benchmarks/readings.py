"""Looks up the results of the queue benchmarks for the report."""

from __future__ import annotations

from typing import Any

from tests.benchmarks.measure import middle
from tests.benchmarks.scenarios import Bench

Found = float | None


class Readings:
    """Selects records by scenario, system and case. A value is `None` if it was not measured or failed."""

    def __init__(self, bench: Bench) -> None:
        self.bench = bench

    def of(self, scenario: str, system: str, case: str) -> list[dict[str, Any]]:
        return [
            record
            for record in self.bench.records
            if (record["scenario"], record["system"], record["case"]) == (scenario, system, case)
            and "failed" not in record
        ]

    def values(self, scenario: str, system: str, case: str, figure: str = "rate") -> dict[int, float]:
        """Returns the values by run."""
        records = self.of(scenario, system, case)
        return {record["run"]: float(record[figure]) for record in records if figure in record}

    def median(self, scenario: str, system: str, case: str, figure: str = "rate") -> Found:
        values = self.values(scenario, system, case, figure)
        return middle(list(values.values())) if values else None

    def ratio(self, over: tuple[Any, ...], under: tuple[Any, ...]) -> Found:
        """Returns the median of the runs' ratios. Values of one run come from the same machine at the same time."""
        ratios = self.ratios(over, under)
        return middle(ratios) if ratios else None

    def ratios(self, over: tuple[Any, ...], under: tuple[Any, ...]) -> list[float]:
        above, below = self.values(*over), self.values(*under)
        return [above[run] / below[run] for run in above if run in below]
