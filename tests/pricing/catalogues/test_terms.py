"""A shop's price list offers one wine on several terms, and cases by the bottle."""

from dataclasses import replace
from decimal import Decimal

import pytest

from pricing.listings import services
from pricing.models import AnyOffer, Listing, Merchant, Wine
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.catalogues.importing import at, taken
from tests.helpers.catalogues.price_lists import run_job, send
from tests.helpers.pricing.listings import ask, take
from tests.helpers.pricing.observed import published
from winecellar.purchases.models import Seller, StockItem

pytestmark = pytest.mark.django_db(transaction=True)
HEAD = "id,title,price"
ROWS = [
    "1,Château Lestage 2016 Duty Paid,140",
    "2,Château Lestage 2016 In Bond,115",
    "3,Château Lestage 2016 Case of 6,800",
    "4,Château Lestage 2016 6x75cl IB,660",
    "5,Château Lestage 2016 in gift box,150",
    "6,Château Lestage 2016 - En Primeur,78",
    "7,Château Lestage 2016 ex VAT,118",
]


def shop(*rows, hours=0, name="a"):
    chosen = {"": {"price": "price"}}  # a price is for the case that its title names
    return send(name, *rows, hours=hours, head=HEAD, absent="withdraw", smallest_share=1, chosen_columns=chosen)


def offers():
    """Returns the prices per bottle that are on offer, by their terms."""
    live = AnyOffer.objects.filter(withdrawn_at=None)
    assert len({each.wine_id for each in live}) <= 1
    return {each.terms: float(each.price_usd) for each in live}


def test_one_wine_has_an_offer_for_each_set_of_terms():
    assert shop(*ROWS) == {"changed": 7}
    assert Wine.objects.get().display_name == "Château Lestage 2016"
    assert offers() == {
        **{"": 140, "in_bond": 115, "case_6": 133.33, "in_bond,case_6": 110},
        **{"gift_box": 150, "en_primeur": 78, "ex_vat": 118},
    }
    assert (AnyOffer.objects.get(terms="").tax, AnyOffer.objects.get(terms="case_6").case_price) == ("included", 800)


@pytest.mark.slow
def test_the_next_file_confirms_them_and_changes_only_what_differs():
    shop(*ROWS)
    events = len(published())
    assert shop(*ROWS, hours=24) == {"unchanged": 7}
    assert (len(published()), set(AnyOffer.objects.exclude(terms="").values_list("seen_at", flat=True))) == (
        events,
        {at(24)},
    )
    assert set(Listing.objects.values_list("occurred_at", flat=True)) == {NOW}  # no row was recorded again
    changed = shop(ROWS[0], ROWS[1], ROWS[2].replace("800", "780"), hours=48)
    assert changed == {"unchanged": 2, "changed": 1, "absent": 4, "withdrawn": 4}
    assert offers() == {"": 140, "in_bond": 115, "case_6": 130}


@pytest.mark.slow
def test_the_cheapest_listing_on_the_same_terms_is_the_offer():
    rows = ["1,Château Lestage 2016 IB,100", "2,Château Lestage 2016 In Bond,115", "3,Château Lestage 2016,140"]
    shop(*rows)
    assert offers() == {"in_bond": 100, "": 140}
    assert shop(*rows, hours=12) == {"unchanged": 3}
    shop(*rows[1:], hours=24)
    assert offers() == {"in_bond": 115, "": 140}


@pytest.mark.slow
def test_a_listing_whose_terms_change_ends_its_old_offer():
    shop("1,Château Lestage 2016 En Primeur,78")
    shop("1,Château Lestage 2016 In Bond,90", hours=24)
    assert offers() == {"in_bond": 90}
    shop("1,Château Lestage 2016,120", hours=48)
    assert offers() == {"": 120}


@pytest.mark.parametrize("is_together", [True, False])
def test_a_price_without_tax_does_not_hide_the_one_with_tax(merchant, is_together):
    cast.wine()

    def net(minutes):
        return ask(price="100.00", id_="net", tax="excluded", minutes=minutes)

    take(merchant, net(0))
    assert offers() == {"": 100}
    gross = ask(price="120.00", id_="gross", tax="included", minutes=1)
    for prices in [(net(1), gross)] if is_together else [(gross,), (net(2),)]:
        take(merchant, *prices)
    assert offers() == {"": 120, "ex_vat": 100}


@pytest.mark.slow
def test_a_wine_that_is_sold_only_by_the_case_is_added():
    shop("1,Château Lestage 2016 (Case of 12),600")
    assert (Wine.objects.get().display_name, offers()) == ("Château Lestage 2016", {"case_12": 50})


