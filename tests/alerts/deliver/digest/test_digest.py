"""The weekly digest: who gets one, what it says, and that it is one."""

import re
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

import pytest
from allauth.account.models import EmailAddress
from django.core import mail
from django.core.management import call_command
from django.db import IntegrityError, connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.urls import reverse
from django.utils import timezone

from alerts.deliver.digest import content
from alerts.deliver.email.unsubscribe import Scope, UnsubscribeRequest, unsubscribe
from alerts.models import Alert, Digest, DigestWeek, Notification
from jobs.models import Delivery, JobRun, LoggedMessage
from jobs.scheduler.job import CatchUp, load_schedule
from jobs.worker.process.draining import drain
from pricing.models import Merchant
from tests.helpers.alerts.digests import DAY, SLOT, Worth, fell, make, parts, watcher
from tests.helpers.cast import merchant, person, wine
from tests.helpers.pages.html import rows
from winecellar.cellars.models import Cellar

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def outbox() -> Iterator[None]:
    mail.outbox = []
    yield
    JobRun.objects.all().delete()


@pytest.mark.slow
def test_the_email_has_drops_alerts_close_targets_and_the_cellars_value(settings: Any) -> None:
    settings.SITE_URL = "https://cellar.example"
    fell()
    Merchant.objects.update(website="https://shop-x.example")
    price_alert, met = watcher(target="150.00"), watcher(target="170.00")
    Notification.objects.create(
        alert=met, event_id="evt_1", new_price="166.00", target="170.00",
        merchant_name="Merchant X", occurred_at=SLOT, created_at=SLOT - DAY,
    )  # fmt: skip
    worth = Worth("EUR", Decimal("1200.00"), Decimal("1000.00"))
    assert make(lambda people, on: dict.fromkeys(people, worth)) == 1
    drain()
    (message,) = mail.outbox
    assert message.subject == "Your week: Ch. Montrose 2016 is reduced by 18%, 1 alert"
    assert message.to == ["alice@winecellar.example"]
    for text in parts(message):
        for fact in (
            "$164.00",
            "$200.00",
            "18%",
            "Merchant X",
            "$170.00",
            "9%",
            "€1,200.00",
            "+€200.00",
        ):
            assert fact in text, fact
        assert f"https://cellar.example/alerts/{price_alert.pk}" in text
        assert f"https://cellar.example/alerts/{met.pk}" in text
    assert "Go to shop: https://cellar.example/wines/wn_4417/shop?at=Merchant+X" in message.body
    assert rows(parts(message)[1]) == [
        [
            "Ch. Montrose 2016 Merchant X (last seen 13 Mar 2026) $164.00 is 9% above your price $150.00",
            "$164.00 18% less usually $200.00",
        ],
        [  # it is sent today, when the price of March has become the usual one
            "Ch. Montrose 2016 Merchant X (last seen 13 Mar 2026) · "
            "usually $164.00; this is the lowest price we’ve seen · Go to shop",
            "$164.00 your price $170.00",
        ],
    ]
    assert Digest.objects.get().state == "sent"
    assert message.extra_headers["List-Unsubscribe-Post"] == "List-Unsubscribe=One-Click"


def test_a_week_without_news_creates_no_digest() -> None:
    fell(days=20)  # the price of today is that of a week ago
    watcher()
    assert make() == 0
    assert not Digest.objects.exists()
    assert not LoggedMessage.objects.exists()


@pytest.mark.slow
def test_repeated_runs_create_one_digest_per_person_and_week() -> None:
    fell()
    watcher()
    watcher("bob")
    assert [make(), make()] == [2, 0]
    DigestWeek.objects.update(done_to=0)  # even if the mark were lost, the schema holds
    with pytest.raises(IntegrityError, match="alerts_digest_identity"):
        make()
    drain()
    assert sorted(message.to[0] for message in mail.outbox) == ["alice@winecellar.example", "bob@winecellar.example"]
    later = SLOT + 7 * DAY
    assert make(slot=later, now=later) == 0  # nothing fell in that week
    drain()
    assert len(mail.outbox) == 2


