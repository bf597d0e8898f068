"""Models the queue's leases: the worker that holds a lease settles an effect outside Postgres.

Each step is one transaction, one fault or one passage of time, and any other actor may act between two steps. So a
paused worker needs no step of its own: the others go on, its lease expires, and it continues. Keys have no order.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from tests.model.publishing import Publishing
from tests.model.statespace import State, Step
from tests.model.variants import PlantedBug
from tests.model.world import NOBODY, Row, World, names, put

FENCE = "I6: a write succeeds without the lease"
STOLEN = "I6: a live lease is taken"
SILENT = 9  # leased under a claim that nobody holds any more


class Worker(NamedTuple):
    """A worker's claim, with the deliveries as it remembers them. `done`: the effect has happened."""

    claimed: tuple[Row, ...] = ()


class Leases(Publishing):
    ordered = False

    def new_worker(self) -> Worker:
        return Worker()

    def steps(self, state: State) -> Iterator[Step]:
        assert isinstance(state, World)
        yield from self.others(state)
        for number in range(self.workers):
            worker = self._of(state, number)
            if not worker.claimed:
                yield from self._claim(state, number)
                continue
            yield from self._settle(state, number, worker.claimed)
            if self.crash:
                yield Step(f"worker {number} dies", self._leave(state, number), fault=True)

    def is_done(self, state: State) -> bool:
        assert isinstance(state, World)
        return not state.rows and not any(self._of(state, number).claimed for number in range(self.workers))

    def may_pass(self, w: World, row: Row) -> bool:
        """Returns whether a lease may expire. With a poison message, the lease of a live worker may not: receive counts
        are exact only if workers renew in time.
        """
        return self.poison is None or row.holder in (NOBODY, SILENT)

    def _claim(self, w: World, number: int) -> Iterator[Step]:
        for sub in range(self.subs):
            due = [row for row in w.rows if row.sub == sub and self._sees(row, number)]
            together = self.broken is PlantedBug.CLAIM_SUSPECTS_TOGETHER
            new = [row for row in due if row.holder == NOBODY or together][: self.batch]
            suspects = [row for row in due if row.holder != NOBODY and not together]
            for chosen in filter(None, (new, suspects[:1])):
                stolen = STOLEN if any(not row.visible for row in chosen) else None
                more = 0 if self.broken is PlantedBug.CLAIM_UNCOUNTED else 1
                held = tuple(
                    row._replace(
                        visible=False,
                        holder=number,
                        receives=min(row.receives + more, self.max_receives + 1),
                        handed=min(row.handed + 1, self.max_receives + 1),
                    )
                    for row in chosen
                )
                after = w
                for row in held:
                    after = self._changed(after, row)
                yield Step(f"worker {number} claims {names(chosen)}", self._with(after, number, held), broken=stolen)

    def _sees(self, row: Row, number: int) -> bool:
        ahead = self.broken is PlantedBug.CLAIM_BY_WORKERS_CLOCK and number == 1
        return row.visible or (ahead and row.holder != NOBODY)

    def _settle(self, w: World, number: int, claimed: tuple[Row, ...]) -> Iterator[Step]:
        """Settles the first delivery of a claim: dead-letters it, retries it, or records its effect with the ledger and
        the ack.
        """
        held, rest = claimed[0], claimed[1:]
        row = next((row for row in w.rows if (row.sub, row.id) == (held.sub, held.id)), None)

        def end(what: str, after: World, unfenced: PlantedBug, broken: str | None = None) -> Step:
            ours = row is not None and row.holder == number
            if row is None or not (ours or self.broken is unfenced):
                return Step(f"worker {number} has lost {held.id}", self._with(w, number, rest))
            rule = broken if ours else FENCE
            return Step(f"worker {number} {what} {held.id}", self._with(after, number, rest), broken=rule)

        gone = w._replace(rows=tuple(each for each in w.rows if each != row))
        dead_lettered = self.with_dead_letter(gone, held)
        if held.receives > self.max_receives:
            yield end("dead-letters", dead_lettered, PlantedBug.DEAD_LETTER_WITHOUT_TOKEN)
            return
        if held.message == self.poison:
            yield Step(f"message {self.poison} kills worker {number}", self._leave(w, number))
            return
        entry = self.entry(held.sub, held.message)
        applied, broken = self.apply(gone, held.sub, [] if entry in w.ledger else [held.message])
        acked = applied._replace(ledger=applied.ledger | {entry})
        yield end("acks", acked, PlantedBug.ACK_WITHOUT_TOKEN, broken)
        if self.permanent or (self.transient and held.receives == self.max_receives):
            yield end("fails and dead-letters", dead_lettered, PlantedBug.DEAD_LETTER_WITHOUT_TOKEN)._replace(
                fault=True
            )
        if self.transient and held.receives < self.max_receives and row is not None:
            back = self._changed(w, row._replace(holder=NOBODY, visible=False))
            yield end("fails and puts back", back, PlantedBug.PUT_BACK_WITHOUT_TOKEN)._replace(fault=True)

    def _leave(self, w: World, number: int) -> World:
        """Drops a claim. Deliveries that are still leased under it belong to a silent worker."""
        rows = tuple(row._replace(holder=SILENT) if row.holder == number else row for row in w.rows)
        return self._with(w._replace(rows=rows), number, ())

    @staticmethod
    def _changed(w: World, row: Row) -> World:
        return w._replace(rows=tuple(row if (each.sub, each.id) == (row.sub, row.id) else each for each in w.rows))

    @staticmethod
    def _of(w: World, number: int) -> Worker:
        worker = w.workers[number]
        assert isinstance(worker, Worker)
        return worker

    @staticmethod
    def _with(w: World, number: int, claimed: tuple[Row, ...]) -> World:
        return w._replace(workers=put(w.workers, number, Worker(claimed)))
