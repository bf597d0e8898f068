"""Injects each fault and removes it before returning, whatever happens meanwhile.

A strike (plan.py) has all parameters of its fault. If its target has just ended or the server is unavailable, nothing
is done, and the history says so.
"""

from __future__ import annotations

import random
import resource
import signal
import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

import psycopg
from django.db import Error as DatabaseError
from django.db import connection
from django.utils import timezone

from jobs.dead_letters import services
from jobs.dead_letters.filters import Selection, fingerprint
from jobs.models.dead_letters import DeadLetterDecision
from tests.chaos.cluster import DATABASE
from tests.chaos.fill import MERCHANTS, WINES, SiteData, wine_id
from tests.chaos.history import History
from tests.chaos.load import PRICES, send_prices, write_request
from tests.chaos.load import Site as Connection
from tests.chaos.plan import Strike
from tests.chaos.routes import POISONED
from tests.chaos.site import Site, SupervisedProcess, descendants, send_signal
from tests.chaos.steady import EVERYBODY
from winecellar.accounts import personal_data
from winecellar.accounts.models import User
from winecellar.demo.stubs.scripts import EmailScript

DONE, NOTHING = "ok", "fail"
FEW_FILES = 64
WAIT_TIMEOUT = 20.0  # seconds that a strike waits for a server that another one has stopped
UNLIMITED = "-c default_transaction_read_only=off -c statement_timeout=0 -c lock_timeout=5s"
CONNECTION_ERRORS = (psycopg.OperationalError, psycopg.InterfaceError)
MENDABLE = fingerprint("chaos-strict", POISONED, "PermanentError", "chaos: broken until somebody mends it")
OTHERS = "datname = current_database() AND pid <> pg_backend_pid() AND backend_type = 'client backend'"


class NoTargetError(Exception):
    """The target has ended or the server is unavailable."""


@dataclass
class FaultContext:
    """What faults can act on. `stopping` ends every pause."""

    site: Site
    history: History
    filled: SiteData
    seed: int
    stopping: threading.Event = field(default_factory=threading.Event)
    has_disk: bool = False
    lock: threading.Lock = field(default_factory=threading.Lock)
    rude: threading.Lock = field(default_factory=threading.Lock)  # requests of one merchant must keep their order
    recording: threading.Lock = field(default_factory=threading.Lock)  # held while `record` is blocked, or must work
    limiting: threading.Lock = field(default_factory=threading.Lock)  # held while tasks get no connection
    always: threading.Event = field(default_factory=threading.Event)  # never set: these clients wait for their response

    def pause(self, seconds: float) -> None:
        self.stopping.wait(seconds)

    @contextmanager
    def superuser(self) -> Iterator[psycopg.Connection]:
        try:
            with self._session() as session:
                yield session
        except CONNECTION_ERRORS as error:
            raise NoTargetError(str(error)[:80]) from error

    def _session(self) -> psycopg.Connection:
        """Connects as soon as the server accepts connections. Another strike may have stopped it."""
        deadline = time.monotonic() + WAIT_TIMEOUT
        while True:
            try:
                return self.site.server.connect(options=UNLIMITED)
            except CONNECTION_ERRORS:
                if time.monotonic() > deadline or self.stopping.is_set():
                    raise
            self.pause(0.2)

    @contextmanager
    def whole_server(self) -> Iterator[None]:
        """Lets one strike at a time change the whole server."""
        with self.site.alone:
            since = time.time()
            try:
                yield
            finally:
                self.history.note("nemesis", "away", DONE, EVERYBODY, since=since)


# --- Processes --------------------------------------------------------------------------------------------------


def kill_worker(context: FaultContext, strike: Strike) -> None:
    """Kills the worker, or its supervisor, whose worker then ends by itself."""
    kept = context.site.named("worker", strike.choice)
    _kill(_pid(kept) if strike.mode == "supervisor" else _working(kept))