@pytest.mark.parametrize("when", ["before the week", "before the mail"])
@pytest.mark.parametrize("why", ["unsubscribed", "left", "not confirmed", "bounced"])
def test_people_who_cannot_or_do_not_want_to_get_emails_get_none(when: str, why: str) -> None:
    fell()
    user = watcher().user
    if when == "before the mail":
        assert make() == 1
    match why:
        case "unsubscribed":
            unsubscribe(UnsubscribeRequest(Scope.DIGEST, user.pk), now=SLOT)
        case "left":
            type(user)._default_manager.update(is_active=False)
        case "not confirmed":
            EmailAddress.objects.update(verified=False)
        case "bounced":
            from alerts.models import Suppression

            Suppression.objects.create(user=user, address=user.email, why="bounced", since=SLOT)
    if when == "before the week":
        assert make() == 0
    drain()
    assert not mail.outbox
    assert not Delivery.objects.exists()
    assert not Digest.objects.exclude(state="unwanted").exists()


def test_unsubscribing_from_alerts_keeps_the_digest_without_them() -> None:
    fell()
    unsubscribe(UnsubscribeRequest(Scope.ALERTS, watcher().user_id), now=SLOT)
    worth = Worth("EUR", Decimal("1200.00"), Decimal("1000.00"))
    assert make(lambda people, on: dict.fromkeys(people, worth)) == 1
    drain()
    (message,) = mail.outbox
    assert "€1,200.00" in message.body
    assert "Montrose" not in message.body


@pytest.mark.slow
def test_the_link_in_the_email_unsubscribes_with_one_click() -> None:
    fell()
    user = watcher().user
    make()
    drain()
    link = re.search(r"<https?://[^/]+(/[^>]+)>", mail.outbox[0].extra_headers["List-Unsubscribe"])
    assert link is not None
    assert Client().post(link[1], {"List-Unsubscribe": "One-Click"}).status_code == 200
    later = SLOT + 7 * DAY
    fell("2", days=-5)
    watcher(number="2")
    assert make(slot=later, now=later) == 0
    assert Digest.objects.filter(user=user).count() == 1


@pytest.mark.parametrize(
    ("change", "expected"),
    [("paused", 0), ("gone", 0), ("dearer elsewhere", 1), ("new offer", 0)],
)
def test_only_a_lower_best_price_counts_as_a_drop(change: str, expected: int) -> None:
    fell()
    price_alert = watcher()
    from pricing.models import AnyOffer

    match change:
        case "paused":
            Alert.objects.filter(pk=price_alert.pk).update(state="paused")
        case "gone":
            AnyOffer.objects.update(withdrawn_at=SLOT)
        case "dearer elsewhere":
            AnyOffer.objects.create(
                wine=wine(), merchant=merchant("2", "Dear"), price_usd="300.00",
                occurred_at=SLOT - 30 * DAY, event_id="e", seen_at=SLOT,
            )  # fmt: skip
        case "new offer":
            from pricing.models import PriceHistory

            PriceHistory.objects.filter(observed_at__lt=SLOT - 7 * DAY).delete()
    assert make() == expected


def test_names_with_markup_and_newlines_stay_text() -> None:
    fell("666")
    bottle = wine("666")
    type(bottle).objects.filter(pk=bottle.pk).update(name="Evil\r\nBcc: all@example.org <b>Cru</b>", producer="")
    watcher(number="666")
    make()
    drain()
    (message,) = mail.outbox
    assert "Bcc" not in message.message()
    assert message.subject.startswith("Your week: Evil Bcc: all@example.org <b>Cru</b> 2016 is reduced by 18%")
    text, html = parts(message)
    assert "<b>Cru</b>" in text
    assert "<b>Cru</b>" not in html
    assert "&lt;b&gt;Cru&lt;/b&gt;" in html


