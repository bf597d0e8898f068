"""An import records only the differences and counts each row once."""

from decimal import Decimal

import pytest

from pricing.catalogues.importing import importer
from pricing.catalogues.reports import report
from pricing.listings import recording
from pricing.listings import services as listings_services
from pricing.models import AnyOffer, CatalogueFile, CatalogueRemark, HeldPrice, Listing, Wine
from pricing.names.listed import ListedPrice, read_listing
from pricing.offers.services import record_observations
from tests.helpers import cast
from tests.helpers.catalogues.importing import at, counts, csv, prices, row, shelf, stages, taken
from tests.helpers.pricing.observed import published, seen

pytestmark = pytest.mark.django_db(transaction=True)


def send_shop_price(merchant, n, price, *, hours, title=None):
    """A webhook of the merchant's shop about listing n."""
    listed = read_listing(title or f"Cuvée {n}", size="75cl", vintage="2019")
    ask = ListedPrice(f"sku-{n}", listed, Decimal(price), "USD", at(hours))
    [result] = recording.record_prices(merchant=merchant, prices=[ask], attributes={}, now=at(hours))
    return result


def test_the_first_file_is_imported_completely(merchant):
    shelf(1)
    file = taken(merchant, csv(row(1, "189.00"), "sku-2,Corkscrew,,,9.00,USD"))
    assert (file.status, file.error, counts(file)) == ("done", "", {"changed": 1, "unmatched": 1})
    assert prices() == {"wn_1": "189.00"}
    [message] = published()
    assert message["attributes"] == {"catalogue_file": str(file.pk), "listing": "sku-1"}
    assert stages() == []


@pytest.mark.slow
def test_the_same_file_again_confirms_all_prices_and_publishes_nothing(merchant):
    shelf(3)
    data = csv(row(1), row(2), row(3))
    taken(merchant, data)
    before = published(), list(Listing.objects.order_by("pk").values())
    file = taken(merchant, data, hours=24)
    assert counts(file) == {"unchanged": 3}
    assert (published(), list(Listing.objects.order_by("pk").values())) == before
    assert set(AnyOffer.objects.values_list("occurred_at", "seen_at")) == {(at(0), at(24))}


@pytest.mark.slow
def test_only_changed_prices_are_published(merchant):
    shelf(3)
    taken(merchant, csv(row(1), row(2), row(3)))
    file = taken(merchant, csv(row(1), row(2, 18), row(3)), hours=24)
    assert counts(file) == {"changed": 1, "unchanged": 2}
    assert [message["key"] for message in published()][3:] == ["wn_2"]
    assert prices() == {"wn_1": "20.00", "wn_2": "18.00", "wn_3": "20.00"}


@pytest.mark.slow
def test_every_row_is_counted_once_by_its_result(merchant):
    shelf(6)
    shelf(1, 10)
    taken(merchant, csv(*(row(n) for n in range(1, 6))))
    send_shop_price(merchant, 5, "19.00", hours=30)
    file = taken(
        merchant,
        csv(
            row(1),
            row(2, 18),
            row(3, 1),
            row(4, "twenty"),
            row(5),
            row(6, currency="EUR"),  # nobody has loaded a rate
            "sku-7,Corkscrew,,,9.00,USD",
            row(8, ""),
            "sku-9,Short",
            row(10, ""),
        ),
        hours=24,
    )
    expected = {"unchanged": 1, "changed": 2, "held": 1, "rejected": 1, "stale": 1, "kept": 1, "unmatched": 2}
    assert counts(file) == {**expected, "unread": 1}
    assert (file.rows, file.seen) == (9, 10)
    remarks = CatalogueRemark.objects.order_by("line").values_list("kind", "line", "field", "source_id")
    assert list(remarks[:1]) == [("rejected", 5, "price", "sku-4")]
    assert [each[:2] for each in remarks] == [("rejected", 5), ("unread", 10)]
    assert dict(HeldPrice.objects.values_list("wine_id", "cause")) == {"wn_3": "jump"}


@pytest.mark.slow
def test_a_rejected_row_loses_its_offer_and_is_read_again_from_the_next_file(merchant):
    shelf(1)
    taken(merchant, csv(row(1)))
    for night in (1, 2):
        assert counts(taken(merchant, csv(row(1, "twenty")), hours=24 * night)) == {"rejected": 1}
    assert prices() == {}
    assert counts(taken(merchant, csv(row(1)), hours=72)) == {"changed": 1}
    assert AnyOffer.objects.get().seen_at == at(72)


@pytest.mark.slow
def test_a_held_price_is_held_once_and_counted_in_each_file(merchant):
    shelf(1)
    taken(merchant, csv(row(1)))
    for night in (1, 2):
        assert counts(taken(merchant, csv(row(1, 2000)), hours=24 * night)) == {"held": 1}
    assert HeldPrice.objects.count() == 1
    assert prices() == {}


