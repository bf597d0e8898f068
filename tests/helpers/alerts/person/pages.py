"""Reads the site's pages as a person does, and uses their settings, links and Undo."""

import re

from allauth.account.models import EmailAddress
from django.test import Client
from django.urls import reverse

from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from tests.helpers.alerts.person.words import DAILY, IMMEDIATE, NEVER, WEEKLY
from tests.helpers.pages.html import Page
from winecellar.accounts import address_links

PROMISES = {
    "alerts arrive within 5 minutes": IMMEDIATE,
    "We’ll email you then": IMMEDIATE,
    "at 8 AM": DAILY,
    "on Monday": WEEKLY,
    "turned off alert emails": NEVER,
}


class PersonsPages:
    def __init__(self, user, alerts):
        self.user, self.alerts = user, alerts

    def _sign_in(self):
        browser = Client()
        browser.force_login(self.user)
        return browser

    def read_status(self, name):
        return _read(self._sign_in().get(reverse("alert", args=[self.alerts[name].pk], query={"standing": 1})))

    def read_promises(self):
        """Returns how often My alerts says that emails come. It says nothing if no alert is on."""
        words = _read(self._sign_in().get(reverse("alerts")))
        return {frequency for text, frequency in PROMISES.items() if text in words}

    def choose_emails(self, frequency, *, wants_weekly):
        choice = {"alerts": frequency, "digest": "1" if wants_weekly else ""}
        assert self._sign_in().post(reverse("email-preferences"), choice).url == reverse("notification-settings")

    def unsubscribe(self, scope, *, stops_the_rest):
        """Returns whether the page names another email that goes on. Its button stops that."""
        page = Client().post(unsubscribe_url(request_for(Scope(scope), self.user)))
        names_another = "You still get" in _read(page)
        if names_another and stops_the_rest:
            *_, action = re.findall(r'<form method="post" action="(/unsubscribe/[^"]+)"', page.content.decode())
            assert "You still get" not in _read(Client().post(action))
        return names_another

    def change_address(self):
        """Confirms a new address. Then the old mailbox tries all links that it has."""
        requests = [request_for(Scope.ALERTS, self.user), request_for(Scope.DIGEST, self.user)]
        requests += [request_for(Scope.ALERT, self.user, alert) for alert in self.alerts.values()]
        old_links = [unsubscribe_url(request) for request in requests]

        address = EmailAddress.objects.create(user=self.user, email=f"new.{self.user.email}")
        self._sign_in().post(reverse("account_confirm_email", args=[address_links.make_key(address)]))
        self.user.refresh_from_db()
        assert self.user.email == address.email

        for link in old_links:
            Client().post(link)

    def convert(self, name, currency):
        """Changes the currency, and lets one alert follow. Returns the words of its page."""
        choices = {"time_zone": "UTC", "region": "US", "currency": currency, "country": "ZZ"}
        browser, pk = self._sign_in(), self.alerts[name].pk
        page = browser.post(reverse("reader-settings"), choices, follow=True)
        assert f"Convert to {currency}" in _read(page), "the alerts cannot follow the currency"
        return _read(browser.post(reverse("alerts-convert"), {"currency": currency, "alert": pk}, follow=True))

    def act_and_undo(self, name, action):
        browser = self._sign_in()
        browser.post(reverse("alerts-bulk"), {"act": action, "alert": self.alerts[name].pk})
        browser.post(reverse("alerts-undo"))


def _read(response):
    assert response.status_code == 200
    return Page(response.content.decode()).words.replace("\u00a0", " ")
