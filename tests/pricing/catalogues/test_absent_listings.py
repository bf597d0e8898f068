"""Listings that are missing from a complete file are reported, and withdrawn if the merchant wants that."""

from decimal import Decimal

import pytest

from pricing.catalogues import leases
from pricing.catalogues.importing import importer
from pricing.catalogues.reports import report
from pricing.listings import recording
from pricing.models import AnyOffer, CatalogueFile, CatalogueRemark, CatalogueSettings, Listing
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers.catalogues.importing import at, counts, csv, go_on, prices, received, row, shelf, stages, taken
from tests.helpers.pricing.observed import published

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def before(merchant):
    """Ten wines, all in last night's file."""
    shelf(10)
    taken(merchant, csv(*map(row, range(1, 11))))


def named(file):
    return list(CatalogueRemark.objects.filter(file=file, kind="absent").values_list("source_id", flat=True))


@pytest.mark.slow
def test_absent_listings_are_reported_and_keep_their_offers_with_the_policy_report(merchant, before):
    file = taken(merchant, csv(*map(row, range(1, 9))), hours=24, absent="report")
    assert counts(file) == {"unchanged": 8, "absent": 2}
    assert named(file) == ["sku-10", "sku-9"]
    assert report.notes(file) == ["Listings missing from this file: 2. Their offers stay on sale."]
    assert len(prices()) == 10
    assert AnyOffer.objects.get(wine="wn_9").seen_at == at(0)


@pytest.mark.slow
def test_absent_listings_are_withdrawn_with_that_policy(merchant, before):
    file = taken(merchant, csv(*map(row, range(1, 9))), hours=24, absent="withdraw")
    assert counts(file) == {"unchanged": 8, "absent": 2, "withdrawn": 2}
    assert sorted(prices()) == [f"wn_{n}" for n in range(1, 9)]
    assert Listing.objects.get(source_id="sku-9").price is None
    events = [(m["type"], m["key"], m["body"]["why"], m["attributes"]) for m in published()[10:]]
    attributes = {"catalogue_file": str(file.pk)}
    assert events == [
        ("wine.offer_withdrawn", key, "no longer in the catalogue", attributes) for key in ("wn_10", "wn_9")
    ]


@pytest.mark.slow
def test_absent_listings_are_not_reported_with_the_policy_keep(merchant, before):
    file = taken(merchant, csv(*map(row, range(1, 9))), hours=24, absent="keep")
    assert (counts(file), named(file)) == ({"unchanged": 8, "absent": 2}, [])


@pytest.mark.slow
def test_absent_listings_are_reported_once_and_return_with_their_price(merchant, before):
    taken(merchant, csv(*map(row, range(1, 9))), hours=24, absent="withdraw")
    assert counts(taken(merchant, csv(*map(row, range(1, 9))), hours=48)) == {"unchanged": 8}
    assert counts(taken(merchant, csv(*map(row, range(1, 10))), hours=72)) == {"unchanged": 8, "changed": 1}
    assert "wn_9" in prices()


@pytest.mark.slow
def test_an_absent_listing_keeps_a_newer_price_from_a_feed(merchant, before):
    AnyOffer.objects.filter(wine="wn_9").update(seen_at=at(30))
    Listing.objects.filter(source_id="sku-9").update(occurred_at=at(30))
    file = taken(merchant, csv(*map(row, range(1, 9))), hours=24, absent="withdraw")
    assert counts(file) == {"unchanged": 8, "absent": 2, "withdrawn": 1}
    assert "wn_9" in prices()


@pytest.mark.slow
def test_the_price_of_another_listing_replaces_that_of_an_absent_one(merchant):
    shelf(2)
    taken(merchant, csv(row(1, 20), row(1, 25, id="sku-b"), row(2)), smallest_share=50)
    file = taken(merchant, csv(row(1, 25, id="sku-b"), row(2)), hours=24, absent="withdraw")
    assert counts(file) == {"unchanged": 2, "absent": 1}
    assert prices() == {"wn_1": "25.00", "wn_2": "20.00"}


@pytest.mark.slow
@pytest.mark.parametrize("hours", [12, 30])
def test_the_price_of_a_webhook_listing_replaces_that_of_an_absent_one(merchant, before, hours):
    listed = read_listing("Cuvée 9", size="75cl", vintage="2019")
    ask = ListedPrice("shop/9", listed, Decimal("18.00"), "USD", at(hours))
    recording.record_prices(merchant=merchant, prices=[ask], attributes={}, now=at(hours))
    file = taken(merchant, csv(*map(row, range(1, 9))), hours=24, absent="withdraw")
    assert counts(file) == {"unchanged": 8, "absent": 2, "withdrawn": 1}
    assert prices()["wn_9"] == "18.00"
    assert [message["type"] for message in published()[10:]] == ["wine.price_changed", "wine.offer_withdrawn"]


@pytest.mark.slow
def test_a_shrunken_file_updates_prices_and_withdraws_nothing(merchant, before):
    file = taken(merchant, csv(row(1, 18), *map(row, range(2, 7))), hours=24, absent="withdraw")
    assert file.coverage == "unsure"
    assert counts(file) == {"changed": 1, "unchanged": 5, "absent": 4}
    assert (len(prices()), file.lapsed) == (6, 4)
    assert "lacks many rows" in report.notes(file)[0]
    assert CatalogueSettings.objects.get().rows == 10


@pytest.mark.expensive
def test_a_person_can_accept_a_size_on_its_first_day(merchant, before):
    small = csv(*map(row, range(1, 7)))
    first = taken(merchant, small, hours=24, absent="withdraw")
    assert taken(merchant, small, hours=25).coverage != "whole"
    assert importer.accept_size(file_id=first.pk)
    assert taken(merchant, small, hours=26).coverage == "whole"


