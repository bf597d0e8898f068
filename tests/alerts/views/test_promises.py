"""What the pages say of emails, currencies, channels and Undo is what happens."""

import re
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db import transaction
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts import services
from alerts.cover.found import list_found
from alerts.deliver.channels import apprise_services
from alerts.deliver.channels import services as channels
from alerts.deliver.digest.generate import create_summaries
from alerts.deliver.email.unsubscribe import Scope, UnsubscribeRequest, request_for, unsubscribe_url
from alerts.models import Alert, AlertMatch, ChannelDelivery, EmailPreference, Notification, Suppression
from alerts.saved_search import SavedSearch
from jobs.models import Breaker, Incident
from jobs.testing import run_pending
from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import CurrencyAmount
from tests.helpers.cast import alert, described, person, price, wine
from tests.helpers.pages.html import Page
from winecellar.accounts import services as accounts

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
IN_EUROS = {"time_zone": "UTC", "region": "US", "currency": "EUR", "country": "ZZ"}


@pytest.fixture
def alice():
    client = Client()
    client.force_login(person())
    return client


def words(response):
    return Page(response.content.decode()).words.replace("\u00a0", " ")


def euros(dollars):
    return latest_converter().convert(CurrencyAmount(Decimal(dollars), "USD"), "EUR")


def test_a_suppressed_address_is_promised_no_email(alice):
    watched = alert("150")
    Suppression.objects.create(user=person(), address=person().email, why="bounced", since=timezone.now())
    for path in ("/alerts", f"/alerts/{watched.pk}"):
        assert "We can’t email your address at the moment" in words(alice.get(path))


def test_an_alert_that_was_not_emailed_says_so_and_why(alice):
    watched = alert("160")
    EmailPreference.objects.create(user=person(), alerts_off_at=timezone.now())
    price("154.00")
    run_pending()
    shown = words(alice.get(f"/alerts/{watched.pk}"))
    assert "at $154.00. It was not emailed." in shown
    assert "Email not sent. You had turned off alert emails." in shown
    assert "email you" not in shown


def test_collected_news_is_promised_for_a_summary_only_while_one_will_come(alice):
    watched = alert("160")
    EmailPreference.objects.create(user=person(), frequency="daily")
    price("154.00")
    run_pending()
    paths = (f"/alerts/{watched.pk}", reverse("notifications"))
    link = unsubscribe_url(request_for(Scope.ALERTS, person()))

    Client().post(link)
    for path in paths:
        shown = words(alice.get(path))
        assert "In your email summary" not in shown
        assert "Email not sent. You had turned off alert emails." in shown
    assert "It was not emailed." in words(alice.get(paths[0]))

    Client().post(link, {"undo": "1"})
    for path in paths:
        assert "In your email summary" in words(alice.get(path))


@pytest.mark.parametrize("sign", ["breaker", "alarm"])
def test_no_page_says_sent_while_no_email_leaves(alice, sign):
    alert("150")
    now = timezone.now()
    assert "sending you a link" in words(Client().post("/new-password", {"email": "x@cellar.example"}, follow=True))
    if sign == "breaker":
        Breaker.objects.create(name="mail", opened_at=now, probe_at=now)
    else:
        times = dict.fromkeys(("since", "last_true_at", "opened_at"), now)
        Incident.objects.create(alarm="provider-away", subject="mail", severity="page", summary="554", **times)

    addresses = (person().email, "nobody@cellar.example")
    known, unknown = (words(Client().post("/new-password", {"email": each}, follow=True)) for each in addresses)
    assert known == unknown
    assert "Your email is delayed" in known
    assert "only if you have an account" in known
    visitor = Client().post("/sign-up", {"email": "new@cellar.example", "password1": "claret-and-port"}, follow=True)
    assert "Your email is delayed" in words(visitor)
    assert "Our emails are delayed" in words(alice.get("/alerts"))


def test_links_end_with_their_address_and_later_ones_work():
    without_stamp = unsubscribe_url(UnsubscribeRequest(Scope.ALERTS, person().pk, stamp=""))
    user = person()
    assert Client().get(without_stamp).status_code == 200
    accounts.set_address(user=user, email="new@cellar.example")
    assert Client().post(without_stamp).status_code == 410
    assert not EmailPreference.objects.exists()
    user.refresh_from_db()
    Client().post(unsubscribe_url(request_for(Scope.ALERTS, user)))
    assert EmailPreference.objects.get().alerts_off_at