@pytest.mark.expensive
def test_a_chunk_makes_the_same_queries_for_few_and_many_people(settings: Any) -> None:
    settings.DIGEST_CHUNK = 1_000
    fell()

    def queries(names: list[str], slot: Any) -> int:
        for name in names:
            watcher(name)
        with CaptureQueriesContext(connection) as caught:
            make(slot=slot, now=slot)
        return len(caught)

    few = queries(["a"], SLOT)
    many = queries([f"p{number}" for number in range(30)], SLOT + DAY)
    assert Digest.objects.count() == 32
    assert many == few


def test_the_digest_email_is_the_same_on_every_attempt(monkeypatch: pytest.MonkeyPatch) -> None:
    fell()
    watcher()
    make()
    from alerts.deliver.digest.handler import compose

    digest = Digest.objects.select_related("user").get()
    first, second = compose(digest), compose(digest)
    assert first.extra_headers == second.extra_headers
    assert first.body == second.body
    assert first.extra_headers["Message-ID"].startswith(f"<digest-{digest.user.reference}.2026-03-16@")


def test_the_job_runs_on_mondays_at_eight_and_by_hand() -> None:
    job = load_schedule()["weekly-digest"]
    assert (job.cron, job.catch_up) == ("0 8 * * 1", CatchUp.latest())
    fell()
    watcher()
    call_command("run_job", "weekly-digest", "--for", SLOT.date().isoformat())
    assert Digest.objects.get().monday == SLOT.date()
    assert JobRun.objects.get().counts["digests"] == 1


@pytest.mark.slow
def test_the_page_shows_only_the_owners_digest() -> None:
    fell()
    watcher()
    make()
    digest, client = Digest.objects.get(), Client()
    client.force_login(person("alice"))
    answer = client.get(reverse("digest", args=[digest.pk]))
    assert "Ch. Montrose 2016" in answer.content.decode()
    client.force_login(person("bob"))
    assert client.get(reverse("digest", args=[digest.pk])).status_code == 404


def test_digests_have_their_own_subscription() -> None:
    fell()
    watcher()
    make()
    assert list(Delivery.objects.values_list("subscription__name", flat=True)) == ["digest-delivery"]


def test_an_older_summary_does_not_call_its_change_one_of_prices() -> None:
    stored = content.to_json(content.Week(cellar=content.CellarChange("EUR", Decimal(1200), Decimal(1000))))
    assert set(stored["cellar"]) == {"currency", "value", "before"}  # the stored form
    assert content.from_json(stored).cellar.by_prices
    del stored["by_prices"]
    assert not content.from_json(stored).cellar.by_prices


@pytest.mark.slow
def test_people_who_ask_for_it_are_reminded_what_to_drink_next() -> None:
    """Also in a week without other news, with the most urgent first, the overdue apart, and young wines left out."""
    from tests.helpers.cellars.cast import bottle, cellar
    from winecellar.cellars.weekly_email import drink_reminders

    year = timezone.localdate().year
    for owner, reminder in (("alice", True), ("bob", False)):
        mine = cellar(owner)
        Cellar.objects.filter(pk=mine.pk).update(drink_reminder=reminder)
        for name, first, last in (("Later", 5, 9), ("Soon", -2, 3), ("Now", -5, 0), ("Old", -9, -1)):
            window = {"drink_from": year + first, "drink_until": year + last}
            bottle(inside=mine, name=name, vintage=2010, location="Attic", paid="20", **window)
    assert make(drinks=drink_reminders) == 1
    drain()
    (message,) = mail.outbox
    assert (message.to, message.subject) == (["alice@winecellar.example"], "Your week: what to drink next")
    for text in parts(message):
        words = " ".join(re.sub(r"<[^>]+>", " ", text).split()).lower()
        assert (
            "drink next now 2010: attic · drink this year · $20.00 each"
            f" soon 2010: attic · drink by {year + 3} · $20.00 each"
            " overdue old 2010: attic · past its drinking window · $20.00 each"
        ) in words
        assert "later 2010" not in words
