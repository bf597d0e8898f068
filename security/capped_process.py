"""Runs a function on a stranger's input in a child process, with limits on CPU time and memory.

Each call has a process of its own, which ends with the call or with its caller. That is a new Python, or a fork of a
fork server: a Python that has only imported the function's module. Unlike the caller, a server has no threads and no
connections, and it never reads an input. It serves one call at a time, so calls at the same time get a server each.

The fork server of `multiprocessing` does not fit: it stays until its caller ends, and its forks outlive the caller.
"""

from __future__ import annotations

import gc
import importlib
import os
import pickle
import resource
import select
import signal
import socket
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable
from contextlib import ExitStack, suppress
from typing import Any, NamedTuple, NoReturn, TypeVar, cast

T = TypeVar("T")
WAIT_FACTOR = 15  # on a busy machine, a second of CPU time takes longer
IDLE_SECONDS = 60.0  # until an unused server ends; longer than the pause between two pages of a shop
_EXIT_SECONDS = 5.0  # until a server that should end is killed
_SIGNALS_OF_LIMITS = (signal.SIGXCPU, signal.SIGKILL, signal.SIGSEGV, signal.SIGABRT)  # C code may crash without memory
_CAN_FORK = sys.platform == "linux" and hasattr(os, "memfd_create")  # on macOS, system libraries crash in a fork
_COMMAND = (sys.executable, "-P", "-m", __name__)
_MESSAGE_BYTES = 64  # holds the limits, or an exit status
_WATCHER_STACK_BYTES = 256 * 1024

_idle_servers: dict[str, list[_ForkServer]] = {}  # by module; threads take one with a single `pop` or `remove`
os.register_at_fork(after_in_child=_idle_servers.clear)


class CapExceededError(Exception):
    """The function needed more time or memory than it was given."""


class _ChildExit(NamedTuple):
    status: int  # negative for a signal's number
    stdout: bytes
    stderr: bytes


def run_capped(
    function: Callable[..., T], *arguments: Any, cpu_seconds: int, memory_bytes: int, preload: str = ""
) -> T:
    """Returns the function's result, or raises its exception or CapExceededError. Any thread may call it.

    The child imports the function's module, which must not need Django. Arguments and result are pickled.
    On Linux, calls that follow each other import the module `preload` only once. Its import must start no thread.
    """
    call = pickle.dumps((function, arguments))
    limits = f"{cpu_seconds} {memory_bytes}"
    try:
        if preload and _CAN_FORK:
            child = _take_server(preload).run(call, limits, timeout=cpu_seconds * WAIT_FACTOR)
        else:
            child = _run_in_new_python(call, limits, timeout=cpu_seconds * WAIT_FACTOR)
    except (subprocess.TimeoutExpired, TimeoutError) as error:
        raise CapExceededError from error
    if -child.status in _SIGNALS_OF_LIMITS:
        raise CapExceededError
    if child.status:
        raise ChildProcessError(f"Exit status {child.status}: {child.stderr.decode(errors='replace')[-2_000:]}")
    result, exception = pickle.loads(child.stdout)  # noqa: S301 - written by our own code
    if isinstance(exception, MemoryError | RecursionError):
        raise CapExceededError from exception
    if exception:
        raise exception
    return cast("T", result)


def _child_environment() -> dict[str, str]:
    return os.environ | {
        "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path)),
        "MALLOC_ARENA_MAX": "1",  # or glibc reserves 64 MB of the limit for the thread that watches the caller
    }


def _open_socket_pair() -> tuple[socket.socket, socket.socket]:
    """Returns our end and the child's, at which it learns that we have gone, even by SIGKILL."""
    ours, theirs = socket.socketpair()
    theirs.setblocking(True)  # whatever a library has set as the default timeout
    return ours, theirs


def _run_in_new_python(call: bytes, limits: str, timeout: float) -> _ChildExit:
    ours, theirs = _open_socket_pair()
    with ours, theirs:
        child = subprocess.run(  # noqa: S603
            [*_COMMAND, "run", str(theirs.fileno()), limits],
            input=call,
            capture_output=True,
            pass_fds=[theirs.fileno()],
            env=_child_environment(),
            timeout=timeout,
            check=False,
        )
    return _ChildExit(child.returncode, child.stdout, child.stderr)


def _take_server(module: str) -> _ForkServer:
    idle = _idle_servers.setdefault(module, [])
    while True:
        try:
            server = idle.pop()  # the one that was used last, so that spare ones end
        except IndexError:
            return _ForkServer(module, idle)
        server.idle_timer.cancel()
        if server.process.poll() is None:
            return server
        server.close()