@pytest.mark.slow
@pytest.mark.parametrize(("rows", "coverage"), [(8, "whole"), (7, "unsure")])
def test_a_file_is_shrunken_below_a_share_of_the_last_complete_one(merchant, before, rows, coverage):
    assert taken(merchant, csv(*map(row, range(1, rows + 1))), hours=24, smallest_share=80).coverage == coverage


@pytest.mark.slow
def test_a_file_that_was_cut_off_is_refused(merchant, before):
    whole = csv(*(row(n, 18) for n in range(1, 11)))
    file = taken(merchant, whole[:-8], hours=24, absent="withdraw")
    assert (file.status, counts(file)) == ("refused", {})
    assert file.error.startswith("Line 11: ")
    assert file.error.endswith("Nothing was imported.")
    assert set(prices().values()) == {"20.00"}
    assert stages() == []


@pytest.mark.slow
def test_the_setting_take_broken_imports_the_rows_before_the_error(merchant, before):
    whole = csv(*(row(n, 18) for n in range(1, 11)))
    file = taken(merchant, whole[:-8], hours=24, absent="withdraw", take_broken=True)
    assert (file.status, file.coverage, counts(file)) == ("done", "damaged", {"changed": 9})
    assert "no offers were marked as out of stock" in report.notes(file)[0]
    assert len(prices()) == 10
    assert not importer.accept_size(file_id=file.pk)


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("data", "why"),
    [
        (b"", "empty"),
        (csv(), "no readable rows"),
        (csv("sku-1,Short"), "no readable rows"),
        (b"<!doctype html><html><body>Sign in</body></html>", "web page"),
        (csv(row(1, "8.750")), "are unclear"),
        (csv("sku-1,Wine,75cl", head="id,title,size"), "price"),
    ],
)
def test_an_unreadable_file_is_refused_and_withdraws_nothing(merchant, before, data, why):
    file = taken(merchant, data, hours=24, absent="withdraw", smallest_share=1)
    assert file.status == "refused"
    assert why in file.error
    assert len(prices()) == 10


@pytest.mark.slow
def test_the_listing_of_an_unreadable_row_with_an_id_is_not_absent_but_lapses(merchant, before):
    rows = [*map(row, range(1, 9)), row(9, title="")]
    file = taken(merchant, csv(*rows), hours=24, absent="withdraw")
    assert counts(file) == {"unchanged": 8, "unread": 1, "absent": 1, "withdrawn": 1}
    assert AnyOffer.objects.get(wine="wn_9").lapsed_at
    assert "wn_9" not in prices()
    assert "wn_10" not in prices()


@pytest.mark.slow
def test_a_row_without_id_and_name_may_be_any_absent_listing_so_they_only_lapse(merchant, before):
    file = taken(merchant, csv(*map(row, range(1, 9)), row(9, id="", title="")), hours=24, absent="withdraw")
    assert (file.nameless, counts(file)) == (1, {"unchanged": 8, "unread": 1, "absent": 2})
    assert named(file) == ["sku-10", "sku-9"]
    assert (len(prices()), file.lapsed) == (8, 2)


@pytest.mark.slow
def test_an_older_file_only_enters_the_history(merchant, before):
    data = csv(row(1, 18), *map(row, range(2, 9)))
    file = taken(merchant, data, hours=-24, absent="withdraw")
    assert (file.coverage, counts(file)) == ("late", {"stale": 1, "unchanged": 7})
    assert len(prices()) == 10
    assert prices()["wn_1"] == "20.00"
    assert published()[-1]["type"] == "wine.late_price_observed"
    assert CatalogueSettings.objects.get().as_of == at(0)


@pytest.mark.slow
def test_an_older_file_is_refused_the_second_time(merchant, before):
    data = csv(row(1, 18), *map(row, range(2, 9)))
    first = taken(merchant, data, hours=-24)
    count = len(published())
    second = taken(merchant, data, hours=-24)
    assert (second.status, second.error) == (
        "refused",
        f"This file was already imported as file {first.pk}. Nothing was changed.",
    )
    assert len(published()) == count


@pytest.mark.slow
def test_an_older_file_does_not_change_the_next_comparison(merchant, before):
    taken(merchant, csv(row(1, 18), *map(row, range(2, 9))), hours=-24)
    assert counts(taken(merchant, csv(*map(row, range(1, 11))), hours=24)) == {"unchanged": 10}


@pytest.mark.slow
def test_a_server_crash_between_chunks_loses_no_absent_listing(merchant, settings):
    from pricing.catalogues.importing.prefetcher import Prefetcher
    from pricing.catalogues.rows import staging

    settings.CATALOGUE_CHUNK = 2
    shelf(9)
    taken(merchant, csv(*map(row, range(1, 10))), smallest_share=10)
    file = received(merchant, csv(row(1)), hours=24, absent="withdraw")
    leased, ahead = leases.claim(file_id=file.pk, now=at(24)), Prefetcher()
    while leased.absent_done < 4:
        importer.step(leased, ahead, now=at(24))
    ahead.close()
    staging.drop(leased.stage)  # as an unlogged table is lost
    CatalogueFile.objects.update(leased_until=at(-1))
    file = go_on(file, hours=24)
    assert counts(file) == {"unchanged": 1, "absent": 8, "withdrawn": 8}
    assert sorted(named(file)) == [f"sku-{n}" for n in range(2, 10)]
    assert prices() == {"wn_1": "20.00"}
