"""Plays a merchant's lists on a site whose operator errs and corrects it, or on one whose operator is right."""

import random
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from itertools import groupby
from unittest.mock import patch

from django.core import mail
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts import services
from alerts.models import Alert
from jobs.testing import run_job, run_pending
from pricing.freshness import lapses
from pricing.history import rebuilding
from pricing.history.observations import load_observations
from pricing.listings import whole_list
from pricing.models import AnyOffer, CatalogueFile, CataloguePiece, DailyPrice, HeldPrice, Merchant, Wine
from pricing.money.conversion import stated_price
from pricing.offers.selectors import load_offers
from tests.helpers import cast
from tests.helpers.catalogues.columns import open_questions
from tests.helpers.catalogues.importing import csv, shelf
from tests.helpers.catalogues.uploading import IN_EUROS_WITH_TAX, press, publish, reload, sign_in, upload
from tests.helpers.cellars import cast as cellars
from tests.helpers.clean import empty_database
from tests.helpers.pages.forms import find_form
from winecellar.cellars.valuation.values_now import list_values

WINES = range(1, 8)
FROM_THE_START = {"since": "start"}
FIRST_COLUMN = {"sheet0-column_3": "price", "sheet0-column_4": ""}
SECOND_COLUMN = {"sheet0-column_3": "", "sheet0-column_4": "price"}


@dataclass(frozen=True)
class Mistake:
    """Two answers, of which either may be the right one. `cells` are those of a row after its wine and stock."""

    answers: tuple[dict, dict]
    head: str = "Price"
    cells: str = "{price}"
    is_setting: bool = True


MISTAKES = {
    "currency": Mistake(({"currency": "EUR"}, {"currency": "GBP"})),
    "tax": Mistake(({"tax": "included"}, {"tax": "excluded"})),
    "case": Mistake(({"sheet0-unit": "case"}, {"sheet0-unit": "bottle"}), "Pack,Price", "{pack},{price}", False),
    "column": Mistake((FIRST_COLUMN, SECOND_COLUMN), "Price A,Price B", "{price},{other}", False),
    "decimal sign": Mistake(({"decimal_sign": ","}, {"decimal_sign": "."}), cells="{dotted}"),
}


@dataclass
class Story:
    """Each list has, by wine, the stock and two prices. The last list comes after the correction.

    `alerts` have the list after which they are created, the wine, the kind, and a percentage.
    """

    mistake: str
    lists: list[dict[int, tuple[int, int, int]]]
    right: int = 0
    route: str = "change answers"
    days_apart: int = 3
    alerts: list[tuple[int, int, str, int]] = field(default_factory=list)
    is_ended: bool = False  # the operator ends the merchant's offers before the correction
    loses_lists: bool = False  # only the last one is kept


def draw_story(mistake, seed):
    draw = random.Random(f"{mistake} {seed}")
    prices = {wine: [draw.randrange(40, 90) * 60, draw.randrange(40, 90) * 60] for wine in WINES}
    lists = []
    for _ in range(draw.randint(3, 4)):
        for pair in prices.values():
            pair[:] = [price + draw.choice((0, 0, -300, 300)) for price in pair]
        missing, sold_out = draw.sample(WINES, 2)
        lists.append({wine: (0 if wine == sold_out else 5, *prices[wine]) for wine in WINES if wine != missing})
    routes = ["change answers", "next list", "settings" if MISTAKES[mistake].is_setting else "link in report"]
    kinds = ("percent", "percent", "threshold", "threshold", "any", "low", "back")
    return Story(
        mistake,
        lists,
        right=draw.randrange(2),
        route=routes[seed % 3],
        days_apart=draw.choice((3, 30)),
        alerts=[(draw.randrange(len(lists) - 1), draw.choice(WINES), kind, draw.choice((5, 10))) for kind in kinds],
        is_ended=draw.random() < 0.25,
        loses_lists=draw.random() < 0.2,
    )