@pytest.mark.slow
@pytest.mark.parametrize(
    "title",
    [
        "Château Lestage 2016 Mixed Case of 6",
        "Château Lestage Vertical 6x75cl",
        "Château Lestage 2015 2016 2017 (3 x 75cl)",
        "Château Lestage 2016 Probierpaket 6er",
        "Château Lestage 2016 & Solenne 2019 - 2 bottles",
        "Barolo & Barbaresco 2019 6 x 75cl",
        "Summer Reds Case of 12",
        "Rioja 2019 Case of 6",
        "Hollin Winemaker's Selection 2021 6 Pack",
        "Château Lestage 2016 Case",
    ],
)
def test_mixed_and_unclear_cases_are_no_offer(title):
    shop("0,Château Lestage 2016,50", f"1,{title},270")
    assert (Wine.objects.count(), offers()) == (1, {"": 50})


@pytest.mark.slow
def test_a_case_from_a_father_and_son_is_an_offer():
    shop('1,"Chablis Vaillons 1er Cru, Ambrecourt Père & Fils 2020 6 x 75 cl",240')
    assert offers() == {"case_6": 40}


@pytest.mark.slow
def test_a_case_at_the_price_of_a_bottle_waits_for_a_person():
    assert shop("1,Château Lestage 2016 OWC 6,52", "2,Château Lestage 2016,50") == {"changed": 1, "unmatched": 1}
    assert offers() == {"": 50}
    services.match(listing_id=Listing.objects.get(wine=None).pk, wine_id=Wine.objects.get().pk, by="7", now=NOW)
    assert offers() == {"": 50, "case_6": 8.67}


IN_CASE = "Château Lestage 2016 (OWC 6)"
GOOGLE = "id\ttitle\tprice\tlink\tgoogle_product_category\tmultipack\n1\t{title}\t600 USD\thttps://a.example/1\tWine\t{pack}\n"
SHOPIFY = "Handle,Title,Option1 Name,Option1 Value,Variant Price\nlestage,{title},Size,{size},600\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("data", "expected"),
    [
        pytest.param(GOOGLE.format(title=IN_CASE, pack=""), {}, id="a feed"),
        pytest.param(GOOGLE.format(title=IN_CASE, pack=6), {"case_6": 100}, id="a feed with the number of bottles"),
        pytest.param(SHOPIFY.format(title=IN_CASE, size="75cl"), {}, id="an export"),
        pytest.param(SHOPIFY.format(title=IN_CASE, size="6 x 75cl"), {"case_6": 100}, id="a variant that is a case"),
        pytest.param(f"Wine,Case price\n{IN_CASE},600\n", {"case_6": 100}, id="a table that says it"),
    ],
)
def test_a_price_is_not_divided_for_the_sake_of_an_original_case_in_its_title(data, expected):
    merchant = Merchant.objects.create(pk="mch_a", name="a", currency="USD", default_size_ml=750)
    file = taken(merchant, data.encode())
    assert (offers(), file.unmatched) == (expected, 0 if expected else 1)


def take_unchecked(merchant, price="62"):
    """Stores a divided price under “OWC 6” that nothing supports, as a release without that check did."""
    take(merchant, ask(IN_CASE, price, size="6 x 75cl"))
    assert Listing.objects.get(merchant=merchant, source_id="v1").wine_id


def offers_of(merchant):
    return {each.terms: float(each.price_usd) for each in AnyOffer.objects.filter(merchant=merchant, withdrawn_at=None)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("other", "expected"),
    [
        pytest.param(None, {}, id="nothing to compare"),
        pytest.param(ask("Château Lestage 2016 75cl", "60"), {}, id="a bottle costs as much"),
        pytest.param(ask(IN_CASE, "60", size="6 x 75cl"), {}, id="another price with the same doubt"),
        pytest.param(ask("Château Lestage 2016 75cl", "11"), {"case_6": 10.5}, id="a bottle costs a sixth"),
        pytest.param(ask("Château Lestage 2016 6 x 75cl", "66"), {"case_6": 10.5}, id="a clear case costs as much"),
    ],
)
def test_a_matched_original_case_is_checked_with_each_price(other, expected):
    merchant = Merchant.objects.create(pk="mch_a", name="a")
    take_unchecked(merchant)
    if other:
        take(cast.merchant("b", "Shop b"), replace(other, listed=replace(other.listed, wine_id=Wine.objects.get().pk)))
    for minutes in (1, 2):  # its own lapsed offer does not bring it back
        take(merchant, ask(IN_CASE, "63", minutes=minutes))
        assert offers_of(merchant) == expected
    take(merchant, ask(IN_CASE, "63", minutes=3, id_="v2"))
    assert offers_of(merchant) == expected, "nor does a new ID"
    assert Wine.objects.count() == 1
    assert not AnyOffer.objects.filter(withdrawn_at__isnull=False, lapsed_at=None).exists(), "it has not sold out"