class _ForkServer:
    """The caller's end of a fork server. Between calls, it is in the list `idle`."""

    idle_timer: threading.Timer

    def __init__(self, module: str, idle: list[_ForkServer]) -> None:
        self._idle = idle
        self._socket, theirs = _open_socket_pair()
        with theirs:
            self.process = subprocess.Popen(  # noqa: S603
                [*_COMMAND, "serve", module],
                stdin=theirs.fileno(),
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                env=_child_environment(),
            )

    def run(self, call: bytes, limits: str, timeout: float) -> _ChildExit:
        """Runs the call in a fork. Afterwards the server is idle, or has ended. Raises TimeoutError."""
        try:
            child = self._ask(call, limits, timeout)
        except ConnectionError:
            return self.close()
        except BaseException:
            self.close()
            raise
        timer = threading.Timer(IDLE_SECONDS, self._close_if_idle)
        timer.daemon = True
        self.idle_timer = timer
        self._idle.append(self)  # from here on, another thread may use the server
        timer.start()
        return child

    def _ask(self, call: bytes, limits: str, timeout: float) -> _ChildExit:
        """Sends the fork's standard streams as files in memory. Raises ConnectionError if the server has died."""
        with ExitStack() as stack:
            files = [os.memfd_create(name) for name in ("stdin", "stdout", "stderr")]
            stdin, stdout, stderr = [stack.enter_context(os.fdopen(file, "r+b")) for file in files]
            stdin.write(call)
            stdin.seek(0)
            self._socket.settimeout(timeout)
            socket.send_fds(self._socket, [limits.encode()], files)
            status = self._socket.recv(_MESSAGE_BYTES)
            if not status:
                raise ConnectionResetError
            stdout.seek(0)
            stderr.seek(0)
            return _ChildExit(int(status), stdout.read(), stderr.read())

    def _close_if_idle(self) -> None:
        try:
            self._idle.remove(self)
        except ValueError:  # a call has just taken it
            return
        self.close()

    def close(self) -> _ChildExit:
        """Ends the server and its fork, as the caller's death would. Returns how the server has ended."""
        self._socket.close()
        try:
            _, stderr = self.process.communicate(timeout=_EXIT_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            _, stderr = self.process.communicate()
        return _ChildExit(self.process.returncode, b"", stderr)


def _serve(module: str) -> None:
    """Runs the fork server, which forks for each request and reports the exit status until the caller has gone."""
    importlib.import_module(module)
    gc.freeze()  # or each fork's garbage collector would copy the memory that they share
    caller = socket.socket(fileno=sys.stdin.fileno())
    while True:
        limits, streams, _, _ = socket.recv_fds(caller, _MESSAGE_BYTES, 3)
        if not limits:
            return
        has_ended, held_by_fork = os.pipe()
        pid = os.fork()
        if pid == 0:
            _run_fork(limits.decode(), streams)
        for file in (*streams, held_by_fork):
            os.close(file)
        readable, _, _ = select.select([caller.fileno(), has_ended], [], [])
        if caller.fileno() in readable:  # it sends nothing during a call, so it has gone
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
            return
        os.close(has_ended)
        _, status = os.waitpid(pid, 0)
        caller.sendall(b"%d" % os.waitstatus_to_exitcode(status))


def _run_fork(limits: str, streams: list[int]) -> NoReturn:
    try:
        for number, file in enumerate(streams):
            os.dup2(file, number)  # also closes the caller's socket
            os.close(file)
        _answer_call(limits)
        os._exit(0)
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(1)


def _exit_with_caller(caller: int) -> None:
    """Starts a thread that ends this process when the caller's socket closes."""

    def watch() -> None:
        os.read(caller, 1)
        os._exit(1)

    usual_size = threading.stack_size(_WATCHER_STACK_BYTES)
    threading.Thread(target=watch, daemon=True).start()
    threading.stack_size(usual_size)


def _answer_call(limits: str) -> None:
    function, arguments = pickle.load(sys.stdin.buffer)  # noqa: S301
    answer: tuple[Any, Exception | None]
    cpu_seconds, memory_bytes = map(int, limits.split())
    by_kind = {resource.RLIMIT_CORE: 0, resource.RLIMIT_CPU: cpu_seconds, resource.RLIMIT_AS: memory_bytes}
    for kind, limit in by_kind.items():
        with suppress(ValueError):  # a lower limit is in force, or this is macOS, which cannot limit memory
            resource.setrlimit(kind, (limit, limit))
    try:
        answer = function(*arguments), None
    except Exception as error:
        answer = None, error.with_traceback(None)  # frees the function's memory
    pickle.dump(answer, sys.stdout.buffer)
    sys.stdout.flush()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["serve", module]:
            _serve(module)
        case ["run", caller, limits]:
            _exit_with_caller(int(caller))
            _answer_call(limits)
