"""A price list gives true offers in every combination of ordinary layouts.

To replay a list, begin with its seed: `SEED=17 pytest tests/pricing/catalogues/readers/test_model_merchant.py`.
"""

import pytest

from tests.helpers import soak
from tests.helpers.catalogues.model_merchant.judging import judge

LISTS_PER_CASE = 200  # all lists of the soak would exceed the time limit of one test
LIST_COUNT = soak.number(in_test=200, in_soak=5_000)


@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.parametrize("first_seed", range(soak.SEED, soak.SEED + LIST_COUNT, LISTS_PER_CASE))
def test_no_offer_is_false_no_row_vanishes_and_a_clear_list_imports_whole(first_seed):
    for seed in range(first_seed, first_seed + LISTS_PER_CASE):
        verdict = judge(seed)
        assert verdict.faults == [], f"SEED={seed}: {verdict.layout}"
