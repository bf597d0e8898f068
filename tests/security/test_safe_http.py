"""Posting to an address that a stranger chose: what it reaches, and how it ends."""

import ipaddress
import socket
from pathlib import Path

import pytest
from django.test import override_settings

from jobs.lib.http.client import NoAnswerError
from security.safe_http import RefusedAddressError, get, is_public, post, read_url
from tests.helpers.alerts.receiver import (
    Behaviour,
    answers,
    breaks_off,
    drips,
    receiving,
    refuse_to_connect,
    resolve_to,
)
from tests.helpers.time_limits import WAIT_TIMEOUT

PRIVATE = [
    *("127.0.0.1", "127.1.2.3", "0.0.0.0", "10.0.0.1", "172.16.0.1", "192.168.1.1", "100.64.0.1", "169.254.169.254"),
    *("192.0.2.1", "198.18.0.1", "224.0.0.1", "240.0.0.1", "255.255.255.255"),
    *("::", "::1", "fe80::1", "fe80::1%eth0", "fc00::1", "fd12::1", "fec0::1", "ff02::1", "2001:db8::1", "::127.0.0.1"),
    # Those with an IPv4 address inside: mapped, 6to4, NAT64, and Teredo, whose client stands there inverted.
    *("::ffff:127.0.0.1", "::ffff:10.0.0.1", "2002:7f00:1::", "2002:a00:1::1", "64:ff9b::a00:1", "64:ff9b::7f00:1"),
    "2001:0:808:808::f5ff:fffe",
    # Reserved by IANA, and missing from the lists of some versions of Python.
    *("192.0.0.9", "192.88.99.1", "2001:1::1", "2001:20::1", "3fff::1", "5f00::1", "64:ff9b:1::1"),
]


@pytest.mark.parametrize("address", PRIVATE)
def test_private_and_reserved_addresses_are_not_public(address: str) -> None:
    assert not is_public(address)


def test_reserved_addresses_do_not_depend_on_the_version_of_python(monkeypatch: pytest.MonkeyPatch) -> None:
    """A version of Python that calls every address global, or none, changes nothing."""
    for kind in (ipaddress.IPv4Address, ipaddress.IPv6Address):
        for verdict in (True, False):
            for name in ("is_global", "is_private", "is_reserved", "is_multicast", "is_link_local", "is_loopback"):
                monkeypatch.setattr(kind, name, verdict)
            assert not any(map(is_public, PRIVATE))
            assert is_public("8.8.8.8")
            assert is_public("2606:4700::1111")


@pytest.mark.parametrize(
    "address", ["8.8.8.8", "93.184.215.14", "2606:4700::1111", "::ffff:8.8.8.8", "64:ff9b::808:808"]
)
def test_internet_addresses_are_public(address: str) -> None:
    assert is_public(address)


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("http://hooks.example.org/", "must start with https://"),
        ("ftp://hooks.example.org/", "must start with https://"),
        ("https://", "has no host name"),
        ("https:///path", "has no host name"),
        ("https://me:secret@hooks.example.org/", "user name and password"),
        ("https://hooks.example.org:22/", "Port 22"),
        ("https://hooks.example.org:99999/", "not a valid web address"),
        ("https://hooks.example.org:x/", "not a valid web address"),
        ("https://[::1/", "not a valid web address"),
        ("https://127.0.0.1/", "not on the public internet"),
        ("https://[::ffff:10.0.0.1]/", "not on the public internet"),
        ("https://hooks.example.org/a b", "invalid character"),
        ("https://hooks.example.org/\r\nHost: x", "invalid character"),
        ("https://good.example\\@evil.example/", "invalid character"),
        ("https://höoks.example.org/", "Percent-encode it"),
        ("https://h%C3%B6oks.example.org/", "begins with xn--"),
        ("https://hooks.example.org/" + "a" * 500, "at most 500"),
    ],
)
def test_an_invalid_url_is_refused_with_a_reason(url: str, expected: str) -> None:
    with pytest.raises(RefusedAddressError, match=expected):
        read_url(url)


@pytest.mark.parametrize("addresses", [["10.0.0.1"], ["::1"], ["8.8.8.8", "192.168.0.1"]])
def test_a_host_with_any_private_address_is_not_connected_to(
    monkeypatch: pytest.MonkeyPatch, addresses: list[str]
) -> None:
    resolve_to(monkeypatch, *addresses)
    refuse_to_connect(monkeypatch)
    with pytest.raises(RefusedAddressError):
        post("https://rebound.example/", b"{}", {}, seconds=WAIT_TIMEOUT)


