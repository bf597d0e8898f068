"""From a photo to a bottle: what the pages show, what one tap does, and who sees a photo for how long."""

import base64
import json
import re
from datetime import timedelta

import pytest
from django.db import transaction
from django.db.models import F
from django.test import Client
from django.utils import timezone

from jobs.messages import NewMessage
from jobs.outbox import publish
from jobs.subscriptions import load_routes
from jobs.testing import published, run_job, run_pending
from tests.helpers.cast import person, price, wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import DETAILS, browser, get, member, post, read
from tests.helpers.cellars.pages import action
from tests.helpers.cellars.photos.cast import BLANK, READING, indexed, photograph, reading, upload
from winecellar.accounts.personal_data import erase_account, export
from winecellar.cellars.models import Bottle, BottlePhoto, Consumption, LabelPhoto
from winecellar.cellars.photos import reader, services
from winecellar.config.completion import complete_settings
from winecellar.config.task_backends import site_backends
from winecellar.schedule import SCHEDULE

pytestmark = pytest.mark.labels


@pytest.fixture
def montrose(db):
    """Returns the 2016, which is dearer than the 2015."""
    older, newer = wine("2015", vintage=2015), wine("2016")
    price("120.00", of=older)
    price("154.00", of=newer)
    indexed(older, newer)
    return newer


def grow_older(by):
    LabelPhoto.objects.update(created_at=F("created_at") - by)


def kept(client):
    """Returns bottles that have a picture."""
    mine = bottle(quantity=3)
    post(client, f"{photograph(client)}/keep/{mine.pk}")
    return mine


@pytest.mark.slow
def test_a_sure_photo_opens_the_labels_vintage_with_its_price_and_my_bottles(alice, montrose):
    mine = bottle(montrose, quantity=2, location="Garage")
    bottle(wine("2015"))
    address = photograph(alice)
    response = alice.get(address, follow=True)
    assert re.search(r"Keep photo Ch. Montrose 2016 [^$]*\$154.00 .* 2 bottles · Garage", read(response))
    assert f'action="{address}/keep/{mine.pk}"' in response.text
    assert f'href="{address}?vintage=2016"' in response.text
    assert address not in member().get(response.redirect_chain[0][0]).text
    assert f"/cellar/bottles/{mine.pk}/large.webp" in alice.post(f"{address}/keep/{mine.pk}", follow=True).text


@pytest.mark.expensive
def test_the_vintage_can_be_corrected_and_a_missing_one_has_no_price(alice, montrose):
    address = photograph(alice)

    def open_first(vintage):
        return get(alice, alice.get(f"{address}?vintage={vintage}").context["matches"][0].url)

    assert re.search(r"Ch. Montrose 2015 [^$]*\$120.00", open_first(2015))
    assert re.search(r"Ch. Montrose 2009 [^$]*No shop price", open_first(2009))
    assert "2015, 2016" in get(alice, f"{address}?vintage=")
    assert "Enter a year" in get(alice, f"{address}?vintage=old")


@pytest.mark.expensive
def test_bottles_that_are_added_from_the_wines_page_keep_the_photo(alice, montrose):
    form = action(alice, alice.get(photograph(alice))["Location"], "Add")
    assert "Keep the photo" in get(alice, form)
    post(alice, form, **DETAILS | {"name": montrose.name}, producer=montrose.producer, vintage="2016", keeps_photo="on")
    added = BottlePhoto.objects.get().bottle
    assert (added.wine, added.vintage) == (montrose, 2016)
    assert alice.get(f"/cellar/bottles/{added.pk}/large.webp").content == b"large"
    assert f"/cellar/bottles/{added.pk}/small.webp" in alice.get("/cellar").text


@pytest.mark.slow
def test_a_bottle_of_an_unlisted_vintage_gets_no_other_vintages_wine(alice, montrose):
    form = action(alice, alice.get(photograph(alice))["Location"], "Add")
    post(alice, form, **DETAILS | {"name": montrose.name}, producer=montrose.producer, vintage="2009")
    added = Bottle.objects.get()
    assert (added.wine, added.vintage, added.family_id) == (None, 2009, montrose.family_id)
    assert not BottlePhoto.objects.exists()