@pytest.mark.slow
def test_an_original_case_that_a_person_has_matched_stays():
    merchant = Merchant.objects.create(pk="mch_a", name="a")
    take_unchecked(merchant)
    take(merchant, ask(IN_CASE, "62", minutes=1))
    assert offers() == {}
    services.match(listing_id=Listing.objects.get().pk, wine_id=Wine.objects.get().pk, by="7", now=NOW)
    assert offers() == {"case_6": 10.33}
    take(merchant, ask(IN_CASE, "63", minutes=2))
    take(merchant, ask(f"{IN_CASE} Listrac", "66", minutes=3))
    assert offers() == {"case_6": 11}


@pytest.mark.slow
def test_a_bottle_in_the_same_batch_supports_a_matched_original_case():
    merchant = Merchant.objects.create(pk="mch_a", name="a")
    take_unchecked(merchant)
    take(merchant, ask(IN_CASE, "63", minutes=1), ask("Château Lestage 2016 75cl", "11", minutes=1, id_="v2"))
    assert offers() == {"": 11, "case_6": 10.5}


@pytest.mark.slow
def test_the_first_list_after_an_upgrade_checks_an_unchanged_original_case(monkeypatch):
    merchant = Merchant.objects.create(pk="mch_a", name="a", currency="USD", default_size_ml=750)
    data = GOOGLE.format(title=IN_CASE, pack="").encode()
    with monkeypatch.context() as earlier:
        earlier.setattr("pricing.catalogues.rows.row_interpreter.READER_VERSION", 12)
        earlier.setattr("pricing.catalogues.importing.row_recorder.asks_about_cases", lambda file: True)
        taken(merchant, data)
    assert offers() == {"case_6": 100}
    assert (taken(merchant, data, hours=1).unmatched, offers()) == (1, {})
    services.match(listing_id=Listing.objects.get().pk, wine_id=Wine.objects.get().pk, by="7", now=at(2))
    assert offers() == {"case_6": 100}


@pytest.mark.slow
@pytest.mark.parametrize(
    "data",
    [
        pytest.param(GOOGLE.format(title=IN_CASE, pack=6), id="a feed with the number of bottles"),
        pytest.param(SHOPIFY.format(title=IN_CASE, size="6 x 75cl"), id="a variant that is a case"),
        pytest.param(f"Wine,Case price\n{IN_CASE},600\n", id="a table that says it"),
    ],
)
def test_an_original_case_that_its_row_confirms_keeps_its_offer_at_a_new_price(data):
    merchant = Merchant.objects.create(pk="mch_a", name="a", currency="USD", default_size_ml=750)
    taken(merchant, data.encode())
    taken(merchant, data.replace("600", "540").encode(), hours=1)
    assert offers() == {"case_6": 90}


@pytest.mark.slow
def test_only_the_stock_of_single_bottles_can_be_bought(merchant):
    cast.wine()
    Seller.objects.create(merchant=merchant, stock_from_feed=True)
    special = [ask("Ch. Montrose 2016 6x75cl", "900.00", id_="case"), ask("Ch. Montrose 2016 IB", "120.00", id_="bond")]
    take(merchant, *(replace(each, quantity=5) for each in special))
    assert not StockItem.objects.exists()
    take(merchant, replace(ask(price="160.00"), quantity=2), *(replace(each, quantity=7) for each in special))
    assert list(StockItem.objects.values_list("on_hand", "price")) == [(2, 160)]


@pytest.mark.slow
def test_a_case_that_an_older_release_set_aside_becomes_an_offer(merchant):
    old = {"merchant": merchant, "currency": "USD", "occurred_at": NOW, "set_aside_at": NOW, "pack": 6, "size_ml": 750}
    Listing.objects.create(source_id="1", title="Ch. Montrose 2016 6 x 75cl IB", vintage=2016, price=900, **old)
    Listing.objects.create(source_id="2", title="Mixed Bordeaux 6 x 75cl", price=100, **old)
    cast.wine()
    run_job()
    assert offers() == {"in_bond,case_6": 150}
    assert not Listing.objects.filter(terms="").exists()  # so the job is done with them
    assert AnyOffer.objects.exclude(terms="").get().case_price == Decimal(900)


@pytest.fixture
def no_usual_size():
    """A listing without a size is matched only at a near price."""
    Merchant.objects.bulk_create(Merchant(pk=f"mch_{name}", name=name, currency="USD") for name in "abc")


@pytest.mark.slow
@pytest.mark.usefixtures("no_usual_size")
def test_a_price_en_primeur_at_less_than_half_of_another_shops_is_the_same_wine():
    shop("1,Château Lestage 2016,189", name="b")
    shop(ROWS[1], ROWS[5], ROWS[6])
    assert Wine.objects.count() == 1


@pytest.mark.slow
@pytest.mark.usefixtures("no_usual_size")
def test_two_wines_of_one_name_do_not_make_a_third_for_a_price_between_them():
    shop("1,Château Lestage 2016,190", name="a")
    shop("1,Château Lestage 2016,80", name="b")
    shop("1,Château Lestage 2016,140", name="c")
    assert Wine.objects.count() == 2
    assert AnyOffer.objects.get(price_usd=140).wine == AnyOffer.objects.get(price_usd=190).wine
