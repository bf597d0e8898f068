"""Offers are withdrawn and return by the availability, prices and titles in a file."""

from decimal import Decimal
from typing import Any

import pytest

from pricing.listings import recording
from pricing.models import AnyOffer, Listing
from pricing.names.listed import ListedPrice, read_listing
from pricing.offers.services import record_observations
from tests.helpers.catalogues import importing
from tests.helpers.catalogues.importing import at, counts, csv, prices, shelf, taken
from tests.helpers.pricing.observed import published, seen

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = f"{importing.HEAD},availability"


def row(n: int, price: str | int = 20, stock: str = "in stock", **overrides: Any) -> str:
    return f"{importing.row(n, price, **overrides)},{stock}"


def stock(*rows: str) -> bytes:
    return csv(*rows, head=HEAD)


def events_since(since=0):
    return [(message["type"].removeprefix("wine."), message["key"]) for message in published()[since:]]


def test_a_sold_out_row_withdraws_the_offer_once_and_it_returns_when_in_stock(merchant):
    shelf(2)
    taken(merchant, stock(row(1), row(2)))
    for night in (1, 2):
        file = taken(merchant, stock(row(1, stock="sold out"), row(2)), hours=24 * night)
        assert counts(file) == {"kept": 1, "unchanged": 1}
        assert prices() == {"wn_2": "20.00"}
    [gone] = published()[2:]
    assert (gone["type"], gone["key"], gone["body"]["why"]) == ("wine.offer_withdrawn", "wn_1", "out of stock")
    assert counts(taken(merchant, stock(row(1), row(2)), hours=72)) == {"changed": 1, "unchanged": 1}
    assert events_since(since=3) == [("offer_returned", "wn_1")]
    assert prices() == {"wn_1": "20.00", "wn_2": "20.00"}


def test_a_row_without_a_price_withdraws_the_offer(merchant):
    shelf(1)
    taken(merchant, stock(row(1)))
    assert counts(taken(merchant, stock(row(1, "on request")), hours=24)) == {"kept": 1}
    assert prices() == {}


def test_an_offer_that_was_withdrawn_since_the_last_file_returns(merchant):
    shelf(1)
    data = stock(row(1))
    taken(merchant, data)
    AnyOffer.objects.update(withdrawn_at=at(12), seen_at=at(12))
    assert counts(taken(merchant, data, hours=24)) == {"changed": 1}
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.parametrize("hours", [36, 60])
def test_an_unchanged_sold_out_row_withdraws_older_feed_prices_only(merchant, hours):
    shelf(1)
    taken(merchant, stock(row(1)))
    sold_out = stock(row(1, stock="sold out"))
    taken(merchant, sold_out, hours=24)
    record_observations(
        merchant=merchant, observations=[seen("18.00", at(hours), "wn_1")], attributes={}, now=at(hours)
    )
    assert prices() == {"wn_1": "18.00"}
    assert counts(taken(merchant, sold_out, hours=48)) == {"kept": 1}
    assert prices() == ({} if hours == 36 else {"wn_1": "18.00"})


def test_a_sold_out_row_does_not_withdraw_the_offer_of_another_listing(merchant):
    shelf(1)
    taken(merchant, stock(row(1)))
    listed = read_listing("Cuvée 1", size="75cl", vintage="2019")
    ask = ListedPrice("shop/1", listed, Decimal("20.00"), "USD", at(12))
    recording.record_prices(merchant=merchant, prices=[ask], attributes={}, now=at(12))
    for night in (1, 2):
        assert counts(taken(merchant, stock(row(1, stock="0")), hours=24 * night)) == {"kept": 1}
        assert prices() == {"wn_1": "20.00"}
    assert events_since() == [("price_changed", "wn_1")]


@pytest.mark.parametrize("chunk", [1, 2, 1_000])
def test_swapped_titles_swap_prices_with_any_chunk_size(merchant, settings, chunk):
    settings.CATALOGUE_WINDOW = settings.CATALOGUE_CHUNK = chunk
    shelf(3)
    taken(merchant, stock(row(1, 20), row(2, 30), row(3, 40)))
    rows = row(1, 20, title="Cuvée 2"), row(2, 30, title="Cuvée 3"), row(3, 40, title="Cuvée 1")
    assert counts(taken(merchant, stock(*rows), hours=24)) == {"changed": 3}
    assert prices() == {"wn_1": "40.00", "wn_2": "20.00", "wn_3": "30.00"}
    assert all(kind != "late_price_observed" for kind, _ in events_since())
    assert counts(taken(merchant, stock(*rows), hours=48)) == {"unchanged": 3}


@pytest.mark.parametrize("chunk", [1, 2, 1_000])
def test_the_cheapest_remaining_listing_sets_the_price_with_any_chunk_size(merchant, settings, chunk):
    settings.CATALOGUE_WINDOW = settings.CATALOGUE_CHUNK = chunk
    shelf(1)
    taken(merchant, stock(row(1, 25), row(1, 20, id="sku-b"), row(1, 22, id="sku-c")))
    rows = row(1, 24), row(1, 20, "sold out", id="sku-b"), row(1, 22, "sold out", id="sku-c")
    taken(merchant, stock(*rows), hours=24)
    assert prices() == {"wn_1": "24.00"}
    assert all(kind != "late_price_observed" for kind, _ in events_since())
    gone = [row(1, 24, "sold out"), *rows[1:]]
    assert counts(taken(merchant, stock(*gone), hours=48)) == {"kept": 3}
    assert prices() == {}


