"""Wines are created from the lists of shops that we follow, or merged with known ones."""

import io
from dataclasses import replace
from datetime import timedelta
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from jobs.models import AuditEntry, LoggedMessage
from pricing.following.sources.selectors import with_status
from pricing.labels import MIXED_CASE
from pricing.listings.identifying import identify
from pricing.models import CatalogueFile, Listing, Merchant, PriceSource, Wine
from pricing.previews import labels
from pricing.tables.limits import UnreadableFileError
from pricing.wine_tables import wine_tables
from tests.helpers import cast
from tests.helpers.catalogues.importing import prices, shelf
from tests.helpers.catalogues.uploading import press
from tests.helpers.pages.cellar import project
from tests.helpers.pricing.admin import staff
from tests.helpers.sources.following import after_the_wait, check, follow, found_in, preview
from tests.helpers.sources.servers import OpenShop, cuvees
from winecellar.demo.stubs.shops import LocalShop, ShopBottle

pytestmark = pytest.mark.django_db(transaction=True)

CLEAR = ShopBottle("Barolo Monprivato 2016", "154.00", "Giuseppe Mascarello", tags=("Italy",))
KNOWN = ShopBottle("Château Montrose Saint-Estèphe 2016", "189.00", "Château Montrose")
GLASS = ShopBottle("Riedel Burgundy Glass", "25.00", "Riedel", category="Glassware")
UNCLEAR = ShopBottle("Barolo Cannubi 2016 OWC", "900.00", "Brezza")  # a case of how many bottles?
CRISTAL = ShopBottle("Cristal 2015", "310.00", category="Champagne")  # Shopify then names the shop as the producer.


def open_with(open_shop: OpenShop, *bottles: ShopBottle, **options: str) -> LocalShop:
    shop = open_shop(count=0, **options)
    shop.bottles = list(bottles)
    return shop


def names() -> list[str]:
    return sorted(wine.full_name for wine in Wine.objects.all())


@pytest.mark.slow
def test_a_followed_shop_adds_its_wines(open_shop: OpenShop) -> None:
    cast.wine()
    shop = open_with(open_shop, CLEAR, KNOWN, GLASS, UNCLEAR, CRISTAL)
    found = found_in(preview(shop))
    assert (found.rows, found.counts.offers, found.counts.for_new_wines) == (5, 3, 2)
    assert [each["rows"] for each in found.counts.without_offer] == [1, 1]
    assert names() == ["Ch. Montrose 2016"], "a preview adds nothing"
    source = follow(shop)
    assert names() == ["Barolo Monprivato 2016", "Ch. Montrose 2016", "Cristal 2015"]
    new = Wine.objects.get(name="Barolo Monprivato")
    assert (new.producer, new.colour, new.country, new.region) == (
        "Giuseppe Mascarello",
        "red",
        "Italy",
        "Barolo, Piedmont",
    )
    assert prices() == {
        new.pk: "154.00",
        "wn_4417": "189.00",
        Wine.objects.get(name="Cristal", producer="").pk: "310.00",
    }
    assert LoggedMessage.objects.filter(type="wine.described", key=new.pk).exists(), "search finds it"
    assert Listing.objects.get(title=GLASS.title).set_aside_at
    check(source)
    assert len(names()) == 3


@pytest.mark.slow
def test_the_figures_of_a_preview_add_up_to_the_wines_of_the_shop(open_shop: OpenShop) -> None:
    cast.wine()
    again = replace(CLEAR, title=f"{CLEAR.title} 75cl")
    sold_out = replace(CRISTAL, in_stock=False)
    mixed = ShopBottle("Mixed Case of 6 Reds", "120.00")
    shop = open_with(open_shop, CLEAR, again, KNOWN, GLASS, UNCLEAR, sold_out, mixed)
    assert [line.strip() for line in found_in(preview(shop)).as_lines()] == [
        "7 rows in the list",
        f"-1 {labels.REPEATED}",
        f"-1 {labels.OTHER_PRODUCT}",
        "-1 The number of bottles in the case is missing.",
        "-1 The wine is out of stock.",
        f"-1 {MIXED_CASE}",
        "2 offers: 1 for wines in your catalogue, 1 for new wines",
    ]
    (status,) = with_status([follow(shop)])
    assert status.wines == 2


