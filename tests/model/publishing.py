"""Models what both protocols share: publishers, time, redrives and dead letters, and the rules for every state."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from tests.model.statespace import State, Step
from tests.model.variants import PlantedBug
from tests.model.world import (
    ABORTED,
    COMMITTED,
    DRAWN,
    HALF,
    LOCKED,
    WAITING,
    DeadLetterState,
    Mark,
    Row,
    Setup,
    World,
    names,
    put,
    put2,
)

TWICE = "I3: an effect happens twice"
ORDER = "I5: an effect overtakes an earlier one of its key"


class Publishing(Setup):
    """Publishers lock the key (which starts the transaction), draw the delivery's id, and commit."""

    ordered = True

    def initial(self) -> World:
        each = range(len(self.keys))
        return World(
            publishers=tuple((WAITING, 0) for _ in each),
            accepted=frozenset(),
            last_id=0,
            rows=(),
            ledger=frozenset(),
            applied=tuple(tuple(False for _ in each) for _ in range(self.subs)),
            dead_letters=tuple(tuple(DeadLetterState() for _ in each) for _ in range(self.subs)),
            workers=tuple(self.new_worker() for _ in range(self.workers)),
            attempts=((0, 0),) * self.subs,
        )

    def new_worker(self) -> object:
        raise NotImplementedError

    def same(self, state: State) -> State:
        return state

    def others(self, w: World) -> Iterator[Step]:
        """Returns the steps of everybody but the workers."""
        for message, (stage, _) in enumerate(w.publishers):
            if stage not in (COMMITTED, ABORTED):
                yield from self._publish(w, message)
        for index, row in enumerate(w.rows):
            if not row.visible and self.may_pass(w, row):
                yield Step(
                    f"the wait of {names([row])} ends", w._replace(rows=put(w.rows, index, row._replace(visible=True)))
                )
        yield from self._redrive(w)

    def may_pass(self, w: World, row: Row) -> bool:
        """Returns whether a hidden delivery may become visible now."""
        return True

    def _publish(self, w: World, message: int) -> Iterator[Step]:
        stage, drawn = w.publishers[message]
        who = f"publisher {message}"
        if not self.late:
            if self._may_lock(w, message):
                drew = self._stage(w, message, DRAWN, w.last_id + 1)._replace(last_id=w.last_id + 1)
                yield Step(f"{who} publishes", self._insert(drew, message))
            return
        id_first = self.broken is PlantedBug.ID_BEFORE_LOCK
        if stage == LOCKED or (id_first and not drawn):
            after = self._stage(w, message, WAITING if id_first else DRAWN, w.last_id + 1)
            yield Step(f"{who} draws id {w.last_id + 1}", after._replace(last_id=w.last_id + 1))
        elif stage == WAITING and self._may_lock(w, message):
            locked = self._stage(w, message, DRAWN if id_first else LOCKED, drawn)
            yield Step(f"{who} locks key {self.keys[message]}", locked)
        elif stage == DRAWN:
            if self.broken is PlantedBug.OUTBOX_ON_COMMIT:
                yield Step(f"{who} commits its change", self._stage(w, message, HALF, drawn))
            else:
                yield Step(f"{who} commits", self._insert(w, message))
            if self.broken is PlantedBug.ACCEPTED_BEFORE_COMMIT and message not in w.accepted:
                yield Step(f"{who} says 202", w._replace(accepted=w.accepted | {message}))
            if self.aborts:
                yield Step(f"{who} aborts", self._stage(w, message, ABORTED, 0), fault=True)
        elif stage == HALF:
            yield Step(f"{who} sends what it kept until after its commit", self._insert(w, message))
            yield Step(f"{who} dies after its commit", self._stage(w, message, COMMITTED, drawn), fault=True)

    def _may_lock(self, w: World, message: int) -> bool:
        """Lets publishers of one key go one after the other, in the order of their numbers."""
        earlier = (other for other in range(message) if self.keys[other] == self.keys[message])
        return all(w.publishers[other][0] in (COMMITTED, ABORTED, HALF) for other in earlier)

    def _stage(self, w: World, message: int, stage: int, drawn: int) -> World:
        after = w._replace(publishers=put(w.publishers, message, (stage, drawn)))
        if not self.marks or stage not in (COMMITTED, ABORTED):
            return after
        # Its transaction has ended, so later snapshots do not count it as running.
        return after._replace(workers=tuple(self.forget_publisher(worker, message) for worker in w.workers))

    def forget_publisher(self, worker: object, message: int) -> object:
        return worker

    def _insert(self, w: World, message: int) -> World:
        drawn = w.publishers[message][1]
        rows = [Row(sub, drawn, message) for sub in range(self.subs)]
        after = w._replace(rows=tuple(sorted([*w.rows, *rows])), accepted=w.accepted | {message})
        return self._stage(after, message, COMMITTED, 0)

    def running(self, w: World) -> int:
        """Returns the publishers that a snapshot counts as running now, one bit for each."""
        if self.broken is PlantedBug.XID_AFTER_ID:
            return 0
        return sum(1 << m for m, (stage, _) in enumerate(w.publishers) if stage in (LOCKED, DRAWN))

    def learn(self, w: World, mark: Mark, first: int) -> Mark:
        """Updates the low-water mark like jobs/worker/partitions.py: an oldest id becomes the mark once every publisher
        that ran when it was seen has ended.
        """
        if not self.marks or self.broken is PlantedBug.MARK_IS_A_CURSOR:
            return mark
        if self.broken is PlantedBug.MARK_UNGATED:
            return Mark(first)
        low, candidate, running = mark
        if candidate and not running:
            low, candidate = max(low, min(candidate, first)), 0
        if not candidate:
            candidate, running = (first, self.running(w)) if first > low else (0, 0)
        return Mark(low, candidate, running)

    # --- Effects and dead letters -------------------------------------------------------------------------------

    def apply(self, w: World, sub: int, messages: Sequence[int]) -> tuple[World, str | None]:
        """Applies the effects of these messages. Returns the rule that this breaks, if any."""
        applied, broken = w.applied, None
        for message in messages:
            if applied[sub][message]:
                broken = broken or TWICE
            for earlier in range(message):
                same_key = self.ordered and self.keys[earlier] == self.keys[message]
                there = w.publishers[earlier][0] == COMMITTED and not w.dead_letters[sub][earlier].written
                if same_key and there and not applied[sub][earlier]:
                    broken = broken or ORDER
            applied = put2(applied, sub, message, True)
        return w._replace(applied=applied), broken

    def with_dead_letter(self, w: World, row: Row) -> World:
        dead_letter = w.dead_letters[row.sub][row.message]
        written = dead_letter._replace(
            written=dead_letter.written + 1,
            receives=self.max_receives if self.broken is PlantedBug.REDRIVE_KEEPS_COUNT else 0,
            id=row.id if self.broken is PlantedBug.REDRIVE_REUSES_ID else 0,
        )
        return w._replace(dead_letters=put2(w.dead_letters, row.sub, row.message, written))

    def _redrive(self, w: World) -> Iterator[Step]:
        for sub in range(self.subs):
            for message, dead_letter in enumerate(w.dead_letters[sub]):
                if not dead_letter.written or dead_letter.redriven >= self.redrives:
                    continue
                new_id = dead_letter.id if self.broken is PlantedBug.REDRIVE_REUSES_ID else w.last_id + 1
                row = Row(sub, new_id, message, receives=dead_letter.receives)
                forgets = {(sub, message)} if self.broken is PlantedBug.REDRIVE_CLEARS_LEDGER else set()
                after = w._replace(
                    rows=tuple(sorted([*w.rows, row])),
                    last_id=max(w.last_id, new_id),
                    ledger=w.ledger - forgets,
                    dead_letters=put2(
                        w.dead_letters, sub, message, dead_letter._replace(redriven=dead_letter.redriven + 1)
                    ),
                )
                yield Step(f"an operator redrives message {message} as {row.id}", after, fault=True)

    # --- What every state must keep -----------------------------------------------------------------------------

    def broken_rule(self, state: State) -> str | None:
        assert isinstance(state, World)
        alive = self.in_hand(state)
        for row in state.rows:
            alive[row.sub][row.message] += 1
            if (
                row.receives > row.handed + 1
            ):  # one may be too many, if deliveries appeared between a death and its discovery
                return "I7: receives are charged that were none"
        for message, (stage, _) in enumerate(state.publishers):
            if stage == ABORTED and message in state.accepted:
                return "I1: acknowledged, and not there"
            if stage != COMMITTED:
                continue
            for sub in range(self.subs):
                dead_letter, applied = state.dead_letters[sub][message], state.applied[sub][message]
                lives, given = alive[sub][message] + dead_letter.written, 1 + dead_letter.redriven
                if applied and lives >= given:
                    return "I3: applied, and yet to be applied or dead-lettered"
                if not applied and lives != given:
                    return "I1: neither applied nor waiting nor dead-lettered, or twice"
                if self.poison is not None and dead_letter.written and message != self.poison:
                    return "I7: dead-lettered for what another message did"
        return None

    def in_hand(self, w: World) -> list[list[int]]:
        """Returns how deliveries count while a worker is between two transactions that should be one."""
        return [[0] * len(self.keys) for _ in range(self.subs)]
