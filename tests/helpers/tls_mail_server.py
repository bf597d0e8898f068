"""Runs a mail server on loopback that is as demanding as a provider: STARTTLS, a login, a delay and limits."""

from __future__ import annotations

import asyncio
import logging
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult, LoginPassword

from tests.helpers.certificates import issue

LOGIN = LoginPassword(b"cellar", b"secret")
TOO_MANY_CONNECTIONS = "421 4.7.0 localhost Error: too many connections from 127.0.0.1"  # as Postfix words it
logging.getLogger("mail.log").setLevel(logging.ERROR)  # aiosmtpd warns of its own code at each login


class TlsMailServer:
    """`handler` has aiosmtpd's hooks. Each reply waits for `delay` seconds. Clients have to trust `certificate`."""

    def __init__(self, folder: Path, handler: object, delay: float) -> None:
        self.handler = handler
        self.delay = delay
        self.software = "ESMTP"
        self.max_connections = 1_000
        self.refusal = TOO_MANY_CONNECTIONS  # of any further connection; if empty, the server only hangs up
        self.certificate = issue(folder / "mail-server.pem", "localhost").pem
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(self.certificate)
        self.loop = asyncio.new_event_loop()
        self.port = 0
        self.connections: set[_Dialogue] = set()
        self.most_connections = 0
        self.logins = 0
        self.quits = 0

    @property
    def url(self) -> str:
        return f"smtp+tls://{LOGIN.login.decode()}:{LOGIN.password.decode()}@localhost:{self.port}"

    def hang_up(self, last_words: str = "") -> None:
        """Ends all connections."""

        async def end_all() -> None:
            for dialogue in list(self.connections):
                if last_words:
                    await dialogue.push(last_words)
                dialogue.abort()

        asyncio.run_coroutine_threadsafe(end_all(), self.loop).result()

    def log_in(self, server: Any, session: Any, envelope: Any, mechanism: str, login: Any) -> AuthResult:
        self.logins += 1
        return AuthResult(success=login == LOGIN, handled=False)


class _Dialogue(SMTP):
    def __init__(self, server: TlsMailServer) -> None:
        super().__init__(
            server.handler,
            hostname="localhost",
            ident=server.software,
            tls_context=server.context,
            require_starttls=True,
            auth_required=True,
            authenticator=server.log_in,
            loop=server.loop,
        )
        self._server = server
        self._is_refused = len(server.connections) >= server.max_connections
        if not self._is_refused:
            server.connections.add(self)
            server.most_connections = max(server.most_connections, len(server.connections))

    async def push(self, status: Any) -> None:
        if self._is_refused:
            if self._server.refusal:
                await super().push(self._server.refusal)
            self.abort()
            return
        is_last_line = status[3:4] != "-"
        if self._server.delay and is_last_line:
            await asyncio.sleep(self._server.delay)
        await super().push(status)

    async def smtp_QUIT(self, arg: Any) -> None:  # noqa: N802
        self._server.quits += 1
        self._server.connections.discard(self)
        await super().smtp_QUIT(arg)

    def connection_lost(self, error: Exception | None) -> None:
        self._server.connections.discard(self)
        super().connection_lost(error)

    def abort(self) -> None:
        self._server.connections.discard(self)
        if isinstance(self.transport, asyncio.Transport):
            self.transport.abort()


@contextmanager
def tls_mail_server(folder: Path, handler: object, *, delay: float = 0.0) -> Iterator[TlsMailServer]:
    """Runs the server in a thread."""
    server = TlsMailServer(folder, handler, delay)
    loop = server.loop
    listener = loop.run_until_complete(loop.create_server(lambda: _Dialogue(server), "127.0.0.1", 0))
    server.port = listener.sockets[0].getsockname()[1]
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    try:
        yield server
    finally:
        loop.call_soon_threadsafe(listener.close)
        server.hang_up()
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.run_until_complete(_cancel_other_tasks())
        loop.close()


async def _cancel_other_tasks() -> None:
    tasks = asyncio.all_tasks() - {asyncio.current_task()}
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
