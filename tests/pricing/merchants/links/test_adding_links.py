"""“Add a merchant” takes the links that people have, and asks about them as about an upload."""

import pytest
from django.core import mail

from pricing.following.links import labels as link_labels
from pricing.models import AnyOffer, CatalogueFile, Merchant, PriceSource, Wine
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import offers, press, upload
from tests.helpers.catalogues.uploading import publish as publish_upload
from tests.helpers.sources.linking import add, check_link, edition, enter, open_merchant, prices, publish, wait

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.mark.parametrize("kind", ["file", "script", "sheet", "published_sheet", "drive", "dropbox"])
def test_each_kind_of_link_gives_offers_and_then_its_next_edition(operator, file_hosts, kind):
    file_hosts.robots.clear()
    hosted = getattr(file_hosts, kind)(edition())
    add(operator, hosted.url)
    assert prices() == [32, 62, 155]

    hosted.body = edition(58)
    assert (check_link().error, prices()) == ("", [32, 58, 155])
    assert [(group.heading, group.total) for group in open_merchant(operator).context["changes"]] == [("Cheaper", 1)]


def test_a_price_without_vat_is_asked_about_and_triggers_no_alert(operator, file_hosts):
    hosted = file_hosts.file(edition(head="Wine,Price"), "/list.csv")
    preview = enter(operator, hosted.url)
    assert "Publish prices" not in preview.text
    publish(preview, currency="GBP", tax="excluded")
    cast.alert("75", wine=Wine.objects.get(name__contains="Talbot"))

    mail.outbox = []
    hosted.body = edition(50, head="Wine,Price")
    check_link()
    assert ("50.00 GBP excluded" in offers(), mail.outbox) == (True, [])


def test_a_merchant_is_not_named_after_its_file_host(operator, file_hosts):
    preview = enter(operator, file_hosts.sheet(edition()).url, name="")
    assert "Publish prices" not in preview.text
    publish(preview, name="Cave Essai")
    assert list(Merchant.objects.values_list("id", "name", "website")) == [("mch_cave_essai", "Cave Essai", "")]
    assert (PriceSource.shops.get().merchant_id, prices()) == ("mch_cave_essai", [32, 62, 155])


def test_a_list_whose_products_link_to_one_site_has_that_website(operator, file_hosts):
    data = csv("Chateau Talbot 2016,62,https://essai.example/talbot", head="Wine,Price incl. VAT (GBP),Link")
    add(operator, file_hosts.sheet(data).url, name="")
    assert list(Merchant.objects.values_list("name", "website")) == [("essai.example", "https://essai.example")]


@pytest.mark.parametrize("asks_for_name", [False, True])
def test_an_uploaded_merchant_keeps_its_answers_and_offers_with_a_link(operator, file_hosts, asks_for_name):
    publish_upload(upload(operator, edition(head="Wine,Price"), merchant="Beta"), currency="GBP", tax="excluded")
    wines = set(AnyOffer.objects.values_list("wine", flat=True))

    hosted = file_hosts.file(edition(58, head="Wine,Price"), "/list.csv")
    preview = enter(operator, hosted.url, name="" if asks_for_name else "Beta")
    if asks_for_name:
        preview = press(preview, "Show offers", name="Beta")
    assert [(group.heading, group.total) for group in preview.context["changes"]] == [("Cheaper", 1)]
    publish(preview)
    assert (Merchant.objects.count(), set(AnyOffer.objects.values_list("wine", flat=True))) == (1, wines)
    assert offers() == ["32.00 GBP excluded", "58.00 GBP excluded", "155.00 GBP excluded"]


def test_a_new_link_replaces_the_old_one_only_once_it_is_published(operator, file_hosts):
    old, new = file_hosts.file(edition(), "/old.csv"), file_hosts.file(edition(58), "/new.csv")
    add(operator, old.url)
    press(enter(operator, new.url), "Discard preview")
    assert (PriceSource.shops.get().address, prices()) == (old.url, [32, 62, 155])

    add(operator, new.url)
    assert (PriceSource.shops.get().address, check_link().error, prices()) == (new.url, "", [32, 58, 155])


