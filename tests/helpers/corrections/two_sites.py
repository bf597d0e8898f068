"""Lets the same things happen on two sites. On one, an operator also makes a mistake about wines, and undoes it.

Talbot and Gloria are different wines. The mistakes take Talbot 2016, or its listing at the shop “a”, for Gloria 2016.
"""

import io
import random
import re
from collections import defaultdict
from datetime import timedelta
from decimal import Decimal

from django.core import mail
from django.core.management import call_command
from django.utils import timezone

from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest, create_alert
from jobs.models import DeadLetter
from jobs.testing import run_job
from pricing.corrections import families, services
from pricing.freshness.lapses import senders_with_offers
from pricing.listings.whole_list import end_all_offers
from pricing.models import AnyOffer, Arrival, Availability, CatalogueFile, Listing, PriceHistory, Wine
from tests.helpers import cast
from tests.helpers.alerts.simulation import take_emails
from tests.helpers.cellars.cast import cellar
from tests.helpers.families.shops import shop
from tests.helpers.rights import acting_as
from winecellar.cellars.bottles import services as bottles
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.models import Bottle, RowFacts
from winecellar.cellars.note_fields import NoteDetails
from winecellar.cellars.notes.services import add_note
from winecellar.cellars.valuation.values_now import list_values
from winecellar.deployment.database_roles import Role

TALBOT, GLORIA = "Château Talbot 2016", "Château Gloria 2016"
OLD_TALBOT, NEW_TALBOT = "Château Talbot 2015", "Château Talbot 2018"
USUAL_PRICES = {TALBOT: 45, OLD_TALBOT: 50, NEW_TALBOT: 40, GLORIA: 70}
SOLD_OUT = "sold out"
MISTAKES = ("merge", "move", "join")
NEWS_OF_A_CHANGE = re.compile(r"down \d|lowest|new low|back in stock", re.IGNORECASE)


