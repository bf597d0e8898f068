"""Does the steps of a person's history on the real site, and reads its messages as their recipient does."""

import json
import re
from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from functools import partial
from types import SimpleNamespace
from uuid import uuid4

from django.core import mail
from django.db.models import Q
from django.test import Client

from alerts import services
from alerts.deliver.channels import apprise_services
from alerts.deliver.channels import services as channels
from alerts.deliver.channels.apprise_failures import NotDeliveredError
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from alerts.models import Alert, Channel, Notification
from alerts.saved_search import SavedSearch
from jobs.errors import AwayError
from jobs.models import Breaker, Delivery
from jobs.testing import run_job, run_pending
from jobs.worker import retries
from pricing.models import Wine
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from security import safe_http
from tests.helpers.alerts.person.pages import PersonsPages
from tests.helpers.alerts.person.words import (
    DAILY,
    EMAIL,
    PUSH,
    SIMILAR_WINE,
    VINTAGES,
    WEBHOOK,
    WEEKLY,
    Line,
    Received,
)
from tests.helpers.alerts.simulation import PRICE, read_offers
from tests.helpers.cast import described, merchant, person

MATCHING = ("price-history", "search-index", "search-alerts", "alert-matching")
# How far the workers get if they stall.
STAGES = {"report": MATCHING, "sending": (*MATCHING, "found-wines")}
EMAILS = ("notification-delivery", "digest-delivery")
LONGEST_REPORT = timedelta(minutes=3)

ALERT_LINK = re.compile(r"/alerts/(\d+)$", re.MULTILINE)
SUMMARY_LINE = re.compile(rf"^(?P<name>\S.* \d{{4}})\n  {PRICE}.*\n(?P<rest>(?:  .*\n)*)", re.MULTILINE)


