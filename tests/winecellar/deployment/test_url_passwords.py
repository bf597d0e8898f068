"""A password in an address is read as it was meant, or refused with advice. No message shows it."""

import random
import string
from itertools import product
from urllib.parse import quote

import pytest

from winecellar.config import checks, database_url, email_url, parsers, payments_url
from winecellar.config.url_passwords import ADVICE

SIGNS = ["", *"@#/?[],:=&ä℀", "%be", "[x]"]
PASSWORDS = [f"{start}{one}Wine{two}7" for start, one, two in product(["", "2024", "Wine"], SIGNS, SIGNS)]


def escape_as_advised(password, read):
    """Follows the table in docs/hosting/settings.md, and escapes nothing else."""
    for sign, escape in [("%", "%25"), ("/", "%2F"), ("?", "%3F"), ("#", "%23")]:
        password = password.replace(sign, escape)
    if read is read_replica:
        return password.replace(",", "%2C")
    return password


def read_mail(password):
    url = f"smtp+tls://me:{password}@server.example:587"
    found = email_url.read(url, timeout=1)
    assert email_url.rate_limit(url) == 0
    return found["EMAIL_HOST_PASSWORD"], found["EMAIL_HOST"]


def read_database(password):
    found = database_url.read(f"postgres://me:{password}@server.example,second.example/cellar")
    return found["PASSWORD"], found["HOST"].removesuffix(",second.example")


def read_replica(password):
    (found,) = database_url.read_each(f"postgres://me:{password}@server.example/cellar".split(","))
    return found["PASSWORD"], found["HOST"]


@pytest.mark.parametrize("read", [read_mail, read_database, read_replica])
def test_a_password_is_read_as_meant_or_refused_with_advice_that_works(read):
    refusals = set()
    for password in PASSWORDS:
        try:
            assert read(password) == (password, "server.example")
        except ValueError as error:
            refusals.add(str(error))
        if password.isascii() or read is not read_mail:
            assert read(escape_as_advised(password, read)) == (password, "server.example")
            assert read(quote(password, safe="")) == (password, "server.example")
    assert refusals
    for refusal in refusals:
        assert ADVICE in refusal
        assert "wine" not in refusal.lower()


@pytest.mark.parametrize("read", [read_mail, read_database, read_replica])
def test_a_generated_password_that_is_escaped_as_advised_is_read_as_meant(read):
    generator = random.Random(1)
    for _ in range(200):
        password = "".join(generator.choices(string.ascii_letters + string.digits + string.punctuation, k=24))
        assert read(escape_as_advised(password, read)) == (password, "server.example")


@pytest.mark.parametrize("password", ["a[b]c", "a[b]%41", "a#b%23", "a[b]%23%", "100%[sure]"])
def test_a_database_password_that_is_plainly_not_escaped_is_read_as_written(password):
    assert read_database(password) == (password, "server.example")


@pytest.mark.parametrize(("written", "meant"), [("a[b]%23c", "a[b]#c"), ("a[b]c", "a[b]c")])
@pytest.mark.parametrize("rest", ["/db?host=%2Fsockets", "%2Fsockets/db", "[::1]:5432/db", "db.example?service=db"])
def test_a_database_password_changes_no_other_part_of_its_url(written, meant, rest):
    expected = database_url.read(f"postgres://me:plain@{rest}") | {"PASSWORD": meant}
    assert database_url.read(f"postgres://me:{written}@{rest}") == expected


def test_a_plus_in_the_name_of_a_database_stays_beside_a_password_with_brackets():
    assert database_url.read("postgres://me:a[b]c@db.example/red+white")["NAME"] == "red+white"


def test_only_a_database_can_have_a_password_that_is_not_ascii():
    assert read_database("Spät@lese#1")[0] == "Spät@lese#1"
    with pytest.raises(ValueError, match="only ASCII"):
        read_mail("Spätlese1")


@pytest.mark.parametrize(
    ("url", "name"),
    [
        ("postgres://me@corp:pw@db.example/wine@home?sslrootcert=/home/me@corp/ca.pem", "wine@home"),
        ("postgres://db.example:5432/wine?user=me@corp&password=p@ss/word", "wine"),
        ("postgres://me:pw@//home/me@corp/sockets/wine", "wine"),
    ],
)
def test_other_parts_of_a_database_url_may_have_an_at_sign(url, name):
    assert database_url.read(url)["NAME"] == name


def test_other_parts_of_other_addresses_may_have_an_at_sign():
    found = email_url.read("smtp://me@a.example:p@ss@mail.example:587/?from=me@a.example&tls=true", timeout=1)
    assert (found["EMAIL_HOST_USER"], found["EMAIL_HOST_PASSWORD"]) == ("me@a.example", "p@ss")
    for url in ("https://hooks.example:8443/one@two/hook", "http://nas:8080?to=me@a.example"):
        assert parsers.parse_http_url(url) == url


@pytest.mark.parametrize("key", ["sk@Wine#1", "sk@a:Wine/1"])
def test_no_part_of_a_payment_key_becomes_the_server(key):
    with pytest.raises(ValueError, match="%23 for #") as raised:
        payments_url.read(f"stripe://{key}@")
    assert "Wine" not in str(raised.value)


@pytest.mark.parametrize("password", ["P@ssword#1", "2024?Wine", "/Wine"])
def test_no_part_of_a_login_becomes_the_server_of_a_webhook(password):
    with pytest.raises(ValueError, match="without a user name and password"):
        parsers.parse_http_url(f"https://me:{password}@hooks.example/alarms")


def test_a_password_that_is_not_sent_gets_a_warning(settings):
    settings.ALARM_WEBHOOK_URL = "https://me:Wine@hooks.example/alarms"
    settings.MONITOR_PING_URL = "https://ping.example/me@home"
    (warning,) = checks.check_unsent_passwords()
    assert warning.msg == "ALARM_WEBHOOK_URL has a user name or password, which the site does not send."
