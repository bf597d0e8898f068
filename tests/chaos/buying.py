"""Simulates buyers, who open a bottle's page and confirm its price, and cancel some orders that merchants ship.

Sending a form again repeats the same purchase, so buyers without a response do so until there is one. Also has the
function that expires reservations at the end of a run.
"""

from __future__ import annotations

import html
import re
from dataclasses import asdict, dataclass, fields
from http.client import HTTPResponse
from urllib.parse import urlencode

from django.db import connection, transaction
from django.utils import timezone

from tests.chaos.fill import SCARCE
from tests.chaos.load import BETWEEN_TRIES, CSRF, NOT_NOW, Client, Site, Target, form_headers
from winecellar.purchases import scheduled_jobs
from winecellar.purchases.emails import SIGNER

Answer = tuple[HTTPResponse, bytes]
BUYERS = 4
MOST = 3  # bottles at once
DELIVERED = 0.4  # the share of steps with a delivery
FIELD = 'name="{}"(?: value="([^"]*)")?'
ORDER_AGAIN = re.compile(r'href="/buy/\d+\?after=(\w+)[^"]*">Place another order')
OPEN_ORDER = "Your open order of this wine"
NONE_LEFT = "Sold out."
REFERENCE = re.compile(rb"pur_[0-9a-f]{20}")
REFUSED = re.compile(r'role="alert">([^<]*)<')


@dataclass(frozen=True)
class Form:
    """A purchase form with its values."""

    token: str
    total: str
    currency: str
    quantity: str
    ship_to: str
    card: str
    after: str


def read(page: str) -> Form | None:
    """Parses the form of a page. Returns None if nothing can be bought there."""
    found = [re.search(FIELD.format(field.name), page) for field in fields(Form)]
    return Form(*(match[1] or "" for match in found)) if all(found) else None


class Buyer(Client):
    def __init__(self, number: int, target: Target, seed: int) -> None:
        super().__init__(f"buyer-{number}", target, seed)
        self.between = BUYERS / max(target.purchases, 1e-9)
        self.site = Site(target.ports, number)
        self.bought: list[tuple[int, int]] = []  # user, purchase

    def step(self) -> None:
        if self.bought and self.source.random() < DELIVERED:
            self.deliver(*self.bought.pop(self.source.randrange(len(self.bought))))
        items = list(self.target.filled.stock)
        some = items[:SCARCE] if self.source.random() < 0.5 else items[SCARCE:]
        user, item = self.source.choice(list(self.target.filled.sessions)), self.source.choice(some)
        quantity = self.source.randint(1, MOST)
        form = self.look(user, item, quantity)
        if form:
            self.buy(user, item, form)
        self.site.close()

    def look(self, user: int, item: int, quantity: int, after: str = "") -> Form | None:
        """Opens the page and returns its form, if there is one. It has fewer bottles if fewer are left."""
        response = self._ask("GET", user, f"{item}?quantity={quantity}&after={after}")
        if isinstance(response, str) or response[0].status in NOT_NOW:
            return None
        answer, body = response
        page = html.unescape(body.decode())
        if again := ORDER_AGAIN.search(page):
            return self.look(user, item, quantity, again[1])
        form = read(page)
        if answer.status != 302 and form is None and NONE_LEFT not in page and OPEN_ORDER not in page:
            why = f"{answer.status} {page[:200]}"
            self.history.note(self.name, "look at stock", "fail", str(item), user=user, why=why)
        return form

    def buy(self, user: int, item: int, form: Form) -> None:
        """Sends the form until there is a response or the run ends."""
        facts = {"user": user, "item": item, "quantity": int(form.quantity), "total": form.total}
        self.history.note(self.name, "buy", "invoke", form.token, **facts)
        body = urlencode({**asdict(form), "is_adult": "on", "csrfmiddlewaretoken": CSRF}).encode()
        while not self._answered(user, form.token, self._ask("POST", user, str(item), body)):
            self.site.close()
            if self.stopping.wait(BETWEEN_TRIES):
                return

    def deliver(self, user: int, purchase: int) -> None:
        """In any order, the merchant ships or accepts a cancellation, and the buyer cancels, receives or undoes that.

        Whether anybody gets an answer does not matter: the checks compare what became of the order.
        """
        response = self._send("GET", user, f"/purchases/{purchase}")
        found = None if isinstance(response, str) else REFERENCE.search(response[1])
        key = SIGNER.sign(found[0].decode()) if found else "forged"
        steps = [
            (f"/ship/{key}", {"tracking": "1Z999"}),
            (f"/purchases/{purchase}/cancel", {}),
            (f"/purchases/{purchase}/arrived", {"is_sure": "yes"}),
            (f"/purchases/{purchase}/not-arrived", {}),
        ]
        chosen = self.source.sample(steps, self.source.randint(1, len(steps)))
        for path, values in [*chosen, (f"/ship/{key}", {"act": "cancel"})]:
            self._send("POST", user, path, urlencode({**values, "csrfmiddlewaretoken": CSRF}).encode())

    def _answered(self, user: int, token: str, response: Answer | str) -> bool:
        """Records a response. Returns whether it is conclusive."""
        if isinstance(response, str):
            self.history.note(self.name, "buy", "unknown", token, why=response)
            return False
        answer, body = response
        location = answer.headers.get("Location", "")
        if answer.status in NOT_NOW:
            self.history.note(self.name, "buy", "unknown", token, why=str(answer.status))
            return False
        if answer.status == 302 and location.startswith("/purchases/"):
            purchase = int(location.rpartition("/")[2])
            self.history.note(self.name, "buy", "ok", token, purchase=purchase)
            self.bought.append((user, purchase))
        elif answer.status == 302:  # the user's account was deleted
            self.history.note(self.name, "buy", "signed out", token)
        else:
            refusal = REFUSED.search(html.unescape(body.decode(errors="replace")))
            self.history.note(
                self.name, "buy", "fail", token, user=user, why=refusal[1] if refusal else f"{answer.status}"
            )
        return True

    def _ask(self, method: str, user: int, item: str, body: bytes | None = None) -> Answer | str:
        return self._send(method, user, f"/buy/{item}", body)

    def _send(self, method: str, user: int, path: str, body: bytes | None = None) -> Answer | str:
        """Returns the response, or why there is none."""
        try:
            return self.site.ask(method, path, body, form_headers(self.target, user))
        except OSError as error:
            return str(error)[:80]

    def end(self) -> None:
        self.site.close()


def buyers(target: Target, seed: int) -> list[Client]:
    return [Buyer(number, target, seed) for number in range(BUYERS if target.purchases else 0)]


def end_reservations() -> None:
    """Expires reservations, as a scheduled job does every minute."""
    now = timezone.now()
    try:
        for event, due in scheduled_jobs.due(now).items():
            with transaction.atomic():
                scheduled_jobs.apply_due(event, due, now=now)
    finally:
        connection.close()
