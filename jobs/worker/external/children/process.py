"""Starts a child, opens channels to it, finds out how it has ended, and ends its sessions in Postgres."""

from __future__ import annotations

import os
import re
import signal
import socket
import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial

from jobs.errors import ChildDiedError
from jobs.lib.database import leftovers
from jobs.processes.launcher import Launcher
from jobs.processes.own_files import socket_pair
from jobs.worker.external.children.child import run_child
from jobs.worker.external.children.handler import ChildLimits
from jobs.worker.external.children.protocol import IN_MAIN_THREAD, IN_NEW_THREAD, TIME_LIMIT_SIGNAL, ChildChannel

EXIT_SECONDS = 3.0  # for a child's exit handlers, which send the last spans and error reports
STACKS_SECONDS = 1.0  # for a child to write its stacks and die
MOST_STACK_BYTES = 2**16  # what a pipe holds
# The frames of a stack from the child's loop on, which are the same for every task.
OUR_FRAMES = re.compile(r'\n  File "[^\n]*/jobs/worker/external/children/child\.py".*(\n  .*)*')


class ChildProcess:
    """A child as the worker sees it. Up to `threads` slots use it, and it ends when the last one leaves.

    Its creator has the first place. Creating it raises OSError if the system is out of memory, processes or files.
    """

    def __init__(self, launcher: Launcher, limits: ChildLimits, threads: int) -> None:
        self.is_spent = False  # it gets no further tasks
        self.was_killed = False  # by the worker, so that its other tasks are not to blame
        self._threads = threads
        self._users = 1
        self._stacks: str | None = None
        self._lock = threading.Lock()
        self._session_tag = leftovers.new_tag("task")
        self._has_sessions = True
        self._ending_sessions = threading.Lock()
        with ExitStack() as ours, ExitStack() as theirs:
            self._door, their_door = socket_pair()
            ours.enter_context(self._door)
            theirs.enter_context(their_door)
            self._stacks_reader, stacks_writer = os.pipe()
            ours.callback(os.close, self._stacks_reader)
            theirs.callback(os.close, stacks_writer)
            os.set_blocking(self._stacks_reader, False)
            os.set_blocking(stacks_writer, False)
            work = partial(run_child, limits, self._session_tag)
            self.leader = launcher.start("task", work, their_door.fileno(), stacks_writer)
            ours.enter_context(self.leader.reports)
            self._files = ours.pop_all()

    def enter(self) -> bool:
        """Takes one of the child's places, if it can. Free it with `leave`."""
        with self._lock:
            if self.is_spent or self._users == self._threads or self.leader.ends_within(0):
                return False
            self._users += 1
            return True

    def open_channel(self, until_ready: ExitStack) -> ChildChannel:
        """Opens a channel to the child.

        Close `until_ready` when the child has answered: macOS can lose a descriptor that is closed on its way.
        """
        data, their_data = socket_pair()
        until_ready.enter_context(their_data)
        bell, their_bell = socket_pair()
        until_ready.enter_context(their_bell)
        place = IN_MAIN_THREAD if self._threads == 1 else IN_NEW_THREAD
        with suppress(ConnectionError):  # waiting for its answer then shows that the child has died
            socket.send_fds(self._door, [place], [their_data.fileno(), their_bell.fileno()])
        return ChildChannel(data, bell)

    def leave(self) -> None:
        with self._lock:
            self._users -= 1
            if self._users:
                return
            self.is_spent = True
        self._door.close()
        self.leader.ends_within(EXIT_SECONDS)
        self.leader.kill()
        with self._lock:
            self._files.close()

    def kill(self, *, with_stacks: bool = False) -> None:
        """Ends the child and all that its tasks have started. Any thread may call it."""
        with self._lock:
            if self._users:
                self.is_spent = self.was_killed = True
                if with_stacks:
                    self.leader.send(signal.Signals[TIME_LIMIT_SIGNAL])
                    self.leader.ends_within(STACKS_SECONDS)
                self.leader.kill()

    def end_sessions(self) -> None:
        """Waits until the statements of a dead child have stopped, and its locks are free. Any thread may call it."""
        with self._ending_sessions:
            if self._has_sessions:
                leftovers.end_sessions(self._session_tag)
                self._has_sessions = False

    def explain_death(self) -> ChildDiedError:
        """Returns the error for the task of a child that no longer answers."""
        self.is_spent = True
        code = self.leader.kill()
        error = ChildDiedError(f"The task's process {_describe_end(code)}.")
        vars(error)["returncode"] = code  # for sigterm.py: a library may have removed the child's handler
        return error

    def last_stacks(self, thread_id: int) -> str:
        """Returns where a thread was when the child ended, or "". A child with one task shows all its threads."""
        with self._lock:
            if self._stacks is None:
                self._stacks = ""
                with suppress(BlockingIOError):
                    written = os.read(self._stacks_reader, MOST_STACK_BYTES).decode(errors="replace")
                    self._stacks = OUR_FRAMES.sub("", written).strip()
        if self._threads == 1:
            return self._stacks
        return next((stack for stack in self._stacks.split("\n\n") if f"{thread_id:x}" in stack), "")


def _describe_end(code: int) -> str:
    if code >= 0:
        return f"exited with code {code}"
    if code == -signal.SIGKILL:
        return "was killed by SIGKILL, perhaps for lack of memory"
    names = {number.value: number.name for number in signal.Signals}
    return f"was killed by {names.get(-code, f'signal {-code}')}"


StartChild = Callable[[int], ChildProcess]  # for so many threads