def test_all_alerts_follow_a_new_currency_once_and_their_history_keeps_its_own(alice):
    met, paused, others = alert("160"), alert("100", state="paused"), alert("100", owner="bob")
    request = services.AlertRequest(target=Decimal(90), search=SavedSearch("barolo", low=Decimal(30)))
    search = services.create_alert(user=person(), wine=None, alert_request=request, now=timezone.now())
    price("154.00")
    run_pending()
    saved = alice.post("/account/notifications/reader", IN_EUROS, follow=True)
    assert "Your alerts keep their currency until you convert them" in words(saved)

    assert "3 alerts converted to EUR." in words(alice.post("/alerts/convert", {"currency": "EUR"}, follow=True))
    assert "nothing to convert" in words(alice.post("/alerts/convert", {"currency": "EUR"}, follow=True))
    mail.outbox = []
    run_pending()
    for each in (met, paused, search, others):
        each.refresh_from_db()
    assert [(each.currency, each.target) for each in (met, paused, search, others)] == [
        *(("EUR", euros(dollars)) for dollars in (160, 100, 90)),
        ("USD", 100),
    ]
    assert (search.saved_search.low, paused.state) == (euros(30), "paused")
    assert mail.outbox == []
    shown = words(alice.get(f"/alerts/{met.pk}"))
    assert "€154.00" not in shown
    assert f"at ≈ €{euros(154)}" in shown
    assert alice.post("/alerts/convert", {"currency": "EUR", "alert": others.pk}).status_code == 404


def test_an_alert_is_not_converted_if_it_would_repeat_another(alice):
    alert("100")
    alert(str(euros(100)), currency="EUR")
    assert "1 alert was not converted" in words(alice.post("/alerts/convert", {"currency": "EUR"}, follow=True))
    assert Alert.objects.filter(currency="USD").count() == 1


def watch(kind):
    """Returns an alert for a wine that costs $200."""
    price("200.00")
    described(wine())
    run_pending()
    request = {
        "price": services.AlertRequest(target=Decimal(160)),
        "any drop": services.AlertRequest(kind=Alert.Kind.ANY),
        "search": services.AlertRequest(target=Decimal(160), search=SavedSearch(wine().producer)),
    }[kind]
    bottle = None if request.search else wine()
    watched = services.create_alert(user=person(), wine=bottle, alert_request=request, now=timezone.now())
    run_pending()
    return watched


def convert(client):
    assert "Alert converted to EUR." in words(client.post("/alerts/convert", {"currency": "EUR"}, follow=True))


def emailed():
    run_pending(delayed=True)
    emails, mail.outbox = mail.outbox, []
    return [email.body.replace("\u00a0", " ") for email in emails]


@pytest.mark.cases(1)
@pytest.mark.parametrize("kind", ["price", "any drop", "search"])
def test_a_converted_alert_repeats_no_price_and_measures_the_next_drop_from_it(alice, kind):
    watch(kind)
    price("150.00", minutes=1)
    assert len(emailed()) == 1
    convert(alice)
    assert emailed() == []
    price("147.00", minutes=2)
    assert emailed() == []
    price("140.00", minutes=3)
    assert [f"€{euros(140)}" in body for body in emailed()] == [True]


@pytest.mark.cases(2)
@pytest.mark.parametrize("kind", ["price", "any drop", "search"])
@pytest.mark.parametrize("frequency", ["immediate", "daily"])
def test_news_that_waits_comes_once_in_the_new_currency(alice, kind, frequency):
    EmailPreference.objects.create(user=person(), frequency=frequency)
    watched = watch(kind)
    price("150.00", minutes=1)
    run_pending("price-history", "search-index", "search-alerts", "alert-matching")
    convert(alice)
    bodies = emailed()
    with transaction.atomic():
        create_summaries([person().pk], day=timezone.now().date(), now=timezone.now())

    (body,) = bodies + emailed()
    assert f"€{euros(150)}" in body
    assert (f"€{euros(160)}" in body) == (kind != "any drop")
    assert not re.search(r"€(150|160|200)\.00|\$160", body)
    assert "had changed" not in words(alice.get(f"/alerts/{watched.pk}"))
    price("147.00", minutes=2)
    emailed()
    assert Notification.objects.count() == 1