@pytest.mark.slow
def test_a_photo_leads_to_drinking_a_bottle_that_no_shop_sells(alice):
    mine = bottle(name="Hügelglück", producer="Zwirbel", quantity=2)
    assert (
        f'href="/cellar/bottles/{mine.pk}/open"'
        in alice.get(photograph(alice, "*ZWIRBEL|Hugelgluck"), follow=True).text
    )
    post(alice, f"/cellar/bottles/{mine.pk}/open", on="2024-03-01", vintage="", keeps_photo="on")
    assert Consumption.objects.get().bottle == mine


@pytest.mark.slow
def test_a_barcode_finds_its_size(alice, montrose):
    indexed(wine("magnum", size_ml=1500, gtin="04006381333931"))
    address = photograph(alice, barcode="4006381333931")
    assert "The first wine has the barcode" in get(alice, f"{address}?vintage=2016")
    assert alice.get(address, follow=True).context["wine"].pk == "wn_magnum"


@pytest.mark.expensive
def test_an_unknown_wine_leads_to_a_filled_form(alice, montrose):
    assert "No wine found We couldn’t read a name" in get(alice, photograph(alice, ""))
    indexed(wine("chinon", name="Chinon Les Granges", producer="Baudry"))
    address = photograph(alice, "*DOMAINE MONTROSIER|Chinon|2021")
    assert "Les Granges" not in get(alice, address), "an equal place makes no guess"
    assert "We’re not sure" in get(alice, photograph(alice, "*BAUDRY|Chinon"))
    form = alice.get(f"{address}/add").context["form"]
    assert [form[name].value() for name in ("name", "vintage", "country")] == [
        "Domaine Montrosier Chinon",
        2021,
        "France",
    ]
    post(alice, f"{address}/add", **DETAILS, keeps_photo="on")
    assert BottlePhoto.objects.get().bottle.name == "Pommard"


@pytest.mark.slow
def test_a_form_is_saved_although_its_photo_is_gone(alice):
    address = photograph(alice)
    grow_older(timedelta(hours=1))
    assert "already deleted" in post(alice, f"{address}/add", **DETAILS, keeps_photo="on")
    assert Bottle.objects.get().name == "Pommard"


@pytest.mark.slow
def test_the_page_shows_progress_and_the_web_process_reads_nothing(alice, monkeypatch):
    monkeypatch.delattr(reader, "read_photo")
    monkeypatch.delattr(reader, "decode")
    upload(browser("bob"))
    address = upload(alice)["Location"]
    assert "1 photo is ahead of yours" in get(alice, address)
    assert 'http-equiv="refresh"' in alice.get(address).text
    grow_older(timedelta(minutes=1))
    assert "longer than usual" in get(alice, address)
    photo_ids = LabelPhoto.objects.order_by("pk").values_list("pk", flat=True)
    assert [message.body["args"] for message in published(f"run-{READING}")] == [[pk] for pk in photo_ids]


@pytest.mark.slow
def test_a_worker_reads_one_photo_at_a_time_also_if_the_site_sets_its_own_backends(settings):
    assert load_routes()[READING].handler.at_once == 1
    own = {"BACKEND": "jobs.tasks.backend.QueueBackend", "QUEUES": ["reports"]}
    settings.TASKS = {"default": own}
    complete_settings()
    assert {"default": own, "labels": site_backends()["labels"]} == settings.TASKS


@pytest.mark.slow
def test_a_queued_command_has_its_photo_read_once(alice):
    photo = LabelPhoto.objects.create(user=person(), file=BLANK, created_at=timezone.now())
    with transaction.atomic():
        publish(
            [NewMessage("read_photo", f"photo:{pk}", {"photo_id": pk}) for pk in (photo.pk, photo.pk, photo.pk + 1)]
        )
    with reading() as read_photo:
        run_pending("label-reading", READING)
    assert (read_photo.call_count, LabelPhoto.objects.get().state) == (1, "read")


