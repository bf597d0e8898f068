"""Links stored bottles to their wines whenever those appear, or notes the wine to ask their owner about.

A bottle is matched when it is added or edited, and stores the keys of the wines that it may be. The subscription
`bottle-matching` finds it by those keys. A wine that appears while a bottle is being saved would miss it, so the bottle
stays due until a worker has seen it too: the job `match-bottles`, or the task after a large import, whose rows are
left to that task. None of this counts as a change by the owner.
Notes without a bottle take the same way, but keep their wine and keys in their facts.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from django.db import transaction
from django.db.models import Count, Q, QuerySet

from jobs.lib.database import execute, fetch_tuples
from jobs.lib.database.schemas import take_lock
from jobs.messages import Message, dumps
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from jobs.tasks.api import Task, task
from pricing.listings.identifying.known_wines import load_keys
from pricing.names import keys
from winecellar.cellars.matching.facts import DUE, describe_bottles, describe_notes
from winecellar.cellars.matching.link_rules import LinkChooser, read_link
from winecellar.cellars.models import Bottle, Consumption, RowFacts

RULES = 1  # raise it when the same bottle gets another link, so that the job matches all stored ones again
VERSION = keys.VERSION + RULES
CHUNK = 500  # rows that one transaction matches
ENTRIES_PER_CHUNK = 5_000  # of the diary, which are described together with their bottles
DUE_AT_ONCE = 5_000  # bottles, and notes, that one transaction leaves to the job
# Not `fetch_by_index`: it turns off bitmap scans, without which the index of keys cannot be used.
USE_KEY_INDEX = "SET LOCAL enable_seqscan = off; SET LOCAL jit = off"
# The rows that are some wines, may be them, or are other vintages of them.
FIND_AFFECTED = """
SELECT bottle.id FROM unnest(%(keys)s::bigint[]) AS given (key)
JOIN cellars_bottle bottle ON bottle.match_keys @> ARRAY[given.key]
UNION SELECT id FROM cellars_bottle WHERE wine_id = ANY (%(wine_ids)s)
UNION SELECT id FROM cellars_bottle WHERE relative_id = ANY (%(wine_ids)s)
UNION SELECT id FROM cellars_bottle
      WHERE family_id = ANY (ARRAY(SELECT family_id FROM pricing_wine WHERE id = ANY (%(wine_ids)s)))
"""
FIND_AFFECTED_NOTES = """
SELECT entry_id FROM unnest(%(keys)s::bigint[]) AS given (key)
JOIN cellars_rowfacts ON kind = 'note' AND match_keys @> ARRAY[given.key]
UNION SELECT entry_id FROM cellars_rowfacts WHERE kind = 'note' AND wine_id = ANY (%(wine_ids)s)
"""
MAKE_DUE = """
UPDATE cellars_bottle SET matched_version = 0 WHERE id IN (
    SELECT id FROM cellars_bottle WHERE id = ANY (%s::bigint[]) AND matched_version <> 0 ORDER BY id FOR NO KEY UPDATE
)
"""
# The IDs are repeated, since Postgres expects 100 rows of any JSON and might read the whole table for them.
SAVE_LINKS = """
UPDATE cellars_bottle SET wine_id = given.wine_id, linked_by = given.linked_by, guess_id = given.guess_id,
                          family_id = given.family_id, match_keys = given.match_keys,
                          relative_id = given.relative_id, doubts_relative = given.doubts_relative
FROM jsonb_populate_recordset(NULL::cellars_bottle, %s::jsonb) given
WHERE cellars_bottle.id = given.id AND cellars_bottle.id = ANY (%s::bigint[])
"""


def follow_wines(messages: Sequence[Message]) -> None:
    """Matches and describes the bottles and notes of the wines that are the messages' keys (bottle-matching).

    Leaves those that do not fit into one chunk to the job.
    """
    _take_turn()
    wine_ids = list({message.key for message in messages})
    wines = {"wine_ids": wine_ids, "keys": list(load_keys(wine_ids))}
    execute(USE_KEY_INDEX)
    bottle_ids = sorted(pk for (pk,) in fetch_tuples(FIND_AFFECTED, wines))
    note_ids = sorted(pk for (pk,) in fetch_tuples(FIND_AFFECTED_NOTES, wines))

    chunk = _take_chunk(bottle_ids)
    _match(chunk)
    describe_bottles(chunk)
    _leave_to_job(make_bottles_due, bottle_ids[len(chunk) :])

    describe_notes(note_ids[:CHUNK], matched_version=VERSION)
    _leave_to_job(make_notes_due, note_ids[CHUNK:])


@task
def make_bottles_due(bottle_ids: list[int]) -> None:
    with transaction.atomic():
        _take_turn()
        _make_due(bottle_ids)


@task
def make_notes_due(note_ids: list[int]) -> None:
    with transaction.atomic():
        _take_turn()
        RowFacts.objects.filter(entry__in=note_ids).update(matched_version=DUE)


def match_due_bottles(run: Run) -> None:
    """Matches new and edited rows, and all after an upgrade of the matcher. The scheduled job `match-bottles`."""
    chunks = Chunks(run)
    chunks.repeat(lambda: _match_due_chunk(Bottle.objects.order_by()), of="rows matched")
    chunks.repeat(_match_due_notes, of="notes matched")


def match_due_in_cellar(cellar_id: int) -> None:
    """Matches and describes a cellar's new and edited rows, the newest first, so that the job need not."""
    newest_first = Bottle.objects.filter(cellar=cellar_id).order_by("-pk")
    while True:
        with transaction.atomic():
            if not _match_due_chunk(newest_first):
                return


