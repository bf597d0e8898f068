"""An owner does random things on the site and in files. After each step, the cellar is what they meant."""

import csv
import io
import random
from collections import Counter
from itertools import count

import pytest
from django.utils import timezone

from tests.helpers import soak
from tests.helpers.cast import person
from tests.helpers.cellars.cast import cellar
from tests.helpers.cellars.household.cast import DETAILS, browser, download, member, post, upload
from winecellar.cellars.household.copies import bring_own_cellar
from winecellar.cellars.models import Bottle, Consumption, Departure, Import

PLACES = ("Kitchen", "Garage")
LISTED = ("Musar", "Rayas")  # the wines of the owner's own spreadsheet, which has no places
DAY = "2024-03-01"


class Owner:
    """`stock` counts bottles by wine and place. `diary` has the count and kind of each note; None without bottles."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.client, self.cellar = browser("bob"), cellar("bob")
        self.numbers = count(1)
        self.stock = Counter()
        self.diary = {}

    def check(self, steps):
        stock = Counter()
        for row in self.cellar.bottles.all():
            stock[row.name, row.location] += row.quantity
        assert +stock == +self.stock, steps
        diary = [(each.note, each.bottle_id and (each.quantity, each.how)) for each in self.cellar.entries.all()]
        assert Counter(diary) == Counter(self.diary.items()), steps

    def new_note(self):
        return f"Note {next(self.numbers)}"

    def pick_row(self):
        rows = self.cellar.bottles.filter(quantity__gt=1).exclude(name__in=LISTED).order_by("pk")
        return self.random.choice(list(rows) or [self.add()])

    def send(self, path, **fields):
        assert self.client.post(path, fields).status_code == 302

    def import_file(self, content):
        """Confirms with the default ticks, if the preview has a button."""
        preview = upload(self.client, content)
        if f"{preview}/apply" in self.client.get(preview).text:
            differences = Import.objects.get(state="preview").report["differences"]
            self.send(f"{preview}/apply", difference=[each["id"] for each in differences if not each["doubt"]])
        return preview

    def import_edited_export(self, edit):
        rows = list(csv.DictReader(io.StringIO(download(self.client, "/cellar/export").removeprefix("\ufeff"))))
        edit(rows)
        writer = csv.DictWriter(file := io.StringIO(), rows[0])
        writer.writeheader()
        writer.writerows(rows)
        self.import_file(file.getvalue())

    def import_list(self, **changes):
        for name, change in changes.items():
            self.stock[name, ""] += change
        return self.import_file("Wine,Bottles\n" + "".join(f"{name},{self.stock[name, '']}\n" for name in LISTED))

    def add(self):
        name, place = f"Pommard {'I' * next(self.numbers)}", self.random.choice(PLACES)
        self.send("/cellar/add/other", **DETAILS | {"name": name, "quantity": 6, "location": place})
        self.stock[name, place] += 6
        return self.cellar.bottles.get(name=name)

    def move(self, row=None, quantity=None):
        row = row or self.pick_row()
        quantity = quantity or self.random.randint(1, row.quantity)
        (place,) = set(PLACES) - {row.location}
        self.send(f"/cellar/bottles/{row.pk}/move", quantity=quantity, location=place)
        self.stock[row.name, row.location] -= quantity
        self.stock[row.name, place] += quantity

    def drink(self, row=None, quantity=2):
        row, note = row or self.pick_row(), self.new_note()
        self.send(f"/cellar/bottles/{row.pk}/open", quantity=quantity, on=DAY, note=note)
        self.stock[row.name, row.location] -= quantity
        self.diary[note] = (quantity, "drunk")
        return Consumption.objects.get(note=note)

    def correct_entry(self):
        entry = self.drink()
        self.send(f"/cellar/diary/{entry.pk}", quantity=1, how="given", on=DAY, note=entry.note)
        self.stock[entry.bottle.name, entry.bottle.location] += 1
        self.diary[entry.note] = (1, "given")

    def put_back(self):
        entry = self.drink()
        self.send(f"/cellar/consumed/{entry.pk}/undo")
        self.stock[entry.bottle.name, entry.bottle.location] += entry.quantity
        self.diary[entry.note] = None

    def edit_bottles_in_export(self):
        row = self.pick_row()
        self.move(row, row.quantity)
        quantity = self.random.randint(1, 9)
        (moved_to,) = set(PLACES) - {row.location}
        self.import_edited_export(lambda rows: find_row(rows, row).update(Quantity=quantity, Location=row.location))
        self.stock[row.name, moved_to] -= row.quantity
        self.stock[row.name, row.location] += quantity

    def edit_diary_in_export(self):
        entry = self.drink(quantity=1)
        row, corrected, added = entry.bottle, self.new_note(), self.new_note()

        def edit(rows):
            (line,) = [each for each in rows if each["Note"] == entry.note]
            line["Note"] = corrected
            rows.append(line | {"Note": added, "Consumed on": "2024-04-01"})
            find_row(rows, row)["Quantity"] = row.quantity - 1
            self.random.shuffle(rows)

        self.import_edited_export(edit)
        self.stock[row.name, row.location] -= 1
        self.diary[corrected] = self.diary.pop(entry.note)
        self.diary[added] = (1, "drunk")

    def import_old_export(self):
        row = self.pick_row()
        export = download(self.client, "/cellar/export")
        self.random.choice([self.drink, self.move])(row)
        self.import_file(export)

    def restock_in_list(self):
        name = self.random.choice(LISTED)
        self.import_list(**{name: 3})
        for row in self.cellar.bottles.filter(name=name, quantity__gt=0):
            self.drink(row, row.quantity)
        self.import_list()
        self.import_list(**{name: 3})

    def undo_imports(self):
        before = self.stock.copy()
        first, second = self.import_list(Musar=6, Rayas=2), self.import_list(Musar=-2)
        is_refused = "undo that one first" in post(self.client, f"{first}/undo")
        if is_refused:
            self.check("an undo that is refused")
        self.send(f"{second}/undo")
        if is_refused:
            self.send(f"{first}/undo")
        self.stock = before

    def join_and_leave(self):
        own = self.add()
        self.drink(own, 1)
        host = f"host{next(self.numbers)}"
        member("bob", of=host)
        bring_own_cellar(user_id=person("bob").pk, now=timezone.now())
        shared = Bottle.objects.get(cellar=cellar(host), name=own.name)
        browser(host).post(f"/cellar/bottles/{shared.pk}/open", {"quantity": 3, "on": DAY})
        self.stock[own.name, own.location] -= 3
        self.move(shared, 1)
        self.send("/cellar/household/leave")
        self.import_file(download(self.client, f"/cellar/household/former/{Departure.objects.latest('pk').pk}/export"))


def find_row(rows, bottle):
    return next(row for row in rows if row["Winecellar keys"] == bottle.keys[0] and not row["Consumed"])


STEPS = (
    *("add", "move", "drink", "correct_entry", "put_back", "edit_bottles_in_export", "edit_diary_in_export"),
    *("import_old_export", "restock_in_list", "undo_imports", "join_and_leave"),
)


@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.usefixtures("alice")
@pytest.mark.cases(1)
@pytest.mark.parametrize("seed", range(soak.SEED, soak.SEED + soak.number(2, 12)))
def test_the_cellar_is_what_its_owner_meant_after_each_step(seed):
    owner = Owner(seed)
    steps = owner.random.sample(STEPS, len(STEPS))
    for number, step in enumerate(steps, 1):
        getattr(owner, step)()
        owner.check(steps[:number])
