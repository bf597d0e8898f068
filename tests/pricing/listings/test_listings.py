"""Listings in the database: their prices are recorded, or kept until somebody has matched them."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.forms import modelform_factory

from pricing.corrections.selectors import suggest_wines
from pricing.listings import services as listings_services
from pricing.listings.results import KeptReason
from pricing.listings.services import MismatchError
from pricing.models import AnyOffer, HeldPrice, Listing, Merchant, Wine
from pricing.price_rules import PriceVerdict
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.listings import GOOD, VAGUE, ask, index_wines, settle, take
from tests.helpers.pricing.observed import published

pytestmark = pytest.mark.django_db(transaction=True)


def test_the_price_of_a_certain_match_is_recorded(merchant, wine):
    [result] = take(merchant, ask())
    assert (result.source_id, result.kept, result.outcome.verdict) == ("v1", None, PriceVerdict.APPLIED)
    [message] = published()
    assert message["event_id"] == result.outcome.event_id
    assert message["attributes"]["listing"] == "v1"
    listing = Listing.objects.get()
    assert (listing.wine, listing.matched_by, listing.price) == (wine, "name", Decimal("189.00"))


def test_the_next_price_is_recorded_and_a_repeated_one_changes_nothing(merchant, wine):
    take(merchant, ask())
    [again] = take(merchant, ask(minutes=1))
    [later] = take(merchant, ask(price="154.00", minutes=2))
    assert (again.outcome.verdict, later.outcome.verdict) == (PriceVerdict.UNCHANGED, PriceVerdict.APPLIED)
    assert AnyOffer.objects.get().price_usd == 154
    assert Listing.objects.get().price == 154


def test_an_unmatched_listing_keeps_its_last_price(merchant, wine):
    assert [result.kept for result in take(merchant, ask(VAGUE))] == [KeptReason.UNMATCHED]
    take(merchant, ask(VAGUE, "180.00", minutes=1))
    take(merchant, ask(VAGUE, "170.00", minutes=-5))  # late: the newest counts
    listing = Listing.objects.get()
    assert (listing.wine, listing.price, listing.occurred_at) == (None, 180, NOW + timedelta(minutes=1))
    assert published() == []


def test_a_match_by_a_person_records_the_kept_price(merchant, wine):
    take(merchant, ask(VAGUE, "180.00"))
    result = settle()
    assert result.outcome.verdict is PriceVerdict.APPLIED
    [message] = published()
    assert (str(message["body"]["new_price_usd"]), message["body"]["merchant_id"]) == ("180.00", "mch_082")
    assert message["attributes"] == {"matched_by": "7", "listing": "v1"}
    assert AnyOffer.objects.get().occurred_at == NOW


def test_a_match_by_a_person_stays_for_later_prices(merchant, wine):
    take(merchant, ask(VAGUE, "180.00"))
    settle()
    [later] = take(merchant, ask(VAGUE, "170.00", minutes=1))
    assert later.outcome.verdict is PriceVerdict.APPLIED
    [renamed] = take(merchant, ask("Montrose rouge, superb! 2016 75cl", "160.00", minutes=2))
    assert renamed.outcome.verdict is PriceVerdict.APPLIED
    assert Listing.objects.get().matched_by == "person"


@pytest.mark.parametrize(
    "title", ["Montrose rouge 2016 mixed case of 6", "Montrose rouge 2016 Magnum", "Montrose rouge 2015 75cl"]
)
def test_a_match_by_a_person_ends_when_the_listing_contradicts_it(merchant, wine, title):
    take(merchant, ask(VAGUE, "180.00"))
    settle()
    [result] = take(merchant, ask(title, "900.00", minutes=1))
    assert result.kept is KeptReason.UNMATCHED
    assert Listing.objects.get().wine is None
    assert AnyOffer.objects.get().price_usd == 180
    assert not HeldPrice.objects.exists()


def test_an_older_price_with_another_title_is_not_recorded(merchant, wine):
    take(merchant, ask(minutes=1))
    [older] = take(merchant, ask("Ch. Montrose 2016 6x75cl", "185.00"))
    assert older.kept is KeptReason.UNMATCHED
    assert Listing.objects.get().title == GOOD
    assert len(published()) == 1


def test_an_older_price_of_a_matched_listing_goes_into_the_history(merchant, wine):
    take(merchant, ask())
    [older] = take(merchant, ask(price="185.00", minutes=-1))
    assert older.outcome.verdict is PriceVerdict.STALE


@pytest.mark.parametrize(
    ("wine_id", "title", "why"),
    [
        ("wn_1", VAGUE, "no listed wine"),
        ("wn_4418", VAGUE, "no listed wine"),
        ("wn_4417", "Montrose rouge 2016 Magnum", "1500 ml"),
        ("wn_4417", "Montrose rouge 2015 75cl", "vintage is 2015"),
    ],
)
def test_a_person_cannot_match_a_contradictory_wine(merchant, wine, wine_id, title, why):
    cast.wine("4418", retired_at=NOW)
    take(merchant, ask(title))
    with pytest.raises(MismatchError, match=why):
        settle(wine_id)
    assert Listing.objects.get().wine is None
    assert published() == []


def test_a_person_can_match_an_unclear_listing(merchant, wine):
    take(merchant, ask("Montrose 2016 OWC", "180.00"))
    assert "case" in Listing.objects.get().unclear
    assert settle().outcome.verdict is PriceVerdict.APPLIED
    [later] = take(merchant, ask("Montrose 2016 OWC", "170.00", minutes=1))
    assert later.outcome.verdict is PriceVerdict.APPLIED


@pytest.mark.parametrize(
    ("change", "why"),
    [
        ({"price": None}, KeptReason.NO_PRICE),
        ({"in_stock": False}, KeptReason.OUT_OF_STOCK),
        ({"currency": ""}, KeptReason.NO_CURRENCY),
        ({"currency": "XXX"}, KeptReason.NO_CURRENCY),
    ],
)
def test_a_listing_without_a_price_or_currency_is_kept(merchant, wine, change, why):
    [result] = take(merchant, ask(**change))
    assert (result.kept, result.outcome) == (why, None)
    listing = Listing.objects.get()
    assert (listing.wine, listing.price) == (wine, Decimal("189.00") if "currency" in change else None)
    assert published() == []
    assert take(merchant, ask(minutes=1))[0].outcome.verdict is PriceVerdict.APPLIED


def test_a_listing_without_a_price_can_be_matched(merchant, wine):
    take(merchant, ask(VAGUE, None))
    assert settle().kept is KeptReason.NO_PRICE
    assert take(merchant, ask(VAGUE, minutes=1))[0].outcome.verdict is PriceVerdict.APPLIED


def test_a_listing_stays_set_aside_until_its_details_change(merchant, wine):
    take(merchant, ask("Corkscrew", "9.00"))
    pk = Listing.objects.get().pk
    assert listings_services.set_aside(listing_id=pk, now=NOW)
    assert not listings_services.set_aside(listing_id=pk, now=NOW)
    assert [result.kept for result in take(merchant, ask("Corkscrew", "8.00", minutes=1))] == [KeptReason.SET_ASIDE]
    assert take(merchant, ask(minutes=2))[0].outcome.verdict is PriceVerdict.APPLIED


def test_a_set_aside_listing_is_not_matched_automatically(merchant):
    take(merchant, ask())
    listings_services.set_aside(listing_id=Listing.objects.get().pk, now=NOW)
    cast.wine()
    assert take(merchant, ask(minutes=1))[0].kept is KeptReason.SET_ASIDE


def test_a_matched_listing_cannot_be_set_aside(merchant, wine):
    take(merchant, ask())
    assert not listings_services.set_aside(listing_id=Listing.objects.get().pk, now=NOW)
    assert Listing.objects.get().set_aside_at is None


def test_a_wine_that_is_added_later_is_matched_with_the_next_price(merchant):
    assert take(merchant, ask())[0].kept is KeptReason.UNMATCHED
    cast.wine()
    assert take(merchant, ask(minutes=1))[0].outcome.verdict is PriceVerdict.APPLIED


def test_the_price_of_a_retired_wine_is_kept(merchant, wine):
    take(merchant, ask())
    type(wine).objects.update(retired_at=NOW)
    assert take(merchant, ask(price="154.00", minutes=1))[0].kept is KeptReason.RETIRED
    assert Listing.objects.get().price == 154
    assert AnyOffer.objects.get().price_usd == 189


def test_each_variant_of_a_product_is_a_listing(merchant, wine):
    magnum = cast.wine("4418", size_ml=1500)
    results = take(
        merchant,
        ask("Ch. Montrose 2016", "189.00", id_="b", size="75cl"),
        ask("Ch. Montrose 2016", "400.00", id_="a", size="Magnum"),
        ask("Ch. Montrose 2016", "1100.00", id_="c", size="6 x 75cl"),
    )
    assert [(result.source_id, result.kept) for result in results] == [
        ("b", None),
        ("a", None),
        ("c", None),
    ]
    assert list(AnyOffer.objects.exclude(terms="").values_list("wine", "terms", "price_usd")) == [
        (wine.pk, "case_6", Decimal("183.33"))
    ]
    prices = {offer.wine_id: str(offer.price_usd) for offer in AnyOffer.objects.filter(terms="")}
    assert prices == {wine.pk: "189.00", magnum.pk: "400.00"}


def test_two_merchants_may_use_the_same_id(merchant, wine):
    other = cast.merchant("083", "Merchant Y")
    take(merchant, ask())
    take(other, ask(price="170.00"))
    assert Listing.objects.count() == AnyOffer.objects.count() == 2


def test_listings_without_a_size_use_the_merchants_default(merchant, wine):
    merchant.default_size_ml = 750
    assert take(merchant, ask("Ch. Montrose 2016"))[0].outcome.verdict is PriceVerdict.APPLIED


def test_suggestions_have_the_same_vintage_and_size_and_are_not_retired(merchant, wine):
    cast.wine("4418", vintage=2015)
    cast.wine("4419", name="La Dame de Montrose")
    cast.wine("4420", size_ml=1_500)
    index_wines()
    Wine.objects.filter(pk="wn_4419").update(retired_at=NOW)
    take(merchant, ask(VAGUE))
    assert suggest_wines(Listing.objects.get()) == [wine]


@pytest.mark.slow
def test_the_wine_with_the_rarest_word_of_a_listing_is_suggested_first(merchant, wine):
    for n in range(60):
        cast.wine(f"{n}", name=f"Cuvée {n}", producer="Domaine Essai", region="Saint-Estèphe", vintage=2016)
    far = cast.wine("far", name="Rioja Alta", producer="Bodega", region="Rioja", vintage=2016)
    index_wines()
    take(merchant, ask(VAGUE))
    Listing.objects.update(name="saint estephe montrose", vintage=2016)
    suggested = suggest_wines(Listing.objects.get(), limit=100)
    assert suggested[0] == wine
    assert far not in suggested


def test_a_default_bottle_size_of_zero_is_refused_when_it_is_entered() -> None:
    form = modelform_factory(Merchant, fields=["default_size_ml"])
    assert [form({"default_size_ml": size}).is_valid() for size in ("0", "750", "")] == [False, True, True]


def test_a_listing_whose_title_loses_its_unusual_size_leaves_that_wine(merchant, wine):
    magnum = cast.wine("4418", size_ml=1500)
    take(merchant, ask("Ch. Montrose 2016 Magnum", "400.00"))
    take(merchant, ask("Ch. Montrose 2016", "190.00", minutes=1))
    assert Listing.objects.get().wine == wine
    assert AnyOffer.objects.get(wine=magnum).price_usd == 400