@pytest.mark.slow
def test_a_row_with_a_new_title_is_matched_again(merchant):
    shelf(2)
    taken(merchant, csv(row(1)))
    file = taken(merchant, csv(row(1, title="Cuvée 2")), hours=24)
    assert counts(file) == {"changed": 1}
    assert Listing.objects.get().wine_id == "wn_2"


@pytest.mark.slow
def test_an_unmatched_listing_is_matched_when_its_wine_is_added(merchant):
    data = csv(row(1, 20), "sku-2,Corkscrew,,,9.00,USD")
    assert counts(taken(merchant, data)) == {"unmatched": 2}
    assert counts(taken(merchant, data, hours=24)) == {"unmatched": 2}
    shelf(1)
    assert counts(taken(merchant, data, hours=48)) == {"changed": 1, "unmatched": 1}
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.slow
def test_a_match_by_a_person_stays_while_the_details_are_the_same(merchant):
    cast.wine()
    data = csv("sku-1,Montroze,75cl,2016,189.00,USD")
    taken(merchant, data)
    listings_services.match(listing_id=Listing.objects.get().pk, wine_id="wn_4417", by="7", now=at(1))
    assert counts(taken(merchant, data, hours=24)) == {"unchanged": 1}
    later = csv("sku-1,Montroze,75cl,2016,154.00,USD")
    assert counts(taken(merchant, later, hours=48)) == {"changed": 1}
    assert (Listing.objects.get().matched_by, prices()) == ("person", {"wn_4417": "154.00"})


@pytest.mark.slow
def test_new_settings_interpret_every_row_again(merchant):
    shelf(2)
    data = csv(row(1, 2000), row(2, 2100))
    taken(merchant, data)
    file = taken(merchant, data, hours=24, unit="cents")
    assert counts(file) == {"held": 2}  # a hundredth of yesterday's: read anew, and not believed


@pytest.mark.slow
@pytest.mark.parametrize("hours", [23, 25])
def test_the_later_price_of_a_webhook_and_a_file_counts(merchant, hours):
    """The shop says 18 an hour before the file that still says 20, or an hour after it."""
    shelf(1)
    data = csv(row(1))
    taken(merchant, data)
    send_shop_price(merchant, 1, "18.00", hours=hours)
    file = taken(merchant, data, hours=24)
    assert counts(file) == ({"changed": 1} if hours == 23 else {"stale": 1})
    assert prices() == {"wn_1": "20.00" if hours == 23 else "18.00"}


@pytest.mark.slow
def test_a_feed_price_for_the_same_wine_is_detected(merchant):
    shelf(1)
    data = csv(row(1))
    taken(merchant, data)
    record_observations(merchant=merchant, observations=[seen("18.00", at(12), "wn_1")], attributes={}, now=at(12))
    assert counts(taken(merchant, data, hours=24)) == {"changed": 1}
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.slow
def test_a_late_webhook_does_not_replace_a_price_that_a_file_has_confirmed(merchant):
    data = csv("sku-1,Cuvée 1,75cl,2019,20.00,USD")
    for hours in (0, 24):
        taken(merchant, data, hours=hours)
    send_shop_price(merchant, 1, "18.00", hours=12)
    assert Listing.objects.get().price == 20


@pytest.mark.slow
def test_the_cheapest_listing_of_a_wine_sets_the_price(merchant):
    shelf(1)
    data = csv(row(1, 24), row(1, 20, id="sku-b"), row(1, 22, id="sku-c"))
    for night in range(3):
        taken(merchant, data, hours=24 * night)
        assert prices() == {"wn_1": "20.00"}
    assert len(published()) == 1
    dearer = csv(row(1, 24), row(1, 23, id="sku-b"), row(1, 22, id="sku-c"))
    taken(merchant, dearer, hours=72)
    assert prices() == {"wn_1": "22.00"}
    assert len(published()) == 2


@pytest.mark.slow
def test_prices_of_retired_wines_and_set_aside_listings_are_kept(merchant):
    shelf(2)
    data = csv(row(1), row(2), "sku-3,Corkscrew,,,9.00,USD")
    taken(merchant, data)
    Wine.objects.filter(pk="wn_2").update(retired_at=at(1))
    listings_services.set_aside(listing_id=Listing.objects.get(source_id="sku-3").pk, now=at(1))
    file = taken(merchant, csv(row(1), row(2, 19), "sku-3,Corkscrew,,,8.00,USD"), hours=24)
    assert counts(file) == {"unchanged": 1, "kept": 2}
    assert counts(taken(merchant, csv(row(1), row(2, 19), "sku-3,Corkscrew,,,8.00,USD"), hours=48))["kept"] >= 1