def terminate_worker(context: FaultContext, strike: Strike) -> None:
    _signal(_pid(context.site.named("worker", strike.choice)), signal.SIGTERM)


def pause_worker(context: FaultContext, strike: Strike) -> None:
    pid = _working(context.site.named("worker", strike.choice))
    _signal(pid, signal.SIGSTOP)
    try:
        context.pause(context.site.lease + strike.seconds)
    finally:
        send_signal(pid, signal.SIGCONT)


def kill_scheduler(context: FaultContext, strike: Strike) -> None:
    _kill(_pid(context.site.named("scheduler", strike.choice)))


def kill_monitor(context: FaultContext, strike: Strike) -> None:
    _kill(_pid(context.site.named("watchman", strike.choice)))


def kill_web(context: FaultContext, strike: Strike) -> None:
    """Kills the process of one web server that handles requests; gunicorn starts another."""
    kept = context.site.named("web", strike.choice)
    below = [pid for pid in descendants(_pid(kept)) if pid != kept.pid]
    _kill(below[0] if below else _pid(kept))


def few_files(context: FaultContext, strike: Strike) -> None:
    """Prevents a worker from opening files and sockets for a while."""
    pid = _working(context.site.named("worker", strike.choice))
    try:
        before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (min(FEW_FILES, _open_files(pid)), before[1]))
    except (ProcessLookupError, FileNotFoundError) as error:
        raise NoTargetError(str(error)) from error
    try:
        # Ends some connections, since the limit matters only when the worker opens something.
        with suppress(NoTargetError), context.superuser() as session:
            session.execute(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {OTHERS} LIMIT 10")
        context.pause(strike.seconds)
    finally:
        with suppress(ProcessLookupError):
            resource.prlimit(pid, resource.RLIMIT_NOFILE, before)


# --- The server -------------------------------------------------------------------------------------------------


def stop_postgres(context: FaultContext, strike: Strike) -> None:
    site = context.site
    with context.whole_server():
        site.postgres_wanted.clear()
        try:
            if strike.mode == "kill -9":
                site.server.kill_all()
            else:
                site.server.stop(strike.mode)
            context.pause(strike.seconds)
            site.server.start()
        finally:
            site.postgres_wanted.set()


def end_backends(context: FaultContext, strike: Strike) -> None:
    """Ends three random sessions."""
    with context.superuser() as session:
        session.execute("SELECT setseed(%s)", [strike.choice])
        session.execute(
            "SELECT pg_terminate_backend(pid) FROM"
            f" (SELECT pid FROM pg_stat_activity WHERE {OTHERS} ORDER BY random() LIMIT 3) chosen"
        )


def cancel_backends(context: FaultContext, strike: Strike) -> None:
    with context.superuser() as session:
        session.execute(f"SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE {OTHERS} AND state = 'active'")


def short_timeouts(context: FaultContext, strike: Strike) -> None:
    """Limits statements and locks of every new session to 50 to 500 milliseconds."""
    limit = 50 + int(450 * strike.choice)
    with context.whole_server():
        try:
            _set(context, statement_timeout=f"{limit}ms", lock_timeout=f"{limit}ms")
            context.pause(strike.seconds)
        finally:
            _reset(context, "statement_timeout", "lock_timeout")


def read_only(context: FaultContext, strike: Strike) -> None:
    with context.whole_server():
        try:
            _set(context, default_transaction_read_only="on")
            context.pause(strike.seconds)
        finally:
            _reset(context, "default_transaction_read_only")


def take_all_slots(context: FaultContext, strike: Strike) -> None:
    """Ends all sessions and takes every connection slot."""
    hoard: list[psycopg.Connection] = []
    with context.whole_server(), context.superuser() as session:
        try:
            session.execute(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {OTHERS}")
            with suppress(psycopg.Error):
                while len(hoard) < 200:
                    hoard.append(psycopg.connect(context.site.server.url("postgres"), connect_timeout=5))
            context.pause(strike.seconds)
        finally:
            for held in hoard:
                held.close()


def fill_disk(context: FaultContext, strike: Strike) -> None:
    if not context.has_disk:
        raise NoTargetError("the log has no disk of its own here")
    with context.whole_server():
        context.site.server.fill_disk(strike.seconds)
        context.site.wait(context.site.database_answers, 60, "Postgres answers after its disk was full")


def deadlock(context: FaultContext, strike: Strike) -> None:
    """Locks wines in the reverse of the usual order."""
    last = int(strike.choice * (WINES - 60)) + 59
    with context.superuser() as session, suppress(psycopg.errors.DeadlockDetected), session.transaction():
        for number in range(last, last - 60, -1):
            session.execute("SELECT FROM pricing_wine WHERE id = %s FOR NO KEY UPDATE", [wine_id(number)])
            time.sleep(strike.seconds / 60)


def lock_a_wine(context: FaultContext, strike: Strike) -> None:
    """Locks a wine for longer than the feed's timeout."""
    with context.superuser() as session, session.transaction():
        session.execute("SELECT FROM pricing_wine WHERE id = %s FOR UPDATE", [wine_id(int(strike.choice * WINES))])
        context.pause(strike.seconds)


def pin_horizon(context: FaultContext, strike: Strike) -> None:
    with context.superuser() as session:
        session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_current_xact_id()")
        context.pause(strike.seconds)
        session.execute("COMMIT")


def no_vacuum(context: FaultContext, strike: Strike) -> None:
    tables = ("jobs_delivery", "pricing_offer")
    try:
        with context.superuser() as session:
            for table in tables:
                session.execute(f"SET lock_timeout = '2s'; ALTER TABLE {table} SET (autovacuum_enabled = off)")
        context.pause(strike.seconds)
    finally:
        _until_done(context, *(f"ALTER TABLE {table} RESET (autovacuum_enabled)" for table in tables))


# --- Between processes ------------------------------------------------------------------------------------------


def break_network(context: FaultContext, strike: Strike) -> None:
    with context.lock:
        context.site.network.break_(strike.mode)
        try:
            context.pause(strike.seconds)
        finally:
            context.site.network.heal()


def provider(context: FaultContext, strike: Strike) -> None:
    """Changes how the email provider behaves from its next request on."""
    context.site.provider.script = EmailScript(strike.mode, hangs=1.0)


def rude_client(context: FaultContext, strike: Strike) -> None:
    """Aborts a merchant's request, then repeats it properly. Its prices must be applied once."""
    merchant = f"mch_{MERCHANTS}"
    source = random.Random(f"{context.seed}:{strike.number}")
    port = context.site.web_ports[int(strike.choice * 2)]
    with context.rude:
        body, prices, headers = write_request(merchant, context.filled.keys[merchant], source, strike.number)
        head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        length = f"Host: 127.0.0.1\r\nContent-Length: {len(body)}\r\n\r\n"
        whole = f"POST {PRICES} HTTP/1.1\r\n{head}{length}".encode() + body
        with suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=5) as client:
            if strike.mode == "slow loris":
                for byte in whole[:40]:
                    client.sendall(bytes([byte]))
                    context.pause(strike.seconds / 40)
            elif strike.mode == "stops in the body":
                client.sendall(whole[: len(whole) // 2])
                context.pause(min(strike.seconds, 1.0))
            else:
                client.sendall(whole)
        site = Connection(context.site.web_ports)
        send_prices(site, context.history, merchant, body, prices, headers, context.always)
        site.close()


# --- People -----------------------------------------------------------------------------------------------------


def redrive(context: FaultContext, strike: Strike) -> None:
    """Redrives the same dead letters by two clicks at once."""
    clicks = [threading.Thread(target=redrive_once, args=(context, f"operator-{n}")) for n in range(2)]
    for click in clicks:
        click.start()
    for click in clicks:
        click.join()


def redrive_once(context: FaultContext, by: str) -> list[int] | None:
    """Returns the ids of the dead letters that were acknowledged as redriven; None if the outcome is unknown."""
    note = context.history.note
    note(by, "redrive", "invoke")
    try:
        done = services.redrive(
            selection=Selection(fingerprint=MENDABLE),
            kind=DeadLetterDecision.REDRIVE,
            by=by,
            note="mended",
            now=timezone.now(),
            rate_per_second=500,
        )
    except DatabaseError as error:
        note(by, "redrive", "unknown", why=str(error)[:80])
        return None
    finally:
        close()
    note(by, "redrive", "ok", dead_letters=done.ids)
    return done.ids


def erase_account(context: FaultContext, strike: Strike) -> None:
    """Deletes a user's account, possibly while emails to the user are being sent."""
    with context.lock:
        people = sorted(context.filled.sessions)
        if len(people) < 20:
            raise NoTargetError("few are left")
        user = people[int(strike.choice * len(people))]
        del context.filled.sessions[user]
    by = f"user-{user}"
    try:
        person = User.objects.get(pk=user)
        context.history.note(by, "erase", "invoke", str(user), email=person.email)
        personal_data.erase_account(user=person)
    except DatabaseError as error:
        context.history.note(by, "erase", "unknown", str(user), why=str(error)[:80])
    else:
        context.history.note(by, "erase", "ok", str(user), email=person.email)
    finally:
        close()


# --- Around them ------------------------------------------------------------------------------------------------


def _pid(kept: SupervisedProcess) -> int:
    if kept.pid is None:
        raise NoTargetError(f"{kept.name} is not running")
    return kept.pid


def _working(kept: SupervisedProcess) -> int:
    """Returns the id of the worker below its supervisor."""
    below = [pid for pid in descendants(_pid(kept)) if pid != kept.pid]
    if not below:
        raise NoTargetError(f"{kept.name} is being started")
    return below[-1]


def _kill(pid: int) -> None:
    _signal(pid, signal.SIGKILL)


def _signal(pid: int, number: int) -> None:
    if not send_signal(pid, number):
        raise NoTargetError(f"{pid} is gone")


def _open_files(pid: int) -> int:
    return len(list(Path(f"/proc/{pid}/fd").iterdir()))


def _set(context: FaultContext, **settings: str) -> None:
    """Changes settings for new sessions, and ends all existing ones."""
    with context.superuser() as session:
        for name, value in settings.items():
            session.execute(f"ALTER DATABASE {DATABASE} SET {name} = '{value}'")
        session.execute(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {OTHERS}")


def _reset(context: FaultContext, *names: str) -> None:
    _until_done(context, *(f"ALTER DATABASE {DATABASE} RESET {name}" for name in names))


def _until_done(context: FaultContext, *statements: str) -> None:
    """Runs these statements as soon as the server is available, then ends all sessions with the old settings."""
    end = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE " + OTHERS

    def tried() -> bool:
        try:
            with context.site.server.connect(options=UNLIMITED) as session:
                for statement in (*statements, end):
                    session.execute(statement)
        except psycopg.Error:
            return False
        return True

    context.site.wait(tried, 120, "the server is as it was")


def close() -> None:
    with suppress(DatabaseError):
        connection.close()


FAULTS: dict[str, Callable[[FaultContext, Strike], None]] = {
    fault.__name__: fault
    for fault in (
        kill_worker,
        stop_postgres,
        end_backends,
        terminate_worker,
        pause_worker,
        cancel_backends,
        short_timeouts,
        break_network,
        take_all_slots,
        read_only,
        fill_disk,
        deadlock,
        lock_a_wine,
        pin_horizon,
        no_vacuum,
        kill_scheduler,
        kill_web,
        kill_monitor,
        provider,
        redrive,
        rude_client,
        few_files,
        erase_account,
    )
}
