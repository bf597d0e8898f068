"""Catalogue files are imported by the API, the admin and `manage.py import_catalogue`."""

import gzip
import json
from datetime import timedelta
from io import BytesIO, StringIO
from pathlib import Path

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.core.management import CommandError, call_command
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from jobs.models import DeadLetter, Delivery, JobRun
from jobs.testing import run_pending
from pricing.catalogues import files, leases, scheduled_jobs
from pricing.catalogues.importing import importer
from pricing.catalogues.rows import staging
from pricing.feeds import credentials
from pricing.feeds.views.catalogues import FILE_MEDIA_TYPES
from pricing.models import CatalogueFile, CataloguePiece, CatalogueSettings, Listing
from pricing.openapi.endpoints import ENDPOINTS
from tests.helpers import cast
from tests.helpers.catalogues.importing import HEAD, NOW, at, csv, go_on, prices, received, row, shelf, stages, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.pages.html import unindent
from tests.helpers.pricing.admin import act, staff
from tests.helpers.pricing.observed import published

pytestmark = pytest.mark.django_db(transaction=True)
ADDRESS = "/feeds/v1/catalogues"
[DESCRIBED] = [endpoint for endpoint in ENDPOINTS if endpoint.path == ADDRESS]
EXAMPLES = {media_type: body["example"] for media_type, body in DESCRIBED.bodies.items() if "example" in body}


@pytest.fixture
def key(merchant):
    return credentials.create_key(merchant=merchant, note="", now=timezone.now())[1]


def send(key, data, query="", *, method="PUT", media_type="text/csv", **headers):
    sent = {"Authorization": f"Bearer {key}", **headers}
    always = {"CONTENT_LENGTH": str(len(data)), "CONTENT_TYPE": media_type}
    return Client().generic(method, ADDRESS + query, data, media_type, headers=sent, **always)


def ask(key, address):
    return Client().get(address, headers={"Authorization": f"Bearer {key}"})


def error_of(response):
    error = response.json()["error"]
    return response.status_code, error["code"], error["field"]


# --- By the merchant's own program ------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("method", ["PUT", "POST"])
def test_a_worker_imports_an_uploaded_file_and_the_report_is_available(merchant, key, method):
    shelf(2)
    response = send(key, csv(row(1), row(2, "a lot")), "?name=stock.csv", method=method)
    assert response.status_code == 202
    answer = response.json()
    assert (answer["status"], published()[0]["type"]) == ("uploaded", "refresh_catalogue")
    assert ask(key, answer["report"]).json()["status"] == "uploaded"
    run_pending()
    response = ask(key, answer["report"])
    assert response.status_code == 200
    report = response.json()
    assert (report["status"], report["progress"], report["read"], report["changed"]) == ("done", 1.0, 2, 1)
    assert report["rejections"] == [
        {"line": 3, "field": "price", "reason": report["rejections"][0]["reason"], "listing": "sku-2"}
    ]
    assert (report["name"], report["rejected"], report["rejections_not_shown"]) == ("stock.csv", 1, 0)
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.slow
@pytest.mark.parametrize("media_type", [each for each in FILE_MEDIA_TYPES if each in EXAMPLES])
def test_the_example_files_of_the_api_description_are_imported(merchant, key, media_type):
    cast.wine()
    file = send(key, EXAMPLES[media_type].encode(), media_type=media_type).json()
    run_pending()
    report = ask(key, file["report"]).json()
    counted = {name: report[name] for name in ("status", "read", "changed", "rejected")}
    assert counted == {"status": "done", "read": 1, "changed": 1, "rejected": 0}
    assert prices() == {"wn_4417": "154.00"}


@pytest.mark.expensive
def test_a_long_file_is_imported_in_several_turns(merchant, key, settings):
    settings.CATALOGUE_TURN = timedelta(0)
    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 2, 2
    shelf(6)
    send(key, csv(*map(row, range(1, 7))))
    run_pending()
    assert CatalogueFile.objects.get().status == "done"
    assert [message["type"] for message in published()].count("refresh_catalogue") > 3
    assert not Delivery.objects.filter(subscription__name="catalogue-refresh").exists()


@pytest.mark.slow
def test_a_file_waits_for_a_running_import_without_using_up_attempts(merchant, key):
    shelf(1)
    first = received(merchant, csv(row(1)))
    leases.claim(file_id=first.pk, now=NOW)
    send(key, csv(row(1, 18)))
    run_pending("catalogue-refresh")
    waiting = Delivery.objects.get(subscription__name="catalogue-refresh")
    assert (waiting.receive_count, waiting.visible_at > timezone.now()) == (0, True)
    assert not DeadLetter.objects.exists()