class Site:
    def __init__(self, story, *, errs):
        self.story, self.errs, self.mistake = story, errs, MISTAKES[story.mistake]
        self.right_answer, self.wrong_answer = self.mistake.answers[story.right], self.mistake.answers[1 - story.right]
        self.days_ago = story.days_apart * len(story.lists)
        self.emails_of_correction, self.all_emails = [], []

    def play(self):
        """Returns what the site shows after the correction, and after the next list."""
        real_now = timezone.now
        with patch("django.utils.timezone.now", lambda: real_now() - timedelta(days=self.days_ago)):
            self._open()
            *earlier, last = self.story.lists
            answers = IN_EUROS_WITH_TAX | (self.wrong_answer if self.errs else self.right_answer)
            for number, rows in enumerate(earlier):
                self._send(rows, answers if number == 0 else {})
                self._create_alerts(number)
                self._wait(self.story.days_apart)
            if self.story.is_ended:
                whole_list.end_all_offers(merchant=self.merchant, now=timezone.now())
            if self.story.loses_lists:
                CataloguePiece.objects.exclude(file=CatalogueFile.objects.latest("pk")).delete()
            self._settle()

            seen = []
            corrects_with_list = self.story.route == "next list"
            if not corrects_with_list:
                if self.errs:
                    self._correct()
                    self.emails_of_correction = self._settle()
                seen.append(self._look())
            self._send(last, self.right_answer | FROM_THE_START if self.errs and corrects_with_list else {})
            return [*seen, self._look()]

    def _open(self):
        empty_database()
        shelf(len(WINES))
        cast.described(*Wine.objects.all())
        self.merchant = Merchant.objects.create(pk="mch_1", name="Cave Essai", default_size_ml=750)
        self.wines = {cellars.bottle(wine).pk: wine.pk for wine in Wine.objects.order_by("pk")}

    def _operator(self):
        return sign_in(Client(), "view_cataloguefile")

    def _send(self, rows, answers):
        lines = []
        for wine, (stock, price, other) in rows.items():
            cells = {"price": price, "other": other, "pack": 6 if wine % 3 else 1, "dotted": f"{price / 1000:.3f}"}
            lines.append(f"Domaine Essai Cuvée {wine},2019,{stock},{self.mistake.cells.format(**cells)}")
        page = upload(self._operator(), csv(*lines, head=f"Wine,Vintage,Stock,{self.mistake.head}"))
        self._answer(page, answers)
        self.emails = self._settle()

    def _answer(self, page, answers):
        """Answers twice, since an answer can raise a question."""
        for _ in range(2 if answers else 0):
            page = press(page, "Show offers", **answers)
        publish(page)

    def _correct(self):
        operator, answers = self._operator(), self.right_answer | FROM_THE_START
        if self.story.route == "change answers":
            self._answer(press(operator.get("/shops/merchants/mch_1"), "Change answers"), answers)
        elif self.story.route == "link in report":
            self._answer(open_questions(operator, CatalogueFile.objects.latest("pk")), answers)
        else:
            page = operator.get(reverse("admin:pricing_cataloguesettings_change", args=["mch_1"]))
            assert find_form(page, "Save").send(operator, **answers).status_code == 302

    def _create_alerts(self, after_list):
        for owner, (number, wine, kind, percent) in enumerate(self.story.alerts):
            stock, price, _ = self.story.lists[number].get(wine, (0, 0, 0))
            if number != after_list or (kind in ("percent", "threshold") and not stock):
                continue
            wanted = services.AlertRequest(
                kind=Alert.Kind(kind),
                target=Decimal(price),
                percent=Decimal(percent),
                currency="EUR",
                includes_untaxed=kind == "percent",
            )
            user, watched = cast.person(f"{kind}{owner}"), Wine.objects.get(pk=f"wn_{wine}")
            services.create_alert(user=user, wine=watched, alert_request=wanted, now=timezone.now())
        self._settle()

    def _wait(self, days):
        self.days_ago -= days
        run_job("missing-wines")

    def _settle(self):
        """Lets the workers finish. Returns the owners and subjects of the emails that they have sent."""
        mail.outbox = []
        run_pending(delayed=True)
        emails = sorted((email.to[0].partition("@")[0], email.subject) for email in mail.outbox)
        self.all_emails += emails
        return emails

    def _look(self):
        page = reload(self._operator().get("/shops/merchants/mch_1"))
        offers = AnyOffer.objects.all()
        with rebuilding.compare_with_log(wines=None) as difference:
            assert not difference.any
        values = list_values(cellars.cellar(), now=timezone.now())
        heard = lapses.senders_with_offers().values_list("heard_at", flat=True)
        return {
            "on sale": {_describe(offer) for offer in offers if not offer.withdrawn_at},
            "ended": {(*_describe(offer), offer.state) for offer in offers if offer.withdrawn_at},
            "held": set(HeldPrice.objects.values_list("wine", "native_price", "native_currency")),
            "history": self._read_history(),
            "days": _read_days(),
            "changes": {(group.heading, *wine) for group in page.context["changes"] for wine in group.wines},
            "targets": set(Alert.objects.values_list("user__name", "target")),
            "met": set(Alert.objects.exclude(kind__in=("low", "any")).values_list("user__name", "state")),
            "values": {(self.wines[line.bottle_id], line.value) for line in values},
            "heard": {self._day(at) for at in heard},
        }

    def _read_history(self):
        """Returns each offer's price, or None, at the end of each day on which that has changed."""
        wine_ids = sorted(Wine.objects.values_list("pk", flat=True))
        steps = set()
        for wine_id, observed in load_observations(wine_ids, load_offers(wine_ids)).items():
            by_offer = sorted(observed, key=lambda each: (each.terms, each.at))
            for terms, prices in groupby(by_offer, key=lambda each: each.terms):
                closes, last = {self._day(each.at): each.price_usd and stated_price(each) for each in prices}, None
                for day, price in closes.items():
                    if price != last:
                        steps.add((wine_id, terms, day, price))
                    last = price
        return steps

    def _day(self, at: datetime):
        return round((timezone.now() - at) / timedelta(days=1)) + self.days_ago