class WineSite:
    """Each public method is a step. Without a `mistake`, `err` and `undo` do nothing."""

    def __init__(self, clock, folder, mistake=None):
        self.clock, self.folder, self.mistake = clock, folder, mistake
        self.wine_ids, self.correction = {}, None
        self.emails_of_undo, self.emails = [], []
        self.erred_at = self.undone_at = None
        mail.outbox = []

    def take(self, steps):
        for name, *arguments in steps:
            self.clock.now += timedelta(minutes=1)
            getattr(self, name)(*arguments)
        return self

    def send(self, name, rows):
        """Imports a shop's whole list. A row has a price, or is SOLD_OUT."""
        lines = ["id,title,price,currency,availability"]
        for title, price in rows.items():
            cells = (USUAL_PRICES[title], "out of stock") if price == SOLD_OUT else (price, "in stock")
            lines.append(f"{title[8]}{title[-4:]},{title} 75cl,{cells[0]}.00,USD,{cells[1]}")
        path = self.folder / "list.csv"
        path.write_text("\n".join([*lines, ""]))
        call_command("import_catalogue", shop(name).pk, str(path), stdout=io.StringIO(), stderr=io.StringIO())
        Wine.objects.filter(created_at__gt=self.clock.now).update(
            created_at=timezone.now()
        )  # Postgres has its own clock
        for title, wine_id in Listing.objects.values_list("title", "wine"):
            self.wine_ids.setdefault(title.removesuffix(" 75cl"), wine_id)
        self._work()

    def end_offers(self, name):
        with acting_as(Role.WEB):
            end_all_offers(merchant=shop(name), now=timezone.now())
        self._work()

    def watch(self, title, kind, target=None, any_vintage=False):
        """Creates an alert with an owner of its own. The kind “search” looks for the wine's name."""
        search = SavedSearch(title.split()[1]) if kind == "search" else None
        request = AlertRequest(
            kind=Alert.Kind("threshold" if search else kind),
            target=target and Decimal(target),
            any_vintage=any_vintage,
            search=search,
        )
        owner, wine = cast.person(f"user{Alert.objects.count()}"), None if search else self._wine(title)
        with acting_as(Role.WEB):
            create_alert(user=owner, wine=wine, alert_request=request, now=timezone.now())
        self._work()

    def buy(self, title, how, owner="alice", vintage=None):
        """Adds bottles: “typed” by name, from the wine's “page”, or under a name of their own and “linked” to it."""
        name, year = title.rsplit(" ", 1)
        details = {"name": f"Gift {len(name)}{name[8]}" if how == "linked" else name, "vintage": vintage or int(year)}
        wine, own = None if how == "typed" else self._wine(title), cellar(owner)
        with acting_as(Role.WEB):
            bottles.add_bottles(
                cellar=own, quantity=12, details=details, wine=wine, any_vintage=how == "page", now=timezone.now()
            )

    def shelve(self):
        """Moves one bottle of each row elsewhere, which makes a new row."""
        for row in list(Bottle.objects.filter(quantity__gt=1).select_related("cellar").order_by("pk")):
            with acting_as(Role.WEB):
                bottles.move_bottles(
                    cellar=row.cellar, bottle_id=row.pk, quantity=1, location="Kitchen", bin="", now=timezone.now()
                )

    def taste(self, title):
        name, year = title.rsplit(" ", 1)
        own = cellar()
        with acting_as(Role.WEB):
            add_note(cellar=own, details=NoteDetails(name, vintage=int(year), rating=90), now=timezone.now())
            describe_cellars([own.pk])

    def wait(self, days):
        self.clock.now += timedelta(days=days)
        run_job("alert-snoozes")
        run_job("match-bottles")
        self._work()

    def err(self):
        talbot, gloria, now = self.wine_ids[TALBOT], self.wine_ids[GLORIA], timezone.now()
        listing = Listing.objects.get(merchant=shop("a"), wine=talbot)
        self.erred_at = now
        with acting_as(Role.WEB):
            if self.mistake == "merge":
                self.correction = services.merge(wine_id=talbot, into_id=gloria, now=now)
            elif self.mistake == "move":
                self.correction = services.move_listings(
                    listing_ids=[listing.pk], wine_id=talbot, to_id=gloria, now=now
                )
            elif self.mistake == "join":
                self.correction = families.join(wine_id=talbot, other_id=gloria, now=now)
        self._work()

    def undo(self):
        heard_before, self.undone_at = self._read_heard_at(), timezone.now()
        if self.correction:
            with acting_as(Role.WEB):
                services.undo(correction_id=self.correction.pk, now=timezone.now())
        self._work()
        self.emails_of_undo = self.emails
        assert all(heard_before.get(name, at) == at for name, at in self._read_heard_at().items())

    def read(self):
        """Returns what must be equal on both sites. `emails` are those of the last step."""
        describe_cellars(set(Bottle.objects.values_list("cellar", flat=True)))
        wines = {wine.pk: wine.full_name for wine in Wine.objects.filter(merged_into=None)}
        members = defaultdict(list)
        for wine in Wine.objects.filter(merged_into=None):
            members[wine.family_id].append(wine.full_name)

        def rows(query, *columns):
            return [tuple(wines.get(value, value) for value in row) for row in query.values_list(*columns)]

        def by_offer(query, *columns):
            found = defaultdict(list)
            for wine, merchant, *values in rows(query, "wine", "merchant_id", *columns):
                found[wine, merchant].append(tuple(values))
            return dict(found)

        alerts, held = Alert.objects.order_by("pk"), Bottle.objects.select_related("cellar").order_by("pk")
        reports = defaultdict(list)
        for file in CatalogueFile.objects.order_by("pk"):
            when = "meanwhile" if self.erred_at < file.as_of < self.undone_at else "before or after"
            reports[file.merchant_id, when].append(_read_report(file))
        return {
            "families": sorted(map(sorted, members.values())),
            "listings": sorted(rows(Listing.objects, "merchant", "source_id", "wine", "state", "reason")),
            "offers": by_offer(AnyOffer.objects, "price_usd", "state", "reason"),
            "prices": by_offer(PriceHistory.objects.order_by("observed_at"), "price_usd"),
            "stock": by_offer(Availability.objects.order_by("observed_at"), "price_usd", "is_lapse"),
            "arrivals": sorted(rows(Arrival.objects, "wine", "merchant")),
            "reports": dict(reports),
            "alerts": rows(alerts, "wine", "kind", "target"),
            # Whether a new low is “met” depends on the emails in between.
            "states": rows(alerts.exclude(kind="low"), "wine", "kind", "target", "state"),
            "bottles": rows(held, "name", "vintage", "wine", "linked_by", "relative", "guess"),
            "values": [list_values(row.cellar, now=timezone.now(), ids=[row.pk])[0].unit_value for row in held],
            "notes": rows(RowFacts.objects.filter(kind="note").order_by("entry"), "wine"),
            "emails": sorted((owner, *re.findall(r"\$[\d.]+", subject)[:1]) for owner, subject in self.emails),
        }

    def _wine(self, title):
        return Wine.objects.get(pk=self.wine_ids[title])

    def _read_heard_at(self):
        return dict(senders_with_offers().values_list("pk", "heard_at"))

    def _work(self):
        self.emails = [(email.to[0], " ".join(email.subject.split())) for email in take_emails()]
        assert not DeadLetter.objects.exists()