@pytest.mark.slow
def test_the_next_file_does_not_replace_one_that_waits_for_its_next_turn(merchant, key, settings):
    settings.CATALOGUE_TURN = settings.CATALOGUE_BUSY_DELAY = timedelta(0)
    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 2, 2
    shelf(6)
    send(key, csv(*map(row, range(1, 7))))
    send(key, csv(*(row(n, 18) for n in range(1, 7))))
    run_pending()
    # Whichever of the two came first: the other waited for its end, and the later prices stand.
    assert list(CatalogueFile.objects.values_list("status", "cursor")) == [("done", 6)] * 2
    assert set(prices().values()) == {"18.00"}
    assert not DeadLetter.objects.exists()


@pytest.mark.slow
def test_a_gzip_file_with_a_time_is_imported(merchant, key):
    shelf(1)
    file = send(key, gzip.compress(csv(row(1))), "?as_of=2026-03-14T02:00:00%2B01:00", media_type="application/gzip")
    run_pending()
    report = ask(key, file.json()["report"]).json()
    assert (report["status"], report["as_of"]) == ("done", "2026-03-14T01:00:00+00:00")


@pytest.mark.slow
def test_the_declared_charset_of_an_upload_is_used(merchant, key):
    data = csv("sku-1,Disznókő Tokaji Aszú,50cl,2013,49.00,USD").decode().encode("cp1250")
    refused = send(key, data).json()
    run_pending()
    sent = send(key, data, media_type="text/csv; charset=windows-1250").json()
    run_pending()
    assert "specify its encoding" in ask(key, refused["report"]).json()["error"]
    assert ask(key, sent["report"]).json()["status"] == "done"
    assert Listing.objects.get().title == "Disznókő Tokaji Aszú"


def test_a_file_above_the_size_limit_is_refused(key, settings):
    settings.CATALOGUE_MAX_BYTES = 20
    assert error_of(send(key, csv(row(1)))) == (413, "payload_too_large", None)
    assert not CatalogueFile.objects.exists()


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"query": "?as_of=yesterday"}, (422, "invalid_time", "as_of")),
        ({"query": "?as_of=2999-01-01T00:00:00Z"}, (422, "time_out_of_range", "as_of")),
        ({"query": f"?name={'x' * 201}"}, (422, "invalid_name", "name")),
        ({"query": "?name=%00"}, (422, "invalid_name", "name")),
        ({"media_type": "image/png"}, (415, "unsupported_media_type", None)),
        ({"method": "DELETE"}, (405, "method_not_allowed", None)),
        ({"key": "wck_00000000_" + "x" * 43}, (401, "invalid_credentials", None)),
    ],
)
def test_an_invalid_upload_is_refused_and_stores_nothing(merchant, key, change, expected):
    query = change.pop("query", "")
    assert error_of(send(change.pop("key", key), csv(row(1)), query, **change)) == expected
    assert not CatalogueFile.objects.exists()


def test_an_incomplete_upload_stores_nothing(merchant, key):
    data = csv(row(1))
    always = {"CONTENT_LENGTH": str(len(data) + 5), "CONTENT_TYPE": "text/csv", "wsgi.input": BytesIO(data)}
    sent = {"Authorization": f"Bearer {key}"}
    response = Client().generic("PUT", ADDRESS, data, "text/csv", headers=sent, **always)
    assert error_of(response) == (400, "incomplete_body", None)
    assert not CatalogueFile.objects.exists()
    assert published() == []


def test_only_the_merchant_can_read_its_report(merchant, key):
    address = send(key, csv(row(1))).json()["report"]
    other = credentials.create_key(merchant=cast.merchant("083", "Y"), note="", now=timezone.now())[1]
    assert error_of(ask(other, address)) == (404, "unknown_file", None)
    assert error_of(ask(key, f"{ADDRESS}/{10**17}")) == (404, "unknown_file", None)
    assert error_of(ask("nonsense", address))[0] == 401


# --- In the admin -----------------------------------------------------------------------------------------------


def upload(client, seller, data, **fields):
    form = {"merchant": seller.pk, "upload": SimpleUploadedFile("stock.csv", data), "as_of_0": "", "as_of_1": ""}
    return client.post(reverse("admin:pricing_cataloguefile_add"), {**form, **fields}, follow=True)


def page(client, file):
    return unindent(client.get(reverse("admin:pricing_cataloguefile_change", args=[file.pk])).text)