class PersonsSite:
    def __init__(self, clock, provider, monkeypatch):
        self.clock, self.provider = clock, provider
        self.user, self.shop = person(), merchant()
        self.alerts, self.away, self.received = {}, set(), []
        self.pages = PersonsPages(self.user, self.alerts)
        self.is_retry_due = False
        # Only `set_away` ends the wait of a retry. Otherwise the machine's speed would decide at which step it comes.
        monkeypatch.setattr(retries, "retry_when_available", lambda **_: retries.Retry(3600, uses_attempt=False))
        self.bottles = {name: _add_bottles(name) for name in VINTAGES}
        self.wines = {bottle: name for name, bottles in self.bottles.items() for bottle in bottles}
        described(*self.wines)
        for name in {bottle.name for bottle in self.wines}:
            Wine.objects.filter(name=name).update(family_id=uuid4())
        monkeypatch.setattr(apprise_services, "send", self._take_push)
        monkeypatch.setattr(safe_http, "post", self._take_webhook)

    def add_channel(self, way):
        if way == PUSH:
            channels.add_service(user_id=self.user.pk, address="ntfy://my-wines", now=self.clock.now)
        elif way == WEBHOOK:
            channels.add_webhook(user_id=self.user.pk, url="https://hooks.example/wine", now=self.clock.now)

    # --- What the shop does ---

    def send(self, prices):
        now = self.clock.now
        seen = []
        for name, cents in prices.items():
            seen += [PriceObservation.of(each.pk, Decimal(cents) / 100, "USD", now) for each in self.bottles[name]]
        listed = [each.wine_terms for each in seen]
        record_observations(merchant=self.shop, observations=seen, attributes={}, newly_listed=listed, now=now)

    def sell_out(self, name):
        wine_ids, now = [bottle.pk for bottle in self.bottles[name]], self.clock.now
        withdraw_offers(merchant=self.shop, wine_ids=wine_ids, at=now, reason=EndReason.SOLD_OUT, now=now)

    # --- What the person does ---

    def create(self, expected):
        bottle = self.bottles[expected.bottle][0] if expected.bottle else None
        self.alerts[expected.owner] = services.create_alert(
            user=self.user, wine=bottle, alert_request=self._request(expected), now=self.clock.now
        )

    def edit(self, expected):
        alert = self.alerts[expected.owner]
        services.change_alert(alert=alert, alert_request=self._request(expected), now=self.clock.now)

    def _request(self, expected):
        similar = self.bottles[SIMILAR_WINE[expected.bottle]] if expected.has_similar else []
        return services.AlertRequest(
            kind=Alert.Kind.THRESHOLD if expected.target else Alert.Kind.ANY,
            target=expected.target and Decimal(expected.target) / 100,
            expires_at=expected.expired_at,
            any_vintage=expected.any_vintage,
            similar_wine_ids=[bottle.pk for bottle in similar],
            search=SavedSearch(expected.search) if expected.search else None,
        )

    def pause(self, name):
        services.pause(alert=self.alerts[name], now=self.clock.now)

    def unsubscribe(self, name):
        link = unsubscribe_url(request_for(Scope.ALERT, self.user, self.alerts[name]))
        assert Client().post(link).status_code == 200

    def resume(self, name):
        services.resume(alert=self.alerts[name], now=self.clock.now)

    def snooze(self, name, period):
        action = partial(services.apply_snooze, period=period)
        services.apply_to_alerts(user_id=self.user.pk, ids=[self.alerts[name].pk], action=action, now=self.clock.now)

    def delete(self, name):
        services.delete_alert(alert=self.alerts[name], now=self.clock.now)

    def restore(self, name):
        assert services.restore(user_id=self.user.pk, ids=[self.alerts[name].pk], now=self.clock.now)

    # --- What the other side does ---

    def set_away(self, ways):
        """Lets these ways fail from now on, and ends the wait of all retries."""
        self.away = set(ways)
        self.provider.error = ConnectionRefusedError() if EMAIL in ways else None
        Channel.objects.update(retry_at=None)
        self.is_retry_due = True

    def _take_push(self, _address, *, title, text):
        if PUSH in self.away:
            raise NotDeliveredError("The service is unavailable.")
        line = self._line(re.search(r"/wines/(\w+)", text)[1], re.search(PRICE, title)["price"])
        self.received.append(Received(PUSH, [line], 1 + _read_number(r"also found (\d+) more", text), set()))

    def _take_webhook(self, _url, body, _headers, **_):
        if WEBHOOK in self.away:
            return SimpleNamespace(status=503, retry_after=0.0)
        data = json.loads(body, parse_float=Decimal)["data"]
        alert = self._alert_name(data["alert_id"])
        line = self._line(data["wine_id"], f"{data['new_price']:.2f}", alert)
        self.received.append(Received(WEBHOOK, [line], 1, {alert}))
        return SimpleNamespace(status=204)

    # --- What workers do ---

    def has_due_work(self):
        """Returns whether `wake` can do anything. Its empty runs would take half of a history's time."""
        now = self.clock.now
        due = Q(snoozed_until__lte=now) | Q(recheck_at__lte=now) | Q(matches__recheck_at__lte=now)
        return Alert.objects.filter(due).exists()

    def wake(self):
        run_job("alert-snoozes")

    def write_summaries(self):
        if self.clock.now.weekday() == 0:
            run_job("weekly-digest", scheduled_for=self.clock.now)
        if Notification.objects.filter(state=Notification.State.COLLECTED).exists():
            run_job("daily-summaries", scheduled_for=self.clock.now)

    def stall(self, stage):
        run_pending(*STAGES[stage])

    def take_messages(self):
        """Lets the workers catch up, and returns the messages since the last call."""
        self._work()
        if Notification.objects.exclude(report_after=None).exists():
            self.clock.now += LONGEST_REPORT
            run_pending("found-wines", delayed=True)
            self._work()
        self.is_retry_due = False
        emails, mail.outbox = mail.outbox, []
        messages, self.received = self.received, []
        return messages + [self._read_email(email) for email in emails]

    def _work(self):
        """Starts only the workers that have something to do, to save time."""
        waiting = _find_waiting()
        if not waiting.isdisjoint(STAGES["sending"]):
            run_pending(*STAGES["sending"])
            waiting = _find_waiting()
        if senders := waiting.intersection(EMAILS):
            Breaker.objects.all().delete()
            with suppress(AwayError):
                run_pending(*sorted(senders, key=EMAILS.index), delayed=self.is_retry_due)
        if "channel-delivery" in waiting:
            run_pending("channel-delivery", delayed=self.is_retry_due)

    # --- Reading ---

    def _read_email(self, email):
        assert email.to == [self.user.email]
        alerts = {self._alert_name(int(number)) for number in ALERT_LINK.findall(email.body)}
        if email.body.startswith(("Daily summary", "Your week")):
            return self._read_summary(email.body, alerts)
        lines = [self._line(wine_id, str(cents)) for _, wine_id, cents in read_offers(email)]
        return Received(EMAIL, lines, 1 + _read_number(r"and (\d+) more", email.subject), alerts)

    def _read_summary(self, text, alerts):
        _, *parts = re.split(r"^([A-Z ]+)$", text, flags=re.MULTILINE)
        sections = dict(zip(parts[::2], parts[1::2], strict=True))
        met = sections.get("YOUR ALERTS", "")
        others = sections.get("REDUCED AMONG YOUR WINES", "") + sections.get("CLOSE TO YOUR PRICE", "")
        lines = self._read_summary_lines(met)
        kind = DAILY if text.startswith("Daily") else WEEKLY
        wine_count = len(lines) + _read_number(r"See (\d+) more", met)
        return Received(kind, lines, wine_count, alerts, tuple(self._read_summary_lines(others)))

    def _read_summary_lines(self, section):
        lines = []
        for found in SUMMARY_LINE.finditer(section):
            [bottle] = [bottle for bottle in self.wines if str(bottle) == found["name"]]
            link = ALERT_LINK.search(found["rest"])
            lines.append(self._line(bottle.pk, found["price"], self._alert_name(int(link[1])) if link else ""))
        return lines

    def _line(self, wine_id, price, alert=""):
        [bottle] = [bottle for bottle in self.wines if bottle.pk == wine_id]
        return Line(self.wines[bottle], bottle.vintage, int(price.replace(".", "")), alert)

    def _alert_name(self, alert_id):
        [name] = [name for name, alert in self.alerts.items() if alert.pk == alert_id]
        return name


def _find_waiting():
    """Returns the subscriptions that have deliveries."""
    return set(Delivery.objects.values_list("subscription__name", flat=True))


def _add_bottles(wine):
    name = wine.rstrip(" 0123456789")
    bottles = [Wine(id=f"wn_{name.replace(' ', '')}{year}", name=name, vintage=year) for year in VINTAGES[wine]]
    return Wine.objects.bulk_create(bottles)


def _read_number(pattern, text):
    found = re.search(pattern, text)
    return int(found[1]) if found else 0