def _read_report(file):
    changes = (file.changes or {}).items()
    return {kind: sorted((row["name"], row["price"], row["was"]) for row in of["wines"]) for kind, of in changes}


def draw_steps(seed):
    """Returns the steps until some days after the undo, and then lists in which every price falls to a new low.

    The shop “c” sells both wines. The shop “d”, and Talbot 2018, come at any time.
    """
    chance = random.Random(seed)
    lists = {"a": {TALBOT: 45, OLD_TALBOT: 50}, "b": {GLORIA: 70}}
    if chance.random() < 0.5:
        lists["c"] = {TALBOT: 47, GLORIA: 68}
    ranges = {name: list(rows) for name, rows in lists.items()} | {"d": [TALBOT]}
    ranges["a"].append(NEW_TALBOT)
    steps = [("send", name, dict(rows)) for name, rows in lists.items()]

    def draw_list():
        name = chance.choice(sorted(ranges))
        rows = {}
        for title in ranges[name]:
            price = USUAL_PRICES[title] + chance.randint(-6, 6)
            rows[title] = chance.choice([price, price, lists.get(name, {}).get(title, price), SOLD_OUT])
        if len(rows) > 1 and chance.random() < 0.25:
            del rows[chance.choice(sorted(rows))]
        lists[name] = rows
        return "send", name, rows

    def draw_alert(titles):
        title, kind = chance.choice(titles), chance.choice(["threshold", "threshold", "search", "low", "back", "any"])
        target = USUAL_PRICES[title] + chance.randint(-4, 4) if kind in ("threshold", "search") else None
        return "watch", title, kind, target, kind != "search" and chance.random() < 0.3

    def draw_bottles(titles):
        how, title = chance.choice(["typed", "page", "linked"]), chance.choice([TALBOT, GLORIA])
        return "buy", title, how if title in titles else "typed", "alice", chance.choice([2016, 2016, 2015, 2018])

    def draw_events(count, titles):
        """`titles` are the wines that have a page of their own on both sites."""
        for _ in range(count):
            others = [("shelve",), ("taste", chance.choice([TALBOT, GLORIA])), ("wait", chance.randint(1, 9))]
            step = chance.choice(["list"] * 5 + ["alert", "bottles", "bottles", "other", "other", "other", "end"])
            if step == "list":
                yield draw_list()
            elif step == "alert":
                yield draw_alert(titles)
            elif step == "bottles":
                yield draw_bottles(titles)
            else:
                yield chance.choice(others) if step == "other" else ("end_offers", chance.choice(sorted(lists)))

    both = [TALBOT, TALBOT, GLORIA]
    steps += [draw(both) for draw in (draw_alert, draw_bottles) for _ in range(3)]
    steps += [("taste", TALBOT), *draw_events(2, both), ("err",), *draw_events(6, [GLORIA]), ("undo",), ("wait", 8)]
    return steps, [("send", "a", {TALBOT: 30, OLD_TALBOT: 50}), ("send", "b", {GLORIA: 50})]
