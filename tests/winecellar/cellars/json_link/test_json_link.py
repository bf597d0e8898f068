"""The secret link that gives a cellar as JSON: its format, who can read it, and when it ends."""

import json
import re
from collections.abc import Callable

import pytest
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from tests import ROOT
from tests.helpers.accounts import mail_to, mails
from tests.helpers.cast import person, wine
from tests.helpers.cellars.cast import bottle, cellar, offered
from tests.helpers.cellars.household.cast import browser, get, member, post
from winecellar.accounts.models import User
from winecellar.accounts.personal_data.exporting import export
from winecellar.accounts.services import set_password
from winecellar.cellars.json_link import document
from winecellar.cellars.models import Author, Bottle, JsonLink

pytestmark = [pytest.mark.django_db, pytest.mark.slow]

MANUAL = ROOT / "docs/using/cellar-json.md"


def create_link(client: Client) -> str:
    (path,) = re.findall(r"/cellar/json/[\w-]{43}", post(client, "/cellar/settings/link"))
    return str(path)


def status(link: str) -> int:
    return Client().get(link).status_code


def test_the_link_gives_the_example_of_the_manual() -> None:
    offered("154.50")
    place = {"location": "Garage", "bin": "A3", "drink_from": 2046, "drink_until": 2060}
    bottle(wine(), pk=81, quantity=6, note="Private", store="Secret shop", paid="99", **place)
    bottle(quantity=0, on_order=3)
    bottle(inside=cellar("bob"))
    (example,) = re.findall(r"```json\n(.*?)```", MANUAL.read_text(), re.DOTALL)
    assert Client().get(create_link(browser("alice"))).json() == json.loads(example)


def test_drink_next_has_ready_bottles_with_their_value_and_its_source() -> None:
    year = timezone.now().year
    bottle(name="Ready", drink_from=year - 1, drink_until=year + 1, own_value="12.30", quantity=2)
    bottle(name="Young", drink_from=year + 5, paid="20")
    bottle(name="Valued", imported_value="30")
    bottle(name="Unvalued")
    found = Client().get(create_link(browser("alice"))).json()
    assert [(row["title"], row["bottle_value"]) for row in found["drink_next"]] == [("Ready", 12.3)]
    assert [row["value_source"] for row in found["bottles"]] == ["own", "paid", "imported", "none"]
    assert found["value"] == {"amount": 74.6, "currency": "USD", "unvalued_bottles": 1}
    assert found["totals"]["by_colour"]["unknown"] == 5


def test_following_next_gives_each_row_once_even_if_one_is_deleted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(document, "PAGE_SIZE", 2)
    ids = [bottle().pk for _ in range(4)]
    first = Client().get(create_link(browser("alice"))).json()
    Bottle.objects.filter(pk=ids[0]).delete()
    second = Client().get(first["next"]).json()
    assert [row["id"] for row in first["bottles"] + second["bottles"]] == ids
    assert (first["totals"]["bottles"], second["next"]) == (4, None)


@pytest.mark.expensive
def test_more_bottles_take_no_more_queries() -> None:
    link, counts = create_link(browser("alice")), []
    for added in (1, 10):
        for _ in range(added):
            bottle(wine(), drink_from=2000)
        status(link)  # works out the facts
        with CaptureQueriesContext(connection) as queries:
            status(link)
        counts.append(len(queries))
    assert counts[0] == counts[1]


def test_a_wrong_page_is_refused_with_a_reason() -> None:
    link = create_link(browser("alice"))
    for after in ("", "-1", "x", "²", "9" * 19, "%00"):
        response = Client().get(f"{link}?after={after}")
        assert (response.status_code, "`next`" in response.json()["error"]) == (400, True)


def test_the_link_only_reads_and_is_neither_cached_nor_indexed_nor_passed_on() -> None:
    link = create_link(browser("alice"))
    assert Client().post(link).status_code == 405
    for response in (Client().get(link), Client().get("/cellar/json/wrong")):
        assert {"no-store", "private"} <= set(response["Cache-Control"].split(", "))
        assert (response["Referrer-Policy"], response["X-Robots-Tag"]) == ("no-referrer", "noindex, nofollow")
        assert not response.cookies


def test_the_key_is_shown_once_and_kept_nowhere() -> None:
    alice = browser("alice")
    key = create_link(alice).rpartition("/")[2]
    email = mail_to(person().email)
    assert email.subject == "You have a new link to your cellar"
    assert "can see your bottles, where they are and what they are worth" in email.body
    data = "".join(export(person=person(), now=timezone.now()))
    for text in (get(alice, "/cellar/settings"), str(list(JsonLink.objects.values())), email.body, data):
        assert key not in text
    assert JsonLink.objects.get().token_sha256 not in data


def test_an_unconfirmed_address_gets_no_email() -> None:
    person(confirmed=False)
    assert status(create_link(browser("alice"))) == 200
    assert mails() == []


ENDINGS: dict[str, Callable[[Client], object]] = {
    "revoked": lambda bob: post(bob, "/cellar/settings/link/revoke"),
    "replaced": create_link,
    "new password": lambda _: set_password(user=person("bob"), password="a long new password"),
    "closed account": lambda _: User.objects.filter(pk=person("bob").pk).update(is_active=False),
    "erased account": lambda _: person("bob").delete(),
    "left": lambda bob: post(bob, "/cellar/household/leave"),
    "removed": lambda _: post(
        browser("alice"), f"/cellar/household/members/{Author.objects.get(name='Bobby').pk}/remove"
    ),
}


@pytest.mark.cases(3)
@pytest.mark.parametrize("ending", ENDINGS)
def test_a_members_link_ends_and_the_owners_stays(ending: str) -> None:
    bottle(quantity=3)
    bob = member("bob")
    owners, members = create_link(browser("alice")), create_link(bob)
    assert Client().get(members).json()["totals"]["bottles"] == 3
    ENDINGS[ending](bob)
    assert (status(owners), status(members)) == (200, 404)


def test_joining_again_does_not_revive_a_link() -> None:
    link = create_link(member("bob"))
    with connection.cursor() as cursor:  # as a release does that does not know of links
        cursor.execute("DELETE FROM cellars_membership")
    assert "Create JSON link" in get(member("bob"), "/cellar/settings")
    assert status(link) == 404


def test_a_link_to_ones_own_cellar_never_shows_a_shared_one() -> None:
    bottle(quantity=3)
    link = create_link(browser("bob"))
    bob = member("bob")
    assert status(link) == 404
    post(bob, "/cellar/household/leave")
    assert Client().get(link).json()["totals"]["bottles"] == 0


@pytest.mark.parametrize(("rates", "expected"), [("2/h/key", [200, 200, 429, 404]), ("2/h/ip", [200, 200, 429, 429])])
def test_too_many_requests_have_to_wait(settings, rates: str, expected: list[int]) -> None:
    settings.CELLAR_JSON_RATES = rates
    link = create_link(browser("alice"))
    assert [status(each) for each in (link, link, link, "/cellar/json/guessed")] == expected
    assert Client().get(link)["Retry-After"] == "600"