def _read_days():
    """Returns the daily prices on the days on which they have changed."""
    days, last = set(), {}
    for wine_id, day, *prices in DailyPrice.objects.order_by("day").values_list("wine", "day", "low", "high", "close"):
        if prices != [last.get(wine_id)] * 3:
            days.add((wine_id, day, *prices))
        last[wine_id] = prices[-1]
    return days


def _describe(offer):
    return offer.wine_id, offer.terms, stated_price(offer), offer.case_price, offer.tax


def find_differences(story):
    """Returns what differs between the two sites, by its name: what only the corrected one has, and what it lacks."""
    corrected, right = Site(story, errs=True), Site(story, errs=False)
    differences = {}
    for ours, theirs in zip(corrected.play(), right.play(), strict=True):
        if story.loses_lists:
            _leave_out_lost(ours, theirs)
        for name in ours:
            if ours[name] != theirs[name]:
                differences.setdefault(name, (ours[name] - theirs[name], theirs[name] - ours[name]))

    # A correction tells only of targets. With the next list, a target may be told again, and true news late.
    late = {email for email in right.all_emails if corrected.all_emails.count(email) == 1}
    untargeted = {email for email in corrected.emails if not _has_target(email)} - late
    news = {email for email in corrected.emails_of_correction if not _has_target(email) or "since" in email[1]}
    news |= {email for email in untargeted if email[0] not in dict(right.emails)}
    met = {name.lower() for name, state in theirs["met"] if state == "fired"} | dict(right.emails).keys()
    news |= {email for email in corrected.emails if _has_target(email) and email[0] not in met}
    if news and not story.loses_lists:
        differences["emails"] = (news, set())
    return differences


def _has_target(email):
    return email[0].startswith(("percent", "threshold"))


def _leave_out_lost(ours, theirs):
    """Keeps what has to be equal without the earlier lists. What else remains has to be true."""
    for name in ("ended", "changes"):
        theirs[name] &= ours[name]
    ours["values"] = {(wine, value) for wine, value in ours["values"] if value}
    theirs["values"] &= ours["values"]

    def is_true(wine, terms, day, price):
        steps = sorted((each[2], each[3]) for each in theirs["history"] if each[:2] == (wine, terms) and each[2] >= day)
        return price is None or (steps and steps[0][1] == price)

    ours["history"], theirs["history"] = {step for step in ours["history"] if not is_true(*step)}, set()
    for name in ("days", "targets", "met"):
        ours[name] = theirs[name] = set()


def compare_sites(story):
    differences = find_differences(story)
    lines = [
        f"{name}: {sorted(ours, key=str)} instead of {sorted(theirs, key=str)}"
        for name, (ours, theirs) in differences.items()
    ]
    assert not differences, "\n".join([*lines, repr(story)])
