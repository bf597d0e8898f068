"""After each list and request of the model merchant, our offers are those of its newest word."""

import pytest

from tests.helpers import soak
from tests.helpers.catalogues.model_merchant.trading import TradingMerchant

STEPS = 10


@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("seed", range(soak.SEED, soak.SEED + soak.number(in_test=4, in_soak=100)))
def test_an_offer_is_online_only_while_the_newest_word_supports_it(merchant, seed):
    model = TradingMerchant(merchant, seed)
    for _ in range(STEPS):
        model.trade()
        assert model.find_faults() == [], "\n".join(model.steps)
