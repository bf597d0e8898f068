"""Simulates a mail server that delivers nothing and shows the emails in the browser. Imports no Django.

    python -m winecellar.demo.stubs.mail_server --smtp-port 0 --web-port 8025 --log var/demo/mail.jsonl

It accepts emails by SMTP and by an API like Resend's (mail_api.py), and prints its ports as one JSON line; port 0 takes
a free one. With `--brownout 30:60`, every third email hangs and is refused from second 30 on, for a minute.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import signal
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from email.message import EmailMessage
from email.utils import parseaddr
from pathlib import Path
from typing import Any

from aiosmtpd.smtp import SMTP, Envelope, Session

from winecellar.demo.stubs.mail_api import AcceptedEmails, EmailApiServer
from winecellar.demo.stubs.mail_pages import MailboxServer
from winecellar.demo.stubs.mail_store import Mailbox
from winecellar.demo.stubs.scripts import EmailScript

MAX_EMAIL_SIZE = 2_000_000
BROWNOUT_HANG_SECONDS = 8.0
BROWNOUT_FAILS_EVERY = 3  # emails


@dataclass(frozen=True)
class Brownout:
    """Seconds since the server started."""

    start: float
    duration: float

    @classmethod
    def parse(cls, text: str) -> Brownout:
        start, duration = map(float, text.split(":"))
        return cls(start, duration)


class SmtpHandler:
    """Receives each email from aiosmtpd."""

    def __init__(self, mailbox: Mailbox, brownouts: Sequence[Brownout] = ()) -> None:
        self._mailbox = mailbox
        self._brownouts = brownouts
        self._started_at = time.monotonic()
        self._brownout_emails = 0

    async def handle_DATA(self, server: SMTP, session: Session, envelope: Envelope) -> str:  # noqa: N802
        if self._should_fail():
            await asyncio.sleep(BROWNOUT_HANG_SECONDS)
            return "451 try again later"
        content = envelope.content or b""
        self._mailbox.add(
            content if isinstance(content, bytes) else content.encode(),
            sender=envelope.mail_from or "",
            recipients=list(envelope.rcpt_tos),
            received_at=datetime.now(UTC),
        )
        return "250 kept"

    def _should_fail(self) -> bool:
        """Uses a counter instead of randomness, so that every run has the same number of failures."""
        seconds = time.monotonic() - self._started_at
        if not any(brownout.start <= seconds < brownout.start + brownout.duration for brownout in self._brownouts):
            return False
        self._brownout_emails += 1
        return self._brownout_emails % BROWNOUT_FAILS_EVERY == 0


async def serve(*, smtp_port: int, web_port: int, api_port: int, log: Path, brownouts: Sequence[Brownout] = ()) -> None:
    """Serves until SIGTERM or SIGINT. Raises OSError for a port in use."""
    mailbox = Mailbox(log)
    loop = asyncio.get_running_loop()
    stopped = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stopped.set)
    web = MailboxServer(web_port, mailbox)
    handler = SmtpHandler(mailbox, brownouts)
    smtp = await loop.create_server(
        lambda: SMTP(handler, data_size_limit=MAX_EMAIL_SIZE, hostname="localhost", ident="winecellar demo", loop=loop),
        "127.0.0.1",
        smtp_port,
    )
    accepted = AcceptedEmails(log.with_suffix(".keys.jsonl"), lambda email: add_api_email(mailbox, email))
    api = EmailApiServer(api_port, accepted, EmailScript())
    ports = {"smtp_port": smtp.sockets[0].getsockname()[1], "web_port": web.port, "api_port": api.port}
    for server in (web, api):
        server.start()
    print(json.dumps(ports), flush=True)
    await stopped.wait()
    smtp.close()
    for server in (web, api):
        server.shutdown()
        server.server_close()
    mailbox.close()


def add_api_email(mailbox: Mailbox, email: dict[str, Any]) -> None:
    """Stores an email from the API as the message that a provider would send."""
    message = EmailMessage()
    message["From"], message["To"], message["Subject"] = email["from"], ", ".join(email["to"]), email["subject"]
    for name, value in email.get("headers", {}).items():
        message[name] = value
    message.set_content(email.get("text", ""))
    if "html" in email:
        message.add_alternative(email["html"], subtype="html")
    sender, *recipients = (parseaddr(address)[1] for address in (email["from"], *email["to"]))
    mailbox.add(message.as_bytes(), sender=sender, recipients=recipients, received_at=datetime.now(UTC))


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m winecellar.demo.stubs.mail_server", description=__doc__)
    parser.add_argument("--smtp-port", type=int, default=0)
    parser.add_argument("--web-port", type=int, default=0)
    parser.add_argument("--api-port", type=int, default=0)
    parser.add_argument("--log", type=Path, required=True)
    parser.add_argument(
        "--brownout", type=Brownout.parse, action="append", default=[], help="start:duration in seconds"
    )
    options = parser.parse_args(arguments)
    try:
        asyncio.run(
            serve(
                smtp_port=options.smtp_port,
                web_port=options.web_port,
                api_port=options.api_port,
                log=options.log,
                brownouts=options.brownout,
            )
        )
    except OSError as error:
        print(f"The mail server cannot listen: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
