"""Tests the simulated mail server: it receives emails by SMTP and API, shows them by HTTP and logs them."""

import asyncio
import http.client
import json
import re
import signal
import smtplib
import socket
import subprocess
import sys
import time
from datetime import UTC, datetime
from email.message import EmailMessage
from types import SimpleNamespace

import pytest

from winecellar.demo.stubs import mail_server
from winecellar.demo.stubs.mail_store import MAX_EMAILS, Mailbox, MailLog

SECONDS = 20


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Starts a server, and checks that SIGTERM ends it cleanly."""
    log = tmp_path_factory.mktemp("server") / "mail.jsonl"
    process = subprocess.Popen(
        [sys.executable, "-m", "winecellar.demo.stubs.mail_server", "--log", str(log)],
        stdout=subprocess.PIPE,
        text=True,
    )
    ports = json.loads(process.stdout.readline())
    yield SimpleNamespace(**ports, log=log, process=process)
    process.send_signal(signal.SIGTERM)
    assert process.wait(SECONDS) == 0


def compose(subject="Ch. Montrose 2016 is $154.00 at Quenby & Ostler", **parts):
    mail = EmailMessage()
    mail["From"] = "Winecellar <alerts@winecellar.example>"
    mail["To"] = "demo@winecellar.example"
    mail["Subject"] = subject
    mail["Message-ID"] = "<alert-7.evt_1@winecellar.example>"
    mail["X-Winecellar-Event-ID"] = "evt_1"
    mail["X-Winecellar-Alert-ID"] = "7"
    mail.set_content(parts.get("text", "It is $154.00 now.\n\nhttp://127.0.0.1:8000/wines/wn_4417.\n"))
    if "html" in parts:
        mail.add_alternative(parts["html"], subtype="html")
    return mail


def send(server, mail):
    with smtplib.SMTP("127.0.0.1", server.smtp_port, timeout=SECONDS) as smtp:
        smtp.send_message(mail)


def get(server, path, host="127.0.0.1"):
    connection = http.client.HTTPConnection("127.0.0.1", server.web_port, timeout=SECONDS)
    connection.request("GET", path, headers={"Host": f"{host}:{server.web_port}"})
    response = connection.getresponse()
    body = response.read().decode()
    connection.close()
    return SimpleNamespace(status=response.status, headers=response.headers, body=body)


def newest(server):
    """Returns the path of the newest email."""
    return re.search(r'href="(/mail/[0-9]+)"', get(server, "/").body)[1]


@pytest.mark.slow
def test_list_is_newest_first_and_reloads_itself(server):
    send(server, compose(subject="The first"))
    send(server, compose(subject="The second"))
    page = get(server, "/")
    assert page.status == 200
    assert page.body.index("The second") < page.body.index("The first")
    assert '<meta http-equiv="refresh"' in page.body


def test_email_page_shows_headers_text_and_sandboxed_html(server):
    send(server, compose(html="<html><head><title>x</title></head><body><p>It is <b>$154.00</b></p></body></html>"))
    path = newest(server)
    page = get(server, path).body
    assert "Ch. Montrose 2016 is $154.00 at Quenby &amp; Ostler" in page
    assert "&lt;alert-7.evt_1@winecellar.example&gt;" in page
    assert "It is $154.00 now." in page
    assert 'href="http://127.0.0.1:8000/wines/wn_4417"' in page, "a link without its full stop"
    assert re.search(rf'<iframe [^>]*src="{path}/html" sandbox="[^"]*"', page)
    assert "allow-scripts" not in page
    assert 'http-equiv="refresh"' not in page, "only the list reloads"
    part = get(server, f"{path}/html")
    assert "<b>$154.00</b>" in part.body
    assert "script-src" not in part.headers["Content-Security-Policy"]
    assert "default-src 'none'" in part.headers["Content-Security-Policy"]
    assert "sandbox" in part.headers["Content-Security-Policy"]


def test_subject_and_text_are_escaped(server):
    send(server, compose(subject="<script>alert(1)</script>", text="</pre><script>alert(2)</script>"))
    assert "<script" not in get(server, "/").body
    page = get(server, newest(server))
    assert "<script" not in page.body
    assert "&lt;script&gt;alert(2)" in page.body
    assert "script-src" not in page.headers["Content-Security-Policy"]
    assert "default-src 'none'" in page.headers["Content-Security-Policy"]


def test_each_email_is_logged(server):
    log = MailLog(server.log)
    log.read_new()
    before = datetime.now(UTC)
    send(server, compose(subject="Château d’Yquem 2015 is $199.00"))
    (mail,) = log.read_new()
    assert (mail.event_id, mail.alert_id) == ("evt_1", 7)
    assert mail.message_id == "<alert-7.evt_1@winecellar.example>"
    assert mail.to == "demo@winecellar.example"
    assert mail.subject == "Château d’Yquem 2015 is $199.00"
    assert before <= mail.received_at <= datetime.now(UTC)
    assert log.read_new() == []


def test_malformed_emails_are_accepted(server):
    log = MailLog(server.log)
    log.read_new()
    malformed = [
        b"",
        b"no header at all",
        b"Subject: =?nonsense?b?!!?=\r\nContent-Type: text/plain; charset=klingon\r\n\r\n\xff",
    ]
    with smtplib.SMTP("127.0.0.1", server.smtp_port, timeout=SECONDS) as smtp:
        for content in malformed:
            smtp.sendmail("a@x.example", ["b@x.example"], content)
    assert [mail.alert_id for mail in log.read_new()] == [None] * 3
    assert get(server, newest(server)).status == 200
    assert "(no subject)" in get(server, "/").body


@pytest.mark.parametrize(
    "path", ["/mail/99999", "/mail/0/html", "/mail/x", "/etc/passwd", "/mail/999999999999999999999"]
)
def test_missing_pages_are_a_404(server, path):
    assert get(server, path).status == 404


def test_requests_for_another_host_are_refused(server):
    send(server, compose(subject="Confidential"))
    answer = get(server, "/", host="evil.example")
    assert answer.status == 421
    assert "Confidential" not in answer.body


def test_ports_are_open_on_this_machine_only(server):
    others = {info[4][0] for info in socket.getaddrinfo(socket.gethostname(), None, socket.AF_INET)} - {"127.0.0.1"}
    for address in others:
        for port in (server.smtp_port, server.web_port):
            with socket.socket() as probe:
                assert probe.connect_ex((address, port)) != 0


@pytest.mark.slow
@pytest.mark.parametrize("option", ["--smtp-port", "--web-port"])
def test_port_in_use_is_reported_with_exit_code_2(server, tmp_path, option):
    taken = {"--smtp-port": server.smtp_port, "--web-port": server.web_port}[option]
    done = subprocess.run(
        [sys.executable, "-m", "winecellar.demo.stubs.mail_server", option, str(taken), "--log", tmp_path / "m"],
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    assert done.returncode == 2
    assert "cannot listen" in done.stderr


def test_every_third_email_fails_during_a_brownout(tmp_path, monkeypatch):
    monkeypatch.setattr(mail_server, "BROWNOUT_HANG_SECONDS", 0)
    handler = mail_server.SmtpHandler(Mailbox(tmp_path / "mail.jsonl"), [mail_server.Brownout.parse("10:5")])
    envelope = SimpleNamespace(content=compose().as_bytes(), mail_from="a@b.example", rcpt_tos=["c@d.example"])
    statuses = []
    for second in (0, 9, *[10] * 6, 16):
        handler._started_at = time.monotonic() - second
        statuses.append(asyncio.run(handler.handle_DATA(None, None, envelope))[:3])
    assert statuses == ["250", "250", "250", "250", "451", "250", "250", "451", "250"]
    assert handler._mailbox.count == 7


def test_mailbox_keeps_the_newest_emails_and_logs_all(tmp_path):
    mailbox = Mailbox(tmp_path / "mail.jsonl")
    for number in range(MAX_EMAILS + 3):
        mailbox.add(f"Subject: {number}\r\n\r\nx".encode(), sender="a", recipients=["b"], received_at=datetime.now(UTC))
    assert len(mailbox.newest_first()) == MAX_EMAILS
    assert mailbox.newest_first()[0].subject == str(MAX_EMAILS + 2)
    assert mailbox.get(1) is None
    assert mailbox.count == len(MailLog(tmp_path / "mail.jsonl").read_new()) == MAX_EMAILS + 3


def test_half_written_line_is_read_when_complete(tmp_path):
    path = tmp_path / "mail.jsonl"
    mailbox = Mailbox(path)
    mailbox.add(b"Subject: one\r\n\r\n", sender="a", recipients=["b"], received_at=datetime.now(UTC))
    whole = path.read_bytes()
    path.write_bytes(whole[:20])
    log = MailLog(path)
    assert log.read_new() == []
    path.write_bytes(whole)
    assert [mail.subject for mail in log.read_new()] == ["one"]


def test_missing_log_has_no_emails(tmp_path):
    assert MailLog(tmp_path / "none").read_new() == []


@pytest.mark.slow
def test_email_from_the_api_is_logged_once_per_idempotency_key(server):
    mail = {
        "from": "Winecellar <alerts@winecellar.example>",
        "to": ["Demo <demo@winecellar.example>"],
        "subject": "By the API",
        "text": "It is $154.00 now.",
        "html": "<p>It is $154.00 now.</p>",
        "headers": {"Message-ID": "<alert-8.evt_2@winecellar.example>", "X-Winecellar-Event-ID": "evt_2"},
    }
    for _ in range(2):
        connection = http.client.HTTPConnection("127.0.0.1", server.api_port, timeout=SECONDS)
        headers = {"Authorization": "Bearer demo", "Idempotency-Key": "alert-8.evt_2@winecellar.example"}
        connection.request("POST", "/emails", json.dumps(mail), headers)
        assert connection.getresponse().status == 200
        connection.close()
    lines = [line for line in map(json.loads, server.log.read_text().splitlines()) if line["event_id"] == "evt_2"]
    assert [(line["message_id"], line["to"]) for line in lines] == [
        ("<alert-8.evt_2@winecellar.example>", ["demo@winecellar.example"])
    ]