def match_imported_bottles(bottle_ids: Collection[int]) -> None:
    """Matches an import's rows at once if they fit into a chunk, and makes them due. Call it in its transaction."""
    if len(bottle_ids) <= CHUNK:
        match_changed_bottles(bottle_ids)
    else:
        _make_due(bottle_ids)


def match_changed_bottles(bottle_ids: Collection[int]) -> None:
    """Matches the first chunk of these bottles at once, and makes them all due for the matching job.

    Call it in the transaction that adds these rows, or changes what they say about their wine.
    """
    _make_due(bottle_ids)
    _match(sorted(bottle_ids)[:CHUNK])


def _take_turn() -> None:
    """Lets the subscription wait for the job's chunk, whose keys it cannot see yet, and the other way round."""
    take_lock("bottle matching")


def _take_chunk(bottle_ids: list[int]) -> list[int]:
    """Returns the first bottles that fit into a chunk with their entries. None may fit."""
    first_ids = bottle_ids[:CHUNK]
    entries = Consumption.objects.filter(bottle__in=first_ids)
    entry_counts = dict(entries.values_list("bottle").annotate(Count("pk")))

    total = 0
    for index, bottle_id in enumerate(first_ids):
        total += entry_counts.get(bottle_id, 0)
        if total > ENTRIES_PER_CHUNK:
            return first_ids[:index]
    return first_ids


def _leave_to_job(make_due: Task[[list[int]], None], ids: list[int]) -> None:
    """Makes the first rows due at once, and enqueues tasks for the others."""
    if ids:
        make_due.call(ids[:DUE_AT_ONCE])
    for start in range(DUE_AT_ONCE, len(ids), DUE_AT_ONCE):
        make_due.enqueue(ids[start : start + DUE_AT_ONCE])


def _match_due_chunk(bottles: QuerySet[Bottle]) -> int:
    _take_turn()
    unlocked = bottles.filter(_is_due()).select_for_update(no_key=True, skip_locked=True)
    due_ids = list(unlocked.values_list("pk", flat=True)[:CHUNK])
    bottle_ids = _take_chunk(due_ids) or due_ids[:1]
    _match(bottle_ids)
    describe_bottles(bottle_ids)
    Bottle.objects.filter(pk__in=bottle_ids).update(matched_version=VERSION)
    return len(bottle_ids)


def _match_due_notes() -> int:
    _take_turn()
    due = RowFacts.objects.filter(_is_due(), kind=RowFacts.Kind.NOTE)
    note_ids = list(due.values_list("entry", flat=True)[:CHUNK])
    describe_notes(note_ids, matched_version=VERSION)
    return len(note_ids)


def _is_due() -> Q:
    return Q(matched_version__lt=VERSION) | Q(matched_version__gt=VERSION)


def _make_due(bottle_ids: Collection[int]) -> None:
    if bottle_ids:
        execute(MAKE_DUE, [list(bottle_ids)])


def _match(bottle_ids: Collection[int]) -> None:
    if not bottle_ids:
        return
    bottles = list(Bottle.objects.filter(pk__in=bottle_ids).select_for_update(no_key=True).order_by("pk"))
    chooser = LinkChooser(bottles, to_verify=[bottle for bottle in bottles if bottle.matched_version != VERSION])
    links = {bottle: chooser.choose(bottle) for bottle in bottles}
    changed = [{"id": bottle.pk, **link._asdict()} for bottle, link in links.items() if link != read_link(bottle)]
    if changed:
        execute(SAVE_LINKS, [dumps(changed), [row["id"] for row in changed]])