@pytest.mark.parametrize("url", ["https://2130706433/", "https://0x7f.1/", "https://127.1/", "https://localhost/"])
def test_other_notations_of_loopback_are_refused(url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    refuse_to_connect(monkeypatch)
    with pytest.raises((RefusedAddressError, NoAnswerError)) as refused:
        post(url, b"{}", {}, seconds=WAIT_TIMEOUT)
    assert "public" in str(refused.value) or "not known" in str(refused.value)


def test_the_checked_address_is_connected_to_without_a_second_lookup(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A second answer of the name server would be the attacker's chance."""
    with receiving(tmp_path, monkeypatch) as receiver:
        asked = resolve_to(monkeypatch, "127.0.0.1")
        answer = post(receiver.url, b'{"a":1}', {"X-Ours": "1"}, seconds=WAIT_TIMEOUT)
        assert answer.status == 204
        assert asked == ["hooks.test"]
        ((line, headers, body),) = receiver.requests
    assert line == "POST /told?by=winecellar HTTP/1.1"
    assert headers["host"] == f"hooks.test:{receiver.port}"
    assert (headers["x-ours"], body) == ("1", b'{"a":1}')


def test_redirects_are_not_followed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with receiving(tmp_path, monkeypatch, answers(302, "Location: https://127.0.0.1/admin")) as receiver:
        assert post(receiver.url, b"{}", {}, seconds=WAIT_TIMEOUT).status == 302
        assert receiver.connections == 1


def test_a_certificate_for_another_name_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with receiving(tmp_path, monkeypatch) as receiver:
        with pytest.raises(NoAnswerError, match="certificate is not valid"):
            post(f"https://other.test:{receiver.port}/", b"{}", {}, seconds=WAIT_TIMEOUT)
        assert not receiver.requests


def test_proxy_settings_are_ignored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.create_server(("127.0.0.1", 0)) as proxy, receiving(tmp_path, monkeypatch) as receiver:
        monkeypatch.setenv("HTTPS_PROXY", f"http://127.0.0.1:{proxy.getsockname()[1]}")
        assert post(receiver.url, b"{}", {}, seconds=WAIT_TIMEOUT).status == 204


@pytest.mark.slow
def test_a_slow_response_ends_at_the_time_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The suite's own time limit fails it if the drip is waited for."""
    with receiving(tmp_path, monkeypatch, drips) as receiver, pytest.raises(NoAnswerError):
        post(receiver.url, b"{}", {}, seconds=0.5)


@pytest.mark.slow
def test_a_silent_tls_handshake_ends_at_the_time_limit() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        server = f"127.0.0.1:{silent.getsockname()[1]}"
        with override_settings(ALLOWED_PRIVATE_SERVERS=[server]), pytest.raises(NoAnswerError):
            post(f"https://{server}/", b"{}", {}, seconds=0.5)


def test_an_incomplete_response_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with receiving(tmp_path, monkeypatch, breaks_off) as receiver, pytest.raises(NoAnswerError):
        post(receiver.url, b"{}", {}, seconds=WAIT_TIMEOUT)


@pytest.mark.parametrize(
    ("header", "seconds"),
    [
        ("120", 120.0),
        ("soon", 0.0),
        ("-5", 0.0),
        ("9" * 30, 86_400.0),  # at most a day
        ("Sat, 14 Mar 2099 08:00:00 GMT", 86_400.0),
    ],
)
def test_retry_after_is_seconds_or_a_date(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, header: str, seconds: float
) -> None:
    with receiving(tmp_path, monkeypatch, answers(503, f"Retry-After: {header}")) as receiver:
        answer = post(receiver.url, b"{}", {}, seconds=WAIT_TIMEOUT)
    assert (answer.status, answer.retry_after) == (503, seconds)


def answering(body: bytes, *headers: str) -> Behaviour:
    text = "\r\n".join(["HTTP/1.1 200 OK", *headers, "", ""])
    return lambda encrypted: encrypted.sendall(text.encode() + body)


def test_a_download_is_read_up_to_its_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with receiving(tmp_path, monkeypatch, answering(b"12345")) as receiver:
        assert get(receiver.url, {}, seconds=WAIT_TIMEOUT, max_bytes=5).body == b"12345"
        with pytest.raises(NoAnswerError, match="longer than 4 bytes"):
            get(receiver.url, {}, seconds=WAIT_TIMEOUT, max_bytes=4)


def test_a_download_that_breaks_off_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with (
        receiving(tmp_path, monkeypatch, answering(b"123", "Content-Length: 5")) as receiver,
        pytest.raises(NoAnswerError, match="connection was lost"),
    ):
        get(receiver.url, {}, seconds=WAIT_TIMEOUT, max_bytes=100)


@pytest.mark.slow
def test_only_the_named_server_is_allowed_in_spite_of_its_address() -> None:
    with socket.create_server(("127.0.0.1", 0)) as named, socket.create_server(("127.0.0.1", 0)) as other:
        with override_settings(ALLOWED_PRIVATE_SERVERS=[f"127.0.0.1:{named.getsockname()[1]}"]):
            with pytest.raises(RefusedAddressError):
                get(f"http://127.0.0.1:{other.getsockname()[1]}/", {}, seconds=WAIT_TIMEOUT, max_bytes=5)
            with pytest.raises(RefusedAddressError):
                get(f"http://localhost:{other.getsockname()[1]}/", {}, seconds=WAIT_TIMEOUT, max_bytes=5)
        other.setblocking(False)
        with pytest.raises(BlockingIOError):  # nobody has connected
            other.accept()