def test_a_push_that_waits_comes_in_the_new_currency(alice, monkeypatch):
    titles = []
    monkeypatch.setattr(apprise_services, "send", lambda _address, *, title, text: titles.append(title))
    channels.add_service(user_id=person().pk, address="ntfy://my-wines", now=timezone.now())
    watch("price")
    price("150.00", minutes=1)
    run_pending("alert-matching")
    convert(alice)
    run_pending("channel-delivery")
    (title,) = titles
    assert f"€{euros(150)} ($150.00)" in title
    assert f"below your €{euros(160)}" in title


def test_news_on_hold_stays_so_when_its_alert_is_converted(alice, settings):
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    watched = watch("price")
    for minute, amount in enumerate(["150.00", "200.00", "151.00"], start=1):
        price(amount, minutes=minute)
        emailed()
    due_at = Alert.objects.get().recheck_at
    convert(alice)
    assert emailed() == []
    assert Alert.objects.get().recheck_at == due_at
    assert "on hold until" in words(alice.get(f"/alerts/{watched.pk}"))
    assert f"because we notified you of {watched.wine.display_name} recently" in words(alice.get("/alerts"))


@pytest.mark.parametrize(
    ("typed", "currency", "saved"),
    [
        ("€135", "EUR", ("EUR", 135)),
        ("119", "GBP", ("GBP", 119)),
        ("150 EUR", "EUR", ("EUR", 150)),
        ("150.00", "EUR", ("USD", 150)),  # the amount was left as it was
        ("€135", "USD", ("USD", 150)),
    ],
)
def test_an_edit_saves_an_amount_only_in_its_own_currency(alice, typed, currency, saved):
    watched = alert("150")
    alice.post(f"/alerts/{watched.pk}/edit", {"target": typed, "currency": currency})
    watched.refresh_from_db()
    assert (watched.currency, watched.target) == saved


def test_a_last_day_stays_in_another_time_zone(alice):
    alice.post("/account/notifications/reader", IN_EUROS | {"time_zone": "America/New_York"})
    watched = alert("150", expires_at=datetime(2099, 1, 6, 5, tzinfo=UTC))
    alice.post("/account/notifications/reader", IN_EUROS | {"time_zone": "Europe/Berlin"})
    watched.refresh_from_db()
    assert watched.expires_at == datetime(2099, 1, 5, 23, tzinfo=UTC)


def test_restoring_an_alert_ends_the_offer_to_undo(alice):
    watched = alert("150")
    assert "Alert deleted. Undo" in words(alice.post(f"/alerts/{watched.pk}/delete", follow=True))
    alice.post(f"/alerts/{watched.pk}/restore")
    assert "Undo" not in words(alice.get("/alerts"))


def test_channels_have_their_own_names_show_failures_and_ask_before_they_are_removed(alice):
    now = timezone.now()
    first, second = (channels.add_service(user_id=person().pk, address=f"ntfy://{each}", now=now) for each in "ab")
    assert str(second) == f"{first} (2)"
    assert "Failing" not in words(alice.get("/account/notifications"))

    alert("160")
    price("154.00")
    run_pending("alert-matching")
    ChannelDelivery.objects.filter(channel=first).update(tries=1, answer="The server answered 403.")
    first.retry_at = now
    first.save()
    shown = words(alice.get(f"/account/notifications?remove={second.pk}"))
    assert shown.count("Failing") == 1
    assert "We could not deliver your last alert. The server answered 403." in shown
    assert f"Remove {second}? You can’t undo this." in shown


def test_found_wines_include_those_of_alerts_for_one_bottle_on_all_pages():
    search = Alert.objects.create(user=person(), search={"text": "x"}, target=200, state="armed")
    now = timezone.now()
    for number in range(7):
        bottle, at = wine(str(number), vintage=2000 + number), now - timedelta(hours=number)
        if number in (0, 3, 4):
            own = alert("160", state="fired", wine=bottle)
            facts = {"new_price": 150, "merchant_name": "Shop", "occurred_at": at, "created_at": at}
            Notification.objects.create(alert=own, event_id="e", **facts)
        else:
            AlertMatch.objects.create(alert=search, wine=bottle, state="fired", reported_at=at)

    pages = [list_found(user_id=person().pk, page=page, size=2) for page in range(1, 6)]
    assert [row.match.wine.vintage for rows, _ in pages for row in rows] == list(range(2000, 2007))
    assert [has_more for _, has_more in pages] == [True, True, True, False, False]
