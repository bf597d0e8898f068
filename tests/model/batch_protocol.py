"""Models the queue's batches: a worker locks a partition, takes its oldest messages, and settles them in one commit.

Each step is one transaction, one fault or one passage of time, and any other actor may act between two steps. Time has
no length, except for one assumption that jobs/queue makes too: a worker reports a failure before others consider it
dead.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from tests.model.publishing import Publishing
from tests.model.statespace import State, Step
from tests.model.variants import PlantedBug
from tests.model.world import Mark, Row, World, names, put

# A worker's phases: idle, in an open transaction, rolled back, and about to write one failure.
IDLE, WORKS, FAILED, SETTLES = range(4)
NOTHING = (0, 0)


class Worker(NamedTuple):
    """A worker's memory. `limit`: the size of the next batch after a failed one."""

    marks: tuple[Mark, ...]
    phase: int = IDLE
    sub: int = 0
    taken: tuple[Row, ...] = ()
    limit: int = 0
    permanent: bool = False
    half: bool = False  # the first of two transactions is committed; the real code needs only one
    fresh: tuple[int, ...] = ()  # the messages that were new to the ledger then


class Batches(Publishing):
    """Provides what a search needs: `initial`, `steps`, `broken_rule` and `is_done`."""

    def new_worker(self) -> Worker:
        return Worker(tuple(Mark() for _ in range(self.subs)))

    def forget_publisher(self, worker: object, message: int) -> Worker:
        assert isinstance(worker, Worker)
        marks = tuple(mark._replace(running=mark.running & ~(1 << message)) for mark in worker.marks)
        return worker._replace(marks=marks)

    def steps(self, state: State) -> Iterator[Step]:
        assert isinstance(state, World)
        yield from self.others(state)
        for number, worker in enumerate(state.workers):
            assert isinstance(worker, Worker)
            if number and state.workers[number] == state.workers[0]:
                continue  # it would do the same as the first
            yield from self._work(state, number, worker)

    def _work(self, w: World, number: int, worker: Worker) -> Iterator[Step]:
        if worker.phase == IDLE:
            for sub in range(self.subs):
                yield from self._take(w, number, worker, sub)
            return
        if worker.phase == WORKS:
            yield from self._handle(w, number, worker)
        elif worker.phase == FAILED:
            yield self._report_failure(w, number, worker)
        else:
            yield self._settle(w, number, worker)
        if self.crash:
            yield self._die(w, number, worker, f"worker {number} dies", fault=True)

    def is_done(self, state: State) -> bool:
        assert isinstance(state, World)
        return not state.rows and all(self._of(state, number).phase == IDLE for number in range(self.workers))

    # --- Taking -------------------------------------------------------------------------------------------------

    def _take(self, w: World, number: int, worker: Worker, sub: int) -> Iterator[Step]:
        if self._is_locked(w, sub):
            return
        head = [row for row in w.rows if row.sub == sub and row.id >= worker.marks[sub].low]
        if not head:
            return
        learned = worker._replace(marks=put(worker.marks, sub, self.learn(w, worker.marks[sub], head[0].id)))
        free = self._free(head)
        last, whose = w.attempts[sub]
        if any(row.id == last for row in free):
            if self._of(w, whose).phase != FAILED:  # otherwise it is about to report the failure
                yield self._charge(w, number, learned, [row for row in free if row.id <= last])
            return
        suspects = [row.id for row in free if row.suspect and self.broken is not PlantedBug.SUSPECTS_TOGETHER]
        before = [row for row in free if not suspects or row.id < suspects[0]]
        chosen = (before or free[:1])[: worker.limit or self.batch]
        if not chosen:
            if learned != worker:
                yield Step(f"worker {number} looks and finds nothing", self._with(w, number, learned))
            return
        if self.broken is PlantedBug.MARK_IS_A_CURSOR:
            learned = learned._replace(marks=put(worker.marks, sub, Mark(chosen[-1].id + 1)))
        works = learned._replace(phase=WORKS, sub=sub, taken=tuple(chosen))
        attempts = put(w.attempts, sub, (chosen[-1].id, number))
        after = self._with(w._replace(attempts=attempts), number, works)
        yield Step(f"worker {number} takes {names(chosen)}", after)

    def _is_locked(self, w: World, sub: int) -> bool:
        workers = [self._of(w, number) for number in range(self.workers)]
        return any(worker.phase == WORKS and worker.sub == sub for worker in workers)

    def _free(self, head: Sequence[Row]) -> list[Row]:
        """Returns deliveries that are due, unless an earlier one of the same key is not."""
        free, waiting = [], set()
        for row in head:
            key = self.keys[row.message]
            if not row.visible:
                if self.broken is not PlantedBug.HEAD_IGNORES_BACKOFF:
                    waiting.add(key)
            elif key not in waiting:
                free.append(row)
        return free

    def _charge(self, w: World, number: int, worker: Worker, dead: Sequence[Row]) -> Step:
        """Charges a dead worker's deliveries with its death."""
        ids = {row.id for row in dead}
        more = 0 if self.broken is PlantedBug.DEATH_UNCHARGED else 1
        rows = tuple(
            row._replace(receives=min(row.receives + more, self.max_receives), suspect=True)
            if row.sub == dead[0].sub and row.id in ids
            else row
            for row in w.rows
        )
        after = w._replace(rows=rows, attempts=put(w.attempts, dead[0].sub, NOTHING))
        return Step(f"worker {number} charges {names(list(dead))} for a death", self._with(after, number, worker))

    # --- One transaction ----------------------------------------------------------------------------------------

    def _handle(self, w: World, number: int, worker: Worker) -> Iterator[Step]:
        taken = worker.taken
        if taken[0].receives >= self.max_receives and taken[0].suspect:
            failed = worker._replace(phase=FAILED, permanent=True)
            yield Step(f"worker {number} sees that {names(taken)} has killed too often", self._with(w, number, failed))
            return
        messages = dict.fromkeys(row.message for row in taken)  # an event that was redriven twice occurs twice
        fresh = [message for message in messages if self.entry(worker.sub, message) not in w.ledger]
        if self.poison in fresh:
            yield self._die(w, number, worker, f"message {self.poison} kills worker {number}", fault=False)
            return
        yield self._commit(w, number, worker, fresh)
        if worker.half or not fresh:
            return
        for permanent, may in ((False, self.transient), (True, self.permanent)):
            if may:
                failed = worker._replace(phase=FAILED, permanent=permanent)
                what = f"worker {number} fails on {names(taken)}{' for good' if permanent else ''}"
                yield Step(what, self._with(w, number, failed), fault=True)

    def _commit(self, w: World, number: int, worker: Worker, fresh: Sequence[int]) -> Step:
        """Commits deletion, ledger and effect together; with a planted bug, one of them commits before the others."""
        sub, ids = worker.sub, {row.id for row in worker.taken}
        parts = {
            PlantedBug.EFFECT_FIRST: ("effect",),
            PlantedBug.DELETION_FIRST: ("deletion", "ledger"),
            PlantedBug.LEDGER_FIRST: ("ledger",),
        }
        first = parts.get(self.broken, ()) if self.broken else ()
        whole = ("effect", "deletion", "ledger")
        wanted = first if first and not worker.half else tuple(part for part in whole if part not in first)
        after, broken = w, None
        if "effect" in wanted:
            after, broken = self.apply(after, sub, worker.fresh if worker.half else fresh)
        if "deletion" in wanted:
            after = after._replace(rows=tuple(row for row in after.rows if row.sub != sub or row.id not in ids))
        if "ledger" in wanted and self.broken is not PlantedBug.LEDGER_MISSING:
            after = after._replace(ledger=after.ledger | {self.entry(sub, row.message) for row in worker.taken})
        if first and not worker.half:
            half = self._with(after, number, worker._replace(half=True, fresh=tuple(fresh)))
            return Step(f"worker {number} commits half of {names(worker.taken)}", half, broken=broken)
        idle = self._with(after, number, Worker(worker.marks))
        return Step(f"worker {number} commits {names(worker.taken)}", idle, broken=broken)

    def _die(self, w: World, number: int, worker: Worker, what: str, *, fault: bool) -> Step:
        """Ends a worker. The server rolls back its transaction, but the sequence keeps its value."""
        if worker.phase in (WORKS, FAILED):
            w = self._handed(w, worker)
        return Step(what, self._with(w, number, self.new_worker()), fault=fault)

    def _handed(self, w: World, worker: Worker) -> World:
        ids = {row.id for row in worker.taken}
        rows = tuple(
            row._replace(handed=min(row.handed + 1, self.max_receives))
            if row.sub == worker.sub and row.id in ids
            else row
            for row in w.rows
        )
        return w._replace(rows=rows)

    # --- Failures -----------------------------------------------------------------------------------------------

    def _report_failure(self, w: World, number: int, worker: Worker) -> Step:
        """Reports a failure. Then the worker tries halves of the batch, or settles the one message that failed."""
        if self.broken is not PlantedBug.FAILURE_IS_A_DEATH and w.attempts[worker.sub][1] == number:
            w = w._replace(attempts=put(w.attempts, worker.sub, NOTHING))
        if len(worker.taken) > 1:
            after = Worker(worker.marks, limit=len(worker.taken) // 2)
            return Step(f"worker {number} will try half", self._with(w, number, after))
        return Step(f"worker {number} says that it failed", self._with(w, number, worker._replace(phase=SETTLES)))

    def _settle(self, w: World, number: int, worker: Worker) -> Step:
        """Retries or dead-letters a delivery if the partition is free and the delivery unchanged; otherwise another
        worker does.
        """
        (taken,), idle = worker.taken, Worker(worker.marks)
        row = next((row for row in w.rows if (row.sub, row.id) == (taken.sub, taken.id) and row.visible), None)
        if worker.half:
            return Step(
                f"worker {number} dead-letters the other half",
                self._with(self._dead_letter(w, taken, half=2), number, idle),
            )
        if row is None or self._is_locked(w, worker.sub):
            return Step(f"worker {number} leaves {names([taken])} to another", self._with(w, number, idle))
        if worker.permanent or row.receives + 1 >= self.max_receives:
            if self.broken in (PlantedBug.DEAD_LETTER_DELETES_FIRST, PlantedBug.DEAD_LETTER_INSERTS_FIRST):
                half = self._with(self._dead_letter(w, row, half=1), number, worker._replace(half=True))
                return Step(f"worker {number} half dead-letters {row.id}", half)
            dead_lettered = self.with_dead_letter(self._without(w, row), row)
            return Step(f"worker {number} dead-letters {row.id}", self._with(dead_lettered, number, idle))
        count = row._replace(receives=row.receives + 1, handed=row.handed + 1, visible=False, suspect=False)
        back = w._replace(rows=tuple(count if each == row else each for each in w.rows))
        return Step(f"worker {number} puts back {row.id}", self._with(back, number, idle))

    def _dead_letter(self, w: World, row: Row, *, half: int) -> World:
        deletes = (half == 1) == (self.broken is PlantedBug.DEAD_LETTER_DELETES_FIRST)
        return self._without(w, row) if deletes else self.with_dead_letter(w, row)

    @staticmethod
    def _without(w: World, row: Row) -> World:
        return w._replace(rows=tuple(each for each in w.rows if (each.sub, each.id) != (row.sub, row.id)))

    # --- Between two transactions that ought to be one ----------------------------------------------------------

    def in_hand(self, w: World) -> list[list[int]]:
        count = super().in_hand(w)
        for number in range(self.workers):
            worker = self._of(w, number)
            if worker.half:
                more = {
                    PlantedBug.DELETION_FIRST: 1,
                    PlantedBug.DEAD_LETTER_DELETES_FIRST: 1,
                    PlantedBug.EFFECT_FIRST: -1,
                }
                more |= {PlantedBug.DEAD_LETTER_INSERTS_FIRST: -1}
                for row in worker.taken:
                    count[worker.sub][row.message] += more.get(self.broken, 0) if self.broken else 0
        return count

    @staticmethod
    def _of(w: World, number: int) -> Worker:
        worker = w.workers[number]
        assert isinstance(worker, Worker)
        return worker

    @staticmethod
    def _with(w: World, number: int, worker: Worker) -> World:
        return w._replace(workers=put(w.workers, number, worker))