@pytest.mark.slow
def test_the_admin_page_of_an_uploaded_file_shows_its_progress(client, merchant):
    shelf(1)
    staff(client, "view_cataloguefile", "add_cataloguefile")
    shown = upload(client, merchant, csv(row(1), row(2, "a lot"))).content.decode()
    file = CatalogueFile.objects.get()
    assert "was uploaded" in shown
    assert '<meta http-equiv="refresh"' in shown
    leases.claim(file_id=file.pk, now=NOW)
    CatalogueFile.objects.update(status="applying", rows=4, cursor=1, seen=4)
    assert '<progress max="1" value="0.25">' in page(client, file)
    CatalogueFile.objects.update(status="reading", rows=0, cursor=0, lease_token="", leased_until=None)
    run_pending()
    shown = page(client, file)
    assert "http-equiv" not in shown
    assert "with a new price, now online" in shown
    assert "<td>3</td><td>price</td>" in shown


def test_uploading_needs_the_add_permission(client, merchant):
    staff(client, "view_cataloguefile")
    assert upload(client, merchant, csv(row(1))).status_code == 403
    assert not CatalogueFile.objects.exists()


@pytest.mark.parametrize(
    ("fields", "complaint"),
    [
        ({"as_of_0": "2999-01-01", "as_of_1": "00:00"}, "in the future"),
        ({"merchant": "mch_999"}, "valid choice"),
        ({"upload": ""}, "required"),
    ],
)
def test_the_upload_form_shows_errors_at_their_fields(client, merchant, fields, complaint):
    staff(client, "view_cataloguefile", "add_cataloguefile")
    assert complaint in upload(client, merchant, csv(row(1)), **fields).content.decode()
    assert not CatalogueFile.objects.exists()


@pytest.mark.slow
def test_accepting_the_size_of_a_shrunken_file_needs_a_permission(client, merchant):
    shelf(4)
    taken(merchant, csv(*map(row, range(1, 5))))
    small = taken(merchant, csv(row(1)), hours=24)
    staff(client, "view_cataloguefile")
    act(client, CatalogueFile, "accept_size", small)
    assert CatalogueSettings.objects.get().rows == 4
    staff(client, "view_cataloguefile", "change_cataloguesettings")
    assert "is now 1." in act(client, CatalogueFile, "accept_size", small)
    assert CatalogueSettings.objects.get().rows == 1


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("field", "value"),
    [("delimiter", "x"), ("encoding", "klingon"), ("columns", '{"taste": "Nose"}'), ("format", "xls")],
)
def test_invalid_catalogue_settings_are_refused_at_their_fields(client, merchant, field, value):
    staff(client, "view_cataloguesettings", "add_cataloguesettings", "change_cataloguesettings")
    form = {"merchant": merchant.pk, "unit": "currency", "columns": "{}", "absent": "report", "smallest_share": "80"}
    response = client.post(reverse("admin:pricing_cataloguesettings_add"), {**form, field: value})
    assert list(response.context["adminform"].form.errors) == [field]
    assert client.post(reverse("admin:pricing_cataloguesettings_add"), form).status_code == 302


def test_catalogue_settings_take_empty_columns_and_a_tab(client, merchant):
    staff(client, "view_cataloguesettings", "add_cataloguesettings")
    form = {"merchant": merchant.pk, "unit": "currency", "absent": "report", "smallest_share": "80"}
    client.post(reverse("admin:pricing_cataloguesettings_add"), {**form, "columns": "", "delimiter": "\t"})
    assert (merchant.catalogue_settings.columns, merchant.catalogue_settings.delimiter) == ({}, "\t")


# --- In a terminal ----------------------------------------------------------------------------------------------


@pytest.fixture
def stock(tmp_path: Path) -> Path:
    return tmp_path / "stock.csv"


def run(*arguments, **options):
    out = StringIO()
    call_command("import_catalogue", *map(str, arguments), stdout=out, stderr=StringIO(), **options)
    return out.getvalue()


@pytest.mark.slow
def test_the_command_imports_a_file_and_prints_a_report(merchant, stock):
    shelf(2)
    stock.write_bytes(csv(row(1), row(2, "a lot")))
    output = run("mch_082", stock)
    assert "2 rows read" in output
    assert "1 with a new price, now online" in output
    assert "1 not readable" in output
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("way", ["webhook address", "upload", "command"])
def test_a_workbook_can_be_uploaded_and_imported_by_command(client, merchant, key, tmp_path, way):
    shelf(1)
    data = workbook([["Price list"], [], HEAD.split(","), ["sku-1", "Cuvée 1", "75cl", 2019, 20.5, "USD"]])
    if way == "webhook address":
        excel = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
        assert send(key, data, media_type=excel).status_code == 202
        run_pending()
    elif way == "upload":
        staff(client, "view_cataloguefile", "add_cataloguefile")
        upload(client, merchant, data)
        run_pending()
    else:
        (tmp_path / "stock.xlsx").write_bytes(data)
        run("mch_082", tmp_path / "stock.xlsx")
    assert prices() == {"wn_1": "20.50"}