def test_a_rejected_row_does_not_change_a_sold_out_listing(merchant):
    shelf(1)
    taken(merchant, stock(row(1, 24), row(1, 20, id="sku-b")))
    taken(merchant, stock(row(1, 24), row(1, 20, "sold out", id="sku-b")), hours=24)
    record_observations(merchant=merchant, observations=[seen("23.00", at(36), "wn_1")], attributes={}, now=at(36))
    count = len(published())
    file = taken(merchant, stock(row(1, 24, "ask us"), row(1, 20, "ask us", id="sku-b")), hours=48)
    assert counts(file) == {"rejected": 2}
    assert [message["body"]["is_lapse"] for message in published()[count:]] == [True]
    assert Listing.objects.get(source_id="sku-b").price is None


# --- What is harder to read than last time ends nothing ------------------------------------------------------------


@pytest.mark.expensive
@pytest.mark.parametrize("vintage", ["2019.0", "2 019", "'2019"])
def test_a_vintage_written_as_a_number_is_the_same(merchant, vintage):
    shelf(1)
    taken(merchant, stock(row(1)))
    assert counts(taken(merchant, stock(row(1, 18, vintage=vintage)), hours=24)) == {"changed": 1}
    assert prices() == {"wn_1": "18.00"}


def test_a_listing_with_more_words_in_its_title_stays_matched(merchant):
    shelf(1)
    taken(merchant, stock(row(1)))
    renamed = stock(row(1, 18, title="Cuvée 1 Black Friday"))
    assert counts(taken(merchant, renamed, hours=24)) == {"changed": 1}
    assert counts(taken(merchant, renamed, hours=48)) == {"unchanged": 1}
    assert (prices(), Listing.objects.get().matched_by) == ({"wn_1": "18.00"}, "name")


def test_an_id_without_its_leading_zeros_is_the_same_listing(merchant):
    shelf(3)
    taken(merchant, stock(row(1, id="0012"), row(2, id="0034"), row(3, id="034")))
    saved = stock(row(1, 18, id="12"), row(2, 18, id="34"))
    assert counts(taken(merchant, saved, hours=24, smallest_share=10)) == {"changed": 2, "absent": 2}
    # 34 can be either of two, and is a listing of its own.
    assert sorted(Listing.objects.values_list("source_id", flat=True)) == ["0012", "0034", "034", "34"]
    assert prices() == {"wn_1": "18.00", "wn_2": "18.00"}


def test_shortened_ids_withdraw_no_offer(merchant):
    shelf(3)
    taken(merchant, stock(row(1, id="4006381333931"), row(2, id="4006381333948")))
    short = stock(row(1, id="4.00638E+12"), row(2, id="4.00638E+12"), row(3, id="new"))
    file = taken(merchant, short, hours=24, absent="withdraw", smallest_share=10)
    assert counts(file) == {"unchanged": 2, "changed": 1}
    assert sorted(prices()) == ["wn_1", "wn_2", "wn_3"]


@pytest.mark.parametrize("overrides", [{"vintage": "2O19"}, {"vintage": "2019/20"}, {"title": "Cuvée 1 Magnum"}])
def test_a_row_whose_vintage_or_size_becomes_doubtful_gives_its_wine_no_price(merchant, overrides):
    shelf(1)
    taken(merchant, stock(row(1)))
    assert counts(taken(merchant, stock(row(1, 18, **overrides)), hours=24)) == {"unmatched": 1}
    assert prices() == {}
    assert counts(taken(merchant, stock(row(1, 18)), hours=48)) == {"changed": 1}


@pytest.mark.parametrize("overrides", [{"size": "case"}, {"title": "OWC Cuvée 1"}])
def test_a_row_with_an_unclear_size_has_no_offer_until_it_is_clear(merchant, overrides):
    shelf(1)
    taken(merchant, stock(row(1)))
    for night in (1, 2):
        assert counts(taken(merchant, stock(row(1, 18, **overrides)), hours=24 * night)) == {"unmatched": 1}
        assert prices() == {}
    assert counts(taken(merchant, stock(row(1, 18, stock="sold out", **overrides)), hours=72)) == {"kept": 1}
    assert prices() == {}
    assert counts(taken(merchant, stock(row(1, 18, **overrides)), hours=96)) == {"unmatched": 1}
    assert counts(taken(merchant, stock(row(1, 18)), hours=120)) == {"changed": 1}
    assert prices() == {"wn_1": "18.00"}


@pytest.mark.parametrize("price", [18, 20])
def test_an_offer_lapses_when_its_row_turns_unclear_whatever_its_price(merchant, price):
    shelf(1)
    taken(merchant, stock(row(1)))
    taken(merchant, stock(row(1, price, size="case")), hours=24)
    offer = AnyOffer.objects.get()
    assert (prices(), offer.lapsed_at) == ({}, offer.withdrawn_at)