@pytest.mark.slow
def test_a_preview_of_an_earlier_release_is_made_again(open_shop: OpenShop, client: Client) -> None:
    source = preview(open_with(open_shop, CLEAR))
    CatalogueFile.objects.update(preview=None)
    page = staff(client, "change_pricesource").get(reverse("followed-shop", args=[source.pk]))
    press(page, "Try again")
    assert found_in(after_the_wait(PriceSource.objects.get())).counts.offers == 1


@pytest.mark.slow
def test_two_shops_share_a_new_wine_and_its_new_vintage(open_shop: OpenShop) -> None:
    follow(open_with(open_shop, CLEAR))
    other = open_with(
        open_shop,
        ShopBottle("Giuseppe Mascarello & Figlio, Barolo Monprivato 2016 75cl", "160.00", "The Vault"),
        ShopBottle("Giuseppe Mascarello Barolo Monprivato 2017", "150.00", "The Vault"),
        name="The Vault",
    )
    follow(other)
    assert names() == ["Barolo Monprivato 2016", "Barolo Monprivato 2017"]
    assert Listing.objects.filter(wine__vintage=2016).count() == 2


@pytest.mark.expensive
def test_a_merchant_adds_no_wines_if_that_is_turned_off(open_shop: OpenShop) -> None:
    shop = open_with(open_shop, CLEAR, GLASS)
    source = preview(shop)
    assert found_in(source).counts.for_new_wines == 1
    Merchant.objects.update(adds_wines=False)
    counts = found_in(check(source)).counts
    assert (counts.offers, sum(each["rows"] for each in counts.without_offer)) == (0, 2)
    follow(shop)
    assert names() == []
    assert not Listing.objects.filter(set_aside_at__isnull=False).exists()
    Merchant.objects.update(adds_wines=True)
    check(source)
    assert names() == ["Barolo Monprivato 2016"]


@pytest.mark.slow
def test_a_renamed_listing_keeps_its_wine(open_shop: OpenShop) -> None:
    shop = open_with(open_shop, CLEAR)
    source = follow(shop)
    shop.bottles = [ShopBottle("Barolo Monprivato 2016", "150.00", "Giuseppe Mascarello", tags=("Only 3 left",))]
    check(source)
    assert names() == ["Barolo Monprivato 2016"]
    assert list(prices().values()) == ["150.00"]


@pytest.mark.expensive
def test_unclear_listings_are_deleted_when_the_shop_has_not_offered_them_for_long(open_shop: OpenShop) -> None:
    shop = open_with(open_shop, UNCLEAR, CLEAR, *cuvees(5))
    source = follow(shop)
    shop.bottles = shop.bottles[1:]
    check(source)
    check(source)

    def titles_after(**ago: int) -> set[str]:
        long_ago = timezone.now() - timedelta(**ago)
        Listing.objects.filter(price=None).update(occurred_at=long_ago)
        Listing.objects.update(created_at=timezone.now() - timedelta(days=900))
        call_command("run_job", "catalogue-files", stdout=StringIO(), stderr=StringIO())
        return set(Listing.objects.values_list("title", flat=True))

    assert UNCLEAR.title in titles_after(days=7)
    left = titles_after(days=90)
    assert UNCLEAR.title not in left
    assert len(left) == 6, "what it offers stays, and what is decided"


def import_wines(*arguments: str) -> list[str]:
    out = StringIO()
    call_command("import_wines", *arguments, stdout=out)
    return out.getvalue().splitlines()


def test_a_table_of_wines_is_imported_once(tmp_path, db: None) -> None:  # type: ignore[no-untyped-def]
    cast.wine()
    table = tmp_path / "wines.csv"
    table.write_text(
        "Our cellar list\n\nName;Producer;Vintage;Size;Colour;Country;Region\n"
        "Château Montrose;Château Montrose;2016;75cl;red;France;Saint-Estèphe\n"
        "Llano Estacado;Llano Estacado Winery;2019 2020;75cl;red;United States;Texas High Plains\n"
        "Mystery;Somebody;2019;;;;\nMystery;Somebody;soon;;;;\nChianti;;2019;;;;\n"
    )
    *wines, added, problem, columns = import_wines(str(table))
    assert columns.startswith("Columns used: ")
    assert [line.split("  ")[1] for line in wines] == [
        "Ch. Montrose 2016",
        "Chianti 2019",
        "Llano Estacado 2019",
        "Llano Estacado 2020",
        "Mystery 2019",
    ]
    assert all(line.startswith("http://127.0.0.1:8000/wines/wn_") for line in wines)
    assert (added, problem) == (
        "Added 4 wines. Already in the catalogue: 1.",
        "Line 7: vintage: This is not a vintage.",
    )
    assert Wine.objects.get(name="Llano Estacado", vintage=2020).region == "Texas High Plains"
    assert import_wines(str(table))[5] == "Added 0 wines. Already in the catalogue: 5."