def test_a_merchant_whose_link_is_removed_keeps_its_offers(operator, file_hosts):
    page = press(add(operator, file_hosts.file(edition(), "/list.csv").url), "Remove link")
    assert (PriceSource.shops.count(), prices()) == (0, [32, 62, 155])
    assert "Beta" in wait(page).client.get("/shops").text


@pytest.mark.parametrize("name", ["", "Beta"])
def test_a_discarded_preview_leaves_nothing(operator, file_hosts, name):
    press(enter(operator, file_hosts.sheet(edition()).url, name=name), "Discard preview")
    assert (Merchant.objects.count(), PriceSource.shops.count(), CatalogueFile.objects.count()) == (0, 0, 0)


@pytest.mark.parametrize(
    ("kind", "body", "state", "message"),
    [
        ("sheet", edition(), "private", "This file is private"),
        ("sheet", edition(), "deleted", link_labels.DELETED),
        ("file", edition(), "private", "This file is private"),
        ("file", edition(), "deleted", link_labels.DELETED),
        ("script", b"%PDF-1.7\n1 0 obj", "public", link_labels.PDF),
        ("script", b"Closed for the holidays\n", "public", "Nothing was imported"),
        ("dropbox", edition(), "public", "The robots.txt of www.dropbox.com does not allow"),
    ],
)
def test_a_link_without_a_list_says_why_and_offers_the_upload(operator, file_hosts, kind, body, state, message):
    hosted = getattr(file_hosts, kind)(body)
    hosted.state = state
    page = enter(operator, hosted.url)
    assert message in page.text
    assert "upload the file</a>" in page.text
    assert (Merchant.objects.count(), CatalogueFile.objects.count()) == (0, 0)


def test_a_page_leads_to_next_months_file(operator, file_hosts):
    january = file_hosts.file(edition(), "/uploads/2027/01/list-04-01-2027.csv")
    add(operator, file_hosts.page({"Our list": january.url}), name="")
    assert Merchant.objects.get().name == "Essai Fine Wines"

    february = file_hosts.file(edition(58), "/uploads/2027/02/list-23-02-2027.csv")
    file_hosts.page({"Our list": february.url})
    assert (check_link().url, prices()) == (february.url, [32, 58, 155])


def test_the_operator_chooses_among_a_pages_files_and_again_when_we_cannot_tell(operator, file_hosts):
    retail, trade = file_hosts.file(edition(), "/retail.csv"), file_hosts.file(edition(40), "/trade.csv")
    question = enter(operator, file_hosts.page({"Retail": retail.url, "Trade": trade.url}))
    publish(wait(press(question, "Show preview", link=retail.url)))
    assert (check_link().error, prices()) == ("", [32, 62, 155])

    renamed = file_hosts.file(edition(58), "/private-clients.csv")
    file_hosts.page({"Private clients": renamed.url, "Trade": trade.url})
    assert (len(check_link().link_choices), prices()) == (2, [32, 62, 155])

    page = wait(press(open_merchant(operator), "Show preview", link=renamed.url))
    assert prices() == [32, 62, 155]  # a file that nobody has seen may have other terms
    publish(operator.get(f"/shops/lists/{page.context['status'].waiting_edition.pk}"))
    assert prices() == [32, 58, 155]

    renamed.body = edition(55)
    assert (check_link().error, prices()) == ("", [32, 55, 155])


def test_only_a_link_of_the_page_can_be_chosen(operator, file_hosts):
    links = {name: file_hosts.file(edition(), f"/{name}.csv").url for name in ("retail", "trade", "hidden")}
    question = enter(operator, file_hosts.page({name: links[name] for name in ("retail", "trade")}))
    assert "Which file on this page" in wait(press(question, "Show preview", link=links["hidden"])).text