@pytest.mark.slow
def test_the_command_counts_a_single_row_in_the_singular(merchant, stock):
    shelf(1)
    stock.write_bytes(csv(row(1)))
    assert "1 row in the list\n        1 offer: " in run("mch_082", stock, "--dry-run")
    assert "1 row read\n" in run("mch_082", stock)


def test_the_command_prints_the_report_as_json(merchant, stock):
    shelf(1)
    stock.write_bytes(csv(row(1)))
    assert json.loads(run("mch_082", stock, "--json"))["changed"] == 1


@pytest.mark.slow
def test_a_dry_run_counts_the_differences_and_leaves_nothing_behind(merchant, stock):
    shelf(4)
    taken(merchant, csv(row(1), row(2), row(3)))
    before = published(), prices(), list(Listing.objects.order_by("pk").values())
    stock.write_bytes(csv(row(1), row(2, 18), row(4)))
    report = json.loads(run("mch_082", stock, "--dry-run", "--json"))
    counted = {name: report[name] for name in ("read", "new", "asked_anew", "same", "absent")}
    assert counted == {"read": 3, "new": 1, "asked_anew": 1, "same": 1, "absent": 1}
    assert (published(), prices(), list(Listing.objects.order_by("pk").values())) == before
    assert (CatalogueFile.objects.count(), stages()) == (1, [])


@pytest.mark.parametrize(
    ("arguments", "complaint"),
    [
        (("mch_999", "{stock}"), "There is no merchant mch_999"),
        (("mch_082", "{stock}.gone"), "No such file"),
        (("mch_082", "{stock}", "--as-of", "yesterday"), "--as-of: give the time"),
        (("mch_082", "{stock}", "--as-of", "2999-01-01T00:00:00Z"), "in the future"),
    ],
)
def test_the_command_refuses_invalid_arguments_and_stores_nothing(merchant, stock, arguments, complaint):
    stock.write_bytes(csv(row(1)))
    with pytest.raises(CommandError, match=complaint):
        run(*(each.format(stock=stock) for each in arguments))
    assert not CatalogueFile.objects.exists()


def test_the_command_fails_for_a_refused_file(merchant, stock):
    stock.write_bytes(b"<html>Sign in</html>")
    with pytest.raises(CommandError, match="Nothing was imported"):
        run("mch_082", stock)
    assert CatalogueFile.objects.get().status == "refused"


def test_the_command_refuses_an_import_while_another_is_running(merchant, stock):
    first = received(merchant, csv(row(1)))
    leases.claim(file_id=first.pk, now=NOW)
    stock.write_bytes(csv(row(1, 18)))
    with pytest.raises(CommandError, match=r"is being imported\. Try again when it has finished"):
        run("mch_082", stock)
    assert CatalogueFile.objects.count() == 1


@pytest.mark.slow
def test_workers_import_files_in_the_order_of_their_arrival(merchant, settings):
    shelf(1)
    first, second = (received(merchant, csv(row(1, price)), hours=n, send=True) for n, price in enumerate((20, 30)))
    with pytest.raises(leases.ImportRunningError, match=f"File {first.pk} .* has to be imported first"):
        leases.claim(file_id=second.pk, now=at(1))
    go_on(first, hours=1)
    go_on(second, hours=1)
    changes = [message["body"] for message in published() if message["type"] == "wine.price_changed"]
    assert [body["new_price_usd"] for body in changes] == [20, 30]


def test_a_file_whose_command_is_lost_delays_the_next_one_only_for_a_while(merchant, settings):
    received(merchant, csv(row(1)), send=True)
    second = received(merchant, csv(row(1)), hours=1, send=True)
    timeout = settings.CATALOGUE_ORDER_TIMEOUT
    with pytest.raises(leases.ImportRunningError):
        leases.claim(file_id=second.pk, now=at(1) + timeout)
    assert leases.claim(file_id=second.pk, now=at(1) + timeout + timedelta(seconds=1)).pk == second.pk


def test_a_file_that_is_not_queued_delays_no_other(merchant):
    received(merchant, csv(row(1)), send=False)
    second = received(merchant, csv(row(1)), hours=1, send=True)
    assert leases.claim(file_id=second.pk, now=at(1)).pk == second.pk