def test_a_file_that_is_no_table_of_wines_is_refused(tmp_path, db: None) -> None:  # type: ignore[no-untyped-def]
    table = tmp_path / "wines.csv"
    table.write_text("a,b\n1,2\n")
    for arguments, reason in (
        ((str(table),), "names of the columns"),
        ((), "Specify either a file"),
        (("none.csv",), "Could not read none.csv: No such file"),
    ):
        with pytest.raises(CommandError, match=reason):
            import_wines(*arguments)


def test_a_table_with_a_missing_quotation_mark_or_a_long_region(tmp_path, db: None) -> None:  # type: ignore[no-untyped-def]
    table = tmp_path / "wines.csv"
    table.write_text(f"name,producer,vintage,colour,region\nKrug,Krug,2008,sparkling,{'x' * 200}\n")
    assert import_wines(str(table))[1] == "Added 1 wine. Already in the catalogue: 0."
    table.write_text('name,producer\n"Krug,Krug\n' + "Krug,Krug\n" * 20_000)
    with pytest.raises(CommandError, match="Check its quotation marks"):
        import_wines(str(table))


@pytest.mark.expensive
def test_the_starter_catalogue_is_complete(db: None) -> None:
    rows = [row for _, row in wine_tables.read_table(io.BytesIO(wine_tables.STARTER_FILE.read_bytes())).rows]
    expected = sum(len(row["vintage"].split()) for row in rows)  # type: ignore[index]
    assert import_wines("--starter") == [f"Added {expected} wines. Already in the catalogue: 0."]
    assert import_wines("--starter") == [f"Added 0 wines. Already in the catalogue: {expected}."]
    assert not Wine.objects.filter(region="").exists()


@pytest.mark.expensive
def test_an_empty_site_offers_operators_how_to_begin(client: Client, db: None) -> None:
    assert "Add a merchant" not in client.get("/wines").content.decode()
    staff(client, "add_wine", "add_pricesource")
    page = client.get("/wines").content.decode()
    assert reverse("shop-add") in page
    shown = client.post(reverse("admin:pricing_wine_starter"), follow=True).content.decode()
    assert f"Added {Wine.objects.count()} wines." in shown
    assert AuditEntry.objects.filter(action="wines-add").exists()
    assert "New wines appear here within a minute." in shown
    assert "There are no wines yet." not in shown
    project()
    assert "New wines appear" not in client.get("/wines").content.decode()


@pytest.mark.slow
def test_a_wine_that_another_import_adds_meanwhile_is_matched_at_once(
    open_shop: OpenShop, monkeypatch: pytest.MonkeyPatch
) -> None:
    shop = open_shop()
    shop.bottles = [ShopBottle("Cuvée 1 2019", "20.00", "")]
    monkeypatch.setattr(identify, "lock", lambda: shelf(1))  # while this import waits for the lock
    follow(shop)
    assert prices() == {"wn_1": "20.00"}


def test_a_quotation_mark_that_is_not_closed_swallows_no_wines() -> None:
    rows = 'name,producer\n"Les Clos,Raveneau\nMonprivato,Mascarello\n'
    with pytest.raises(UnreadableFileError, match="quotation marks") as refused:
        wine_tables.read_table(io.BytesIO(rows.encode()))
    assert refused.value.line == 2
    with_tabs = wine_tables.read_table(io.BytesIO(rows.replace(",", "\t").encode()))
    assert [sorted(row.values()) for _, row in with_tabs.rows] == [
        ['"Les Clos', "Raveneau"],
        ["Mascarello", "Monprivato"],
    ]
