"""Gives the page benchmark a collector with a very large cellar, and lists the pages of their wines.

Each bottle has a row of its own. Half of the names are in the catalogue. A third of the notes are on bottles, and the
others have none. The product matches the bottles and works out their facts.
"""

from __future__ import annotations

import random
from collections.abc import Callable
from typing import Any

EMAIL = "collector@winecellar.example"
# A name has three bottles, and another one, or the same, a note or two.
MAKE = """
INSERT INTO accounts_user (email, name, password, is_active, is_staff, is_superuser)
VALUES ('{email}', '', '!', true, false, false);
INSERT INTO cellars_cellar (owner_id, currency, scales_by_size)
SELECT id, 'USD', true FROM accounts_user WHERE email = '{email}';
CREATE TEMPORARY TABLE names AS
SELECT n, CASE WHEN n % 2 = 0 THEN name ELSE name || ' ' || initcap(translate(n::text, '0123456789', 'ralitoneus')) END
       AS name, producer, colour, country, region, CASE WHEN n % 2 = 0 THEN vintage END AS vintage
FROM generate_series(1, {bottles} / 3 + {notes} / 3 + 1) n JOIN pricing_wine ON id = 'wn_' || 1 + n % {wines};
INSERT INTO cellars_bottle (cellar_id, name, producer, vintage, non_vintage, size_ml, colour, country, region, quantity,
    linked_by, paid_currency, own_currency, store, location, bin, note, keys, source_wine)
SELECT (SELECT id FROM cellars_cellar), name, producer, coalesce(vintage, 2010) - k % 3, false, 750, colour, country,
       region, 1, '', '', '', '', 'Rack ' || k % 40, '', '', ARRAY['wc:' || k], ''
FROM generate_series(0, {bottles} - 1) k JOIN names ON n = 1 + k / 3;
INSERT INTO cellars_consumption (cellar_id, bottle_id, quantity, how, "on", rating, note)
SELECT cellar_id, id, 1, 'drunk', current_date - id::int % 3000, 80 + id % 20,
       repeat('Cherries, cedar and a long finish. ', 6)
FROM cellars_bottle ORDER BY hashint8(id) LIMIT {notes} / 3;
INSERT INTO cellars_consumption (cellar_id, name, producer, vintage, colour, quantity, how, "on", rating, note)
SELECT (SELECT id FROM cellars_cellar), name, producer, 2000 + k % 20, colour, 1, 'drunk', current_date - k % 3000,
       80 + k % 20, repeat('Plums, violets and firm tannins. ', 6)
FROM generate_series(1, {notes} - {notes} / 3) k JOIN names ON n = 1 + k * 7919 % (SELECT count(*) FROM names);
"""


def match_bottles() -> None:
    from django.db import transaction

    from winecellar.cellars.matching.facts import describe_bottles, describe_notes
    from winecellar.cellars.matching.links import CHUNK, match_changed_bottles
    from winecellar.cellars.models import Bottle, Consumption

    ids = list(Bottle.objects.values_list("pk", flat=True))
    for start in range(0, len(ids), CHUNK):
        with transaction.atomic():
            match_changed_bottles(ids[start : start + CHUNK])
    describe_bottles(ids)
    describe_notes(list(Consumption.objects.filter(bottle=None).values_list("pk", flat=True)))


def list_pages(chance: random.Random) -> dict[str, Callable[[Any], str]]:
    """Returns a function for each kind of page, which picks an address."""
    from django.utils import timezone

    from winecellar.accounts.models import User
    from winecellar.cellars.json_link.services import create_link
    from winecellar.cellars.models import Bottle, Consumption

    owner = User.objects.get(email=EMAIL)
    key = create_link(cellar=owner.cellar, user=owner, now=timezone.now())
    bottles = list(Bottle.objects.order_by("pk").values_list("pk", "name", "wine_id", named=True))
    listed = [bottle for bottle in bottles if bottle.wine_id]
    notes = list(Consumption.objects.filter(bottle=None).order_by("pk").values_list("pk", flat=True))

    def word() -> str:
        return chance.choice(bottles).name.split()[2]

    return {
        "a collector's first page": lambda _: "/",
        "a collector's cellar": lambda _: "/cellar",
        "a collector's cellar, by rating": lambda _: "/cellar?sort=rating",
        "a collector's wine, by a bottle": lambda _: f"/cellar/wines/bottle/{chance.choice(bottles).pk}",
        "a collector's wine, by a note": lambda _: f"/cellar/wines/note/{chance.choice(notes)}",
        "a collector's search, a rare word": lambda _: f"/wines?q={word()}",
        "a collector's search, a common word": lambda _: "/wines?q=clos",
        "a collector's suggestions": lambda _: f"/wines/suggestions?q={word()[:3]}",
        "a collector's photo": lambda person: _add_photo(person, chance.sample(bottles, 5)),
        "a collector's listed wine": lambda _: f"/wines/{chance.choice(listed).wine_id}",
        "a collector's JSON link": lambda _: f"/cellar/json/{key}?after={chance.choice(bottles).pk}",
        "a collector's diary": lambda _: "/cellar/diary",
        "a collector's diary, a search": lambda _: f"/cellar/diary?q={word()}",
    }


def _add_photo(person: Any, bottles: list[Any]) -> str:
    """Returns the page of a photo in which a worker has found these bottles' wines."""
    from django.utils import timezone

    from winecellar.cellars.models import LabelPhoto

    matches = [bottle.wine_id or bottle.pk for bottle in bottles]
    photo = LabelPhoto.objects.create(
        user=person, state="read", small=b"", large=b"", matches=matches, created_at=timezone.now()
    )
    return f"/cellar/photos/{photo.pk}"