@pytest.mark.slow
def test_the_command_continues_an_interrupted_import(merchant, stock, settings):
    from pricing.catalogues.importing.prefetcher import Prefetcher

    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 2, 2
    shelf(6)
    data = csv(*map(row, range(1, 7)))
    leased, ahead = leases.claim(file_id=received(merchant, data).pk, now=at(0)), Prefetcher()
    while leased.cursor < 4:
        importer.step(leased, ahead, now=at(0))
    ahead.close()
    CatalogueFile.objects.update(leased_until=at(-1))
    stock.write_bytes(data)
    output = run("mch_082", stock)
    assert "Resumed an interrupted import of this file" in output
    assert "6 with a new price" in output
    assert len(published()) == 6


def test_the_command_says_which_saved_setting_is_invalid(merchant, tmp_path):
    shelf(1)
    CatalogueSettings.objects.create(merchant=merchant, encoding="klingon")
    path = tmp_path / "stock.csv"
    path.write_bytes(csv(row(1)))
    with pytest.raises(CommandError, match=r"catalogue settings are not valid\. encoding: 'klingon' is not supported"):
        call_command("import_catalogue", merchant.pk, str(path), "--format", "delimited", stdout=StringIO())
    assert not CatalogueFile.objects.exists()


@pytest.mark.slow
def test_the_list_of_files_counts_unreadable_rows_as_rejected(client, merchant):
    taken(merchant, csv("sku-1,Corkscrew", row(1)))
    staff(client, "view_cataloguefile")
    page = client.get(reverse("admin:pricing_cataloguefile_changelist")).content.decode()
    assert '<td class="field-refused">1</td>' in page


# --- What is kept -----------------------------------------------------------------------------------------------


def test_a_file_is_stored_in_pieces_and_read_back_unchanged(merchant, settings):
    settings.CATALOGUE_PIECE_BYTES = 7
    data = bytes(range(256))
    file = files.receive(
        merchant=merchant, name="x", data=[data[:100], data[100:]], as_of=NOW, send=False, by="test", now=NOW
    )
    assert CataloguePiece.objects.count() == 37
    assert files.open_file(file).read() == data


def test_an_upload_that_fails_stores_nothing(merchant):
    def breaks_off():
        yield b"x" * 3_000_000
        raise OSError("gone")

    with pytest.raises(OSError, match="gone"):
        files.receive(merchant=merchant, name="x", data=breaks_off(), as_of=NOW, send=True, by="test", now=NOW)
    assert not CatalogueFile.objects.exists()
    assert not CataloguePiece.objects.exists()


def purged():
    """What a run of the job says that it removed."""
    call_command("run_job", "catalogue-files", "--for", "2026-03-14", stdout=StringIO(), stderr=StringIO())
    counts = JobRun.objects.get(job="catalogue-files").counts
    return counts["pieces removed"], counts["files removed"]


def aged(files, days):
    files.update(received_at=timezone.now() - timedelta(days=days))


@pytest.mark.slow
def test_purging_deletes_old_bytes_and_older_reports_but_not_the_last_list_or_one_that_waits(merchant, monkeypatch):
    monkeypatch.setattr(scheduled_jobs, "PIECES_PER_CHUNK", 1)
    monkeypatch.setattr(scheduled_jobs, "FILES_PER_CHUNK", 1)
    old = [taken(merchant, csv(f"sku-{n},Corkscrew,,,9.00,USD"), hours=n) for n in range(3)]
    waiting = received(merchant, csv(row(1)))
    receiving = CatalogueFile.objects.create(merchant=merchant, name="x", as_of=NOW, received_at=NOW)
    everything = CatalogueFile.objects.exclude(pk=receiving.pk)
    aged(everything, 13)
    aged(CatalogueFile.objects.filter(pk=receiving.pk), 2)
    assert purged() == (0, 1)
    assert not CatalogueFile.objects.filter(pk=receiving.pk).exists()
    aged(everything, 15)
    assert purged() == (2, 0)
    assert set(CataloguePiece.objects.values_list("file", flat=True)) == {waiting.pk, old[-1].pk}
    aged(everything, 401)
    assert purged() == (0, 3)
    assert not CatalogueFile.objects.filter(pk__in=[file.pk for file in old]).exists()
    assert CatalogueFile.objects.get().pk == waiting.pk


def test_only_unused_staging_tables_are_dropped(merchant):
    used = leases.claim(file_id=received(merchant, csv(row(1))).pk, now=at(0))
    staging.create(used.stage)
    staging.create(f"{staging.PREFIX}0_stray")
    purged()
    assert stages() == [used.stage]