@pytest.mark.slow
def test_a_damaged_photo_gets_its_reason_and_no_dead_letter(alice):
    address = upload(alice, BLANK[:-200])["Location"]
    run_pending(READING)
    assert "The file is damaged" in get(alice, address)
    assert LabelPhoto.objects.get().file is None


@pytest.mark.slow
def test_other_files_and_large_ones_are_refused_at_once(alice, settings):
    assert "not a photo" in read(upload(alice, b"%PDF-1.7"))
    assert "not a photo" in read(upload(alice, b""))
    assert "Take or choose a photo" in post(alice, "/cellar/photos")
    settings.UPLOAD_LIMITS = {"photo-new": 1_000_000}
    assert "larger than 1 MB" in read(upload(alice, BLANK + bytes(1_000_000)))
    assert not LabelPhoto.objects.exists()


@pytest.mark.slow
def test_too_many_waiting_photos_are_refused(alice, monkeypatch):
    monkeypatch.setattr(services, "MAX_WAITING", 4)
    assert [upload(alice).status_code for _ in range(4)] == [302, 302, 302, 429]
    bob = browser("bob")
    assert upload(bob).status_code == 302
    assert "Many photos are waiting" in read(upload(bob))


@pytest.mark.slow
def test_without_the_extra_there_is_no_button(alice, monkeypatch):
    assert 'class="camera"' in alice.get("/wines").text
    mine, address = kept(alice), upload(alice)["Location"]
    monkeypatch.setattr(reader, "IS_INSTALLED", False)
    for path in ("/", "/wines", "/cellar/add"):
        assert "/cellar/photos" not in alice.get(path).text
    assert upload(alice).status_code == 404
    assert alice.get(f"/cellar/bottles/{mine.pk}/large.webp").status_code == 200
    run_pending(READING)
    assert "can’t read labels" in get(alice, address)


@pytest.mark.slow
def test_a_photo_is_seen_by_its_sender_and_a_picture_by_the_household(alice):
    mine, address = kept(alice), photograph(alice)
    bob, charlie, picture = member(), browser("charlie"), f"/cellar/bottles/{mine.pk}/large.webp"
    assert [client.get(picture).status_code for client in (alice, bob, charlie, Client())] == [200, 200, 404, 302]
    assert "no-store" in alice.get(picture)["Cache-Control"]
    for path in (f"{address}?vintage=", f"{address}/large.webp"):
        assert [client.get(path).status_code for client in (alice, bob)] == [200, 404]
    assert bob.post(f"{address}/keep/{mine.pk}").status_code == 404
    assert charlie.post(f"{photograph(charlie)}/keep/{mine.pk}").status_code == 404
    assert charlie.post(f"/cellar/bottles/{mine.pk}/delete-photo").status_code == 404


@pytest.mark.expensive
def test_a_picture_follows_moved_bottles_and_can_be_deleted(alice):
    mine = kept(alice)
    post(alice, f"/cellar/bottles/{mine.pk}/move", quantity="1", location="Kitchen")
    post(alice, f"/cellar/bottles/{mine.pk}/delete-photo")
    assert BottlePhoto.objects.get().bottle.location == "Kitchen"


@pytest.mark.slow
def test_photos_are_deleted_within_an_hour_and_pictures_stay(alice):
    kept(alice)
    assert LabelPhoto.objects.get().file is None, "the file, with its metadata, is gone once it is read"
    upload(alice)
    assert next(job.cron for job in SCHEDULE if job.name == "label-photos") == "*/15 * * * *"
    grow_older(timedelta(minutes=45))
    recent = photograph(alice)
    run_job("label-photos")
    assert [f"/cellar/photos/{photo.pk}" for photo in LabelPhoto.objects.all()] == [recent]
    assert BottlePhoto.objects.count() == 1


@pytest.mark.slow
def test_pictures_are_exported_and_erased_with_the_account(alice):
    kept(alice)
    data = json.loads("".join(export(person=person(), now=timezone.now())))
    assert [base64.b64decode(row["large"]) for row in data["bottle photos"]] == [b"large"]
    assert cellar().bottles.get().changed_at, "so that undoing its import keeps the bottle"
    erase_account(user=person())
    assert not BottlePhoto.objects.exists()
    assert not LabelPhoto.objects.exists()