@pytest.mark.slow
def test_files_of_two_merchants_are_independent(merchant):
    shelf(1)
    other = cast.merchant("083", "Merchant Y")
    taken(merchant, csv(row(1)))
    assert counts(taken(other, csv(row(1, 18)))) == {"changed": 1}
    assert counts(taken(merchant, csv(row(1)), hours=24)) == {"unchanged": 1}
    assert Listing.objects.count() == 2


@pytest.mark.expensive
def test_all_rejected_rows_are_counted_and_the_first_thousand_are_reported(merchant, settings):
    settings.CATALOGUE_CHUNK = 300
    shelf(1)
    bad = [f"sku-{n},Cuvée {n},75cl,2019,a lot,USD" for n in range(2, 1302)]
    file = taken(merchant, csv(row(1), *bad))
    assert counts(file) == {"changed": 1, "rejected": 1300}
    lines = CatalogueRemark.objects.order_by("line").values_list("line", flat=True)
    assert list(lines) == list(range(3, 1003))


@pytest.mark.slow
def test_prices_without_a_currency_use_the_merchants_and_are_reported(merchant):
    shelf(3)
    merchant.currency = "USD"
    merchant.save()
    file = taken(merchant, csv(row(1, currency=""), row(2, "$20", currency=""), row(3)))
    assert counts(file) == {"changed": 3}
    assert report.notes(file) == ["Prices without a currency: 1, read as USD."]


@pytest.mark.expensive
def test_small_chunks_and_windows_give_the_same_result(merchant, settings):
    shelf(7)
    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 3, 2
    first = taken(merchant, csv(*(row(n) for n in range(1, 8))))
    assert counts(first) == {"changed": 7}
    changed = csv(*(row(n, 20 - n % 2) for n in range(1, 8)))
    assert counts(taken(merchant, changed, hours=24)) == {"changed": 4, "unchanged": 3}
    assert len(published()) == 11


@pytest.mark.slow
def test_a_finished_file_is_not_imported_again(merchant):
    shelf(1)
    file = taken(merchant, csv(row(1)))
    assert importer.run(file_id=file.pk, now=at(1)) is False
    assert len(published()) == 1
    assert CatalogueFile.objects.get().finished_at == at(0)


# --- Why rows were not understood ----------------------------------------------------------------------------------


def problems(file):
    return [tuple(each.values()) for each in report.as_json(file)["problems"]]


@pytest.mark.expensive
def test_problems_are_counted_by_reason_with_an_example(merchant, settings):
    settings.CATALOGUE_WINDOW = settings.CATALOGUE_CHUNK = 2
    shelf(2)
    data = csv(
        row(1),
        row(2, "#DIV/0!"),
        *(row(n, size="big") for n in range(3, 8)),
        *(row(n, size="6 x 75cl") for n in range(8, 10)),
        "sku-10,Corkscrew,75cl,2019,9.00,USD",
        "sku-11,Short",
    )
    for night in range(2):
        file = taken(merchant, data, hours=24 * night)
        assert problems(file) == [
            ("size", "The text contains more than a size.", 5, 4, "sku-3", "big"),
            (
                "size",
                "We are not sure which wine is in this case, or what the price is for. Our team will check it.",
                2,
                9,
                "sku-8",
                "6 x 75cl",
            ),
            ("price", "#DIV/0! is a spreadsheet error. Correct the formula.", 1, 3, "sku-2", "#DIV/0!"),
            (
                *("title", "We are not sure which wine this is. Our team will check it.", 1, 11),
                *("sku-10", "Corkscrew"),
            ),
            ("", "This row has 2 cells, but the first line has 6.", 1, 12, "sku-11", ""),
        ]
    assert "        5 × size: The text contains more than a size. (line 4, “big”)" in report.as_lines(file)


def test_a_file_without_readable_rows_is_refused_with_the_first_reasons(merchant):
    file = taken(merchant, csv("sku-1,Short", "sku-2,Short"))
    assert file.status == "refused"
    assert "Line 2: This row has 2 cells, but the first line has 6." in file.error
    assert [each[2:4] for each in problems(file)] == [(2, 2)]
    assert len(report.as_json(file)["rejections"]) == 2


@pytest.mark.slow
def test_a_missing_last_line_break_is_accepted_if_the_merchants_files_have_none(merchant):
    shelf(3)
    rows = [f"sku-{n},Cuvée {n},75cl,2019,USD,2{n}" for n in range(1, 4)]
    whole = csv(*rows, head="id,title,size,vintage,currency,price")
    for night in range(2):
        assert counts(taken(merchant, whole.rstrip(), hours=24 * night)).get("unread") is None
    assert counts(taken(merchant, whole, hours=48)) == {"unchanged": 3}
    cut = taken(merchant, whole[:-2], hours=72, absent="withdraw", smallest_share=1)
    assert counts(cut) == {"unchanged": 2, "unread": 1, "absent": 1}
    assert (prices(), cut.lapsed) == ({"wn_1": "21.00", "wn_2": "22.00"}, 1)
