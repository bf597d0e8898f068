"""Models the life of effects outside Postgres: long ones, restarts, outages and handlers that misbehave.

lease_protocol.py lets any lease expire at any time, and shows that its fence holds. Here time is as the worker relies
on it: a lease expires only while its worker is away from the database, and a worker that lives reconnects before
another has been connected for half a lease. Each message has a subscription of its own.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from tests.model.statespace import State, Step
from tests.model.variants import PlantedBug
from tests.model.world import NOBODY, put

DEAD = 9  # holds the leases of workers that have ended
NONE, RUNNING, FINISHED, UNSETTLED = range(4)
SHARED = 1  # crashes


class Queued(NamedTuple):
    """`blamed`: how often it failed or its worker was killed. `finished`: in a worker that has not been killed."""

    holder: int = NOBODY
    expired: bool = False
    receives: int = 0
    blamed: int = 0
    finished: bool = False
    settled: bool = False


class Process(NamedTuple):
    """`steady`: it has been connected for half a lease."""

    stages: tuple[int, ...]
    connected: bool = True
    steady: bool = False


class Site(NamedTuple):
    messages: tuple[Queued, ...]
    workers: tuple[Process, ...]


@dataclass(frozen=True)
class Effects:
    """One configuration. `endless`: the effect of the first message may run for ever, and the others must not wait."""

    messages: int = 1
    workers: int = 2
    max_receives: int = 3
    kills: bool = False
    restarts: bool = False
    outages: bool = False
    mistakes: bool = False
    endless: bool = False
    broken: PlantedBug | None = None

    def initial(self) -> Site:
        return Site((Queued(),) * self.messages, (self._new_worker(),) * self.workers)

    def same(self, state: State) -> State:
        return state

    def is_done(self, state: State) -> bool:
        assert isinstance(state, Site)
        return all(message.settled for message in state.messages[self.endless :])

    def broken_rule(self, state: State) -> str | None:
        assert isinstance(state, Site)
        if any(each.receives > each.blamed + (each.holder not in (NOBODY, DEAD)) for each in state.messages):
            return "I7: a receive is charged although nothing failed and nobody was killed"
        return None

    def steps(self, state: State) -> Iterator[Step]:
        assert isinstance(state, Site)
        if self.outages:
            away = tuple(worker._replace(connected=False, steady=False) for worker in state.workers)
            yield Step("the database is away for a while", state._replace(workers=away), fault=True)
        for index, message in enumerate(state.messages):
            is_renewed = message.holder != DEAD and state.workers[message.holder].connected
            if message.holder != NOBODY and not is_renewed:
                yield Step(f"the lease of {index} expires", _with(state, index, expired=True))
        for number in range(self.workers):
            yield from self._process_steps(state, number)
            for index in range(self.messages):
                yield from self._effect_steps(state, number, index)

    def _process_steps(self, site: Site, number: int) -> Iterator[Step]:
        worker = site.workers[number]
        ours = [index for index, message in enumerate(site.messages) if message.holder == number]
        if not worker.connected:
            after = site._replace(workers=put(site.workers, number, worker._replace(connected=True)))
            for index in ours:
                after = _with(after, index, expired=False)
            yield Step(f"worker {number} reconnects and renews", after)
        elif all(each.connected for each in site.workers) or self.broken is PlantedBug.LEASE_TAKEN_AFTER_OUTAGE:
            steady = put(site.workers, number, worker._replace(steady=True))
            yield Step(f"worker {number} has been connected for half a lease", site._replace(workers=steady))
        replaced = site._replace(workers=put(site.workers, number, self._new_worker()))
        if self.kills:
            after = replaced
            for index in ours:
                after = _with(after, index, holder=DEAD, finished=False, blamed=site.messages[index].receives)
            yield Step(f"worker {number} is killed", after, fault=True)
        if self.restarts and worker.connected:
            after = replaced
            for index in ours:
                if self.broken is PlantedBug.STOP_LEAVES_LEASES:
                    after = _with(after, index, holder=DEAD)
                elif worker.stages[index] == FINISHED and self.broken is not PlantedBug.STOP_GIVES_BACK_RESULTS:
                    after = _settled(after, index)
                else:
                    after = _with(after, index, holder=NOBODY, receives=site.messages[index].receives - 1)
            yield Step(f"worker {number} is restarted", after, fault=True)

    def _effect_steps(self, site: Site, number: int, index: int) -> Iterator[Step]:
        worker, message, who = site.workers[number], site.messages[index], f"worker {number}"
        stage = worker.stages[index]
        without = _at(site, number, index, NONE)
        put_back = _with(without, index, holder=NOBODY, blamed=message.receives)
        if stage == NONE and self._may_claim(site, number, index):
            if message.receives == self.max_receives:
                yield Step(f"{who} dead-letters {index}", _settled(site, index))
                return
            after = _with(_at(site, number, index, RUNNING), index, holder=number, expired=False)
            broken = "I9: a finished effect is performed again" if message.finished else None
            # An isolated process belongs to the worker that asked for it, and has its fate.
            yield Step(f"{who} begins {index}", _with(after, index, receives=message.receives + 1), broken=broken)
        elif stage == RUNNING:
            after = _with(_at(site, number, index, FINISHED), index, finished=True)
            yield Step(f"{who} finishes {index}", after, fault=self.endless and index == 0)
            if self.mistakes and worker.connected and self.broken is PlantedBug.SETTLING_DEPENDS_ON_HOOK:
                yield Step(
                    f"the hook for the failure of {index} raises", _at(site, number, index, UNSETTLED), fault=True
                )
            elif self.mistakes and worker.connected:
                yield Step(f"{index} fails, whatever its hook does", put_back, fault=True)
        elif stage == FINISHED and worker.connected:
            yield Step(f"{who} records {index}", _settled(without, index))
            if self.mistakes:  # a failure that is tried again changes nothing
                after = put_back if self.broken is PlantedBug.FAILED_RECORD_PUTS_BACK else _settled(without, index)
                yield Step(f"recording {index} fails for good", after, fault=True)

    def _may_claim(self, site: Site, number: int, index: int) -> bool:
        worker, message = site.workers[number], site.messages[index]
        if self.broken is PlantedBug.SUSPECT_STOPS_ITS_WORKER and any(
            stage and site.messages[other].receives > SHARED + 1 for other, stage in enumerate(worker.stages)
        ):
            return False
        return (
            worker.connected
            and not message.settled
            and (message.holder == NOBODY or (message.expired and worker.steady))
        )

    def _new_worker(self) -> Process:
        return Process((NONE,) * self.messages)


def _with(site: Site, index: int, **changes: int) -> Site:
    return site._replace(messages=put(site.messages, index, site.messages[index]._replace(**changes)))


def _settled(site: Site, index: int) -> Site:
    return site._replace(messages=put(site.messages, index, Queued(settled=True)))


def _at(site: Site, number: int, index: int, stage: int) -> Site:
    worker = site.workers[number]
    return site._replace(workers=put(site.workers, number, worker._replace(stages=put(worker.stages, index, stage))))
