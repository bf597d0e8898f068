"""An incident in the admin, clicked through by staff who may each do one thing.

One story, in the order in which it happens; at each turn whoever may do that does it, and the others are not asked.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.site import Site
from tests.helpers import loaded
from tests.helpers.browser.accessibility import faults
from tests.helpers.browser.chromium import Visit
from tests.helpers.browser.steps import click_through
from tests.helpers.waiting import wait_until
from winecellar.demo.incident.broken_release import BROKEN, MESSAGES

pytestmark = [pytest.mark.processes, pytest.mark.soak]
KINDS = "/admin/jobs/deadletter/"
DEAD_LETTERS = f"{KINDS}letters/?subscription=price-history&decision=open"
ACTS = ("redrive", "readapt", "discard", "superseded", "quarantine", "assign", "comment", "reopen")
# What each is offered about a letter that waits.
OFFERED = {
    "dora": [],
    "vera": [],
    "rita": [],  # it would fail again
    "rhea": ["Re-adapt and redrive"],
    "drew": ["Discard"],
    "quin": ["Quarantine"],
    "ann": ["Assign"],
    "cole": ["Comment"],
}
By = Callable[[str], "Staff"]


class Staff:
    """Somebody of the staff at the admin."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.main = page.locator("#content")

    def opens(self, path: str) -> None:
        answer = self.page.goto(path)
        assert answer is not None
        assert answer.status == 200, path

    def sees(self, text: str | re.Pattern[str]) -> None:
        expect(self.page.locator("#main")).to_contain_text(text)

    def link(self, name: str | re.Pattern[str]) -> Locator:
        return self.main.get_by_role("link", name=name, exact=True).first

    def all_like_this(self, act: str) -> None:
        """From the list: not the ticked ones but all that the filter finds."""
        click_through(self.main.locator("p.dl-acts").get_by_role("link", name=act, exact=True))

    def decides(self, act: str, because: str, **asked: str) -> None:
        """The confirmation page."""
        self.main.get_by_label("Reason").fill(because)
        for label, value in asked.items():
            self.main.get_by_label(label.replace("_", " ")).fill(value)
        click_through(self.main.get_by_role("button", name=re.compile(rf"^{act}")))


@pytest.fixture(scope="module")
def cookies(site: Site) -> dict[str, dict[str, str]]:
    """The incident has happened, and nobody has looked; who may look is signed in."""
    output = loaded.run("-m", "tests.browser.staff", **site.environment)
    wait_until(lambda: waiting(site) == MESSAGES, what="all are dead-lettered")
    found: dict[str, dict[str, str]] = json.loads(output.splitlines()[-1])
    return found


@pytest.fixture
def by(visit: Visit, site: Site, cookies: dict[str, dict[str, str]]) -> By:
    people: dict[str, Staff] = {}

    def by(name: str) -> Staff:
        if name not in people:
            page = visit()
            page.context.add_cookies(
                [{"name": key, "value": value, "url": site.address} for key, value in cookies[name].items()]
            )
            people[name] = Staff(page)
        return people[name]

    return by


def waiting(site: Site) -> Any:
    return site.ask(
        "SELECT count(*) FROM jobs_deadletter WHERE subscription_name = 'price-history' AND waits_from <= now()"
    )


def dead_letter_id(site: Site, *, which: int = 100) -> int:
    found = site.ask(
        "SELECT id FROM jobs_deadletter WHERE subscription_name = 'price-history' ORDER BY id OFFSET %s LIMIT 1", which
    )
    assert isinstance(found, int)
    return found


def test_who_may_do_nothing_is_offered_nothing_and_a_forged_request_is_refused(by: By, site: Site) -> None:
    dead_letter, dora = dead_letter_id(site), by("dora")
    for path in (KINDS, DEAD_LETTERS, f"{KINDS}{dead_letter}/change/"):
        dora.opens(path)
        assert dora.main.locator("a[href*=decide], [formaction*=decide], input[type=checkbox]").count() == 0
    token = dora.page.locator("input[name=csrfmiddlewaretoken]").first.input_value()
    for act in ACTS:
        form = {"csrfmiddlewaretoken": token, "confirm": "1", "note": "forged", "ids": str(dead_letter)}
        answer = dora.page.request.post(f"{site.address}{KINDS}decide/{act}/", form=form)
        assert answer.status == 403, act
        assert "CSRF" not in answer.text(), "it is refused for who they are, not for how they ask"
    assert site.ask("SELECT count(*) FROM jobs_audit WHERE note = 'forged'") == 0


def test_each_is_offered_what_they_may_and_a_raw_body_is_for_those_who_may_view_it(by: By, site: Site) -> None:
    for name, offered in OFFERED.items():
        person = by(name)
        person.opens(f"{KINDS}{dead_letter_id(site)}/change/")
        assert person.main.locator(".dl-acts a").all_inner_texts() == offered, name
        raw = person.main.locator(".dl-raw")
        expect(raw).to_contain_text("154.0" if name == "vera" else "You need the permission to view stored requests")
    click_through(by("vera").main.locator(".dl-raw a"))
    by("vera").sees("154.0")


def test_the_dead_letters_of_a_broken_feed_are_found_looked_at_decided_and_redriven(by: By, site: Site) -> None:
    dead_letter = dead_letter_id(site)

    # Detect and diagnose: one kind, one merchant, twenty minutes; nothing is consumed.
    dora = by("dora")
    dora.opens("/admin/")
    click_through(dora.page.get_by_role("link", name="Dead letters", exact=True).first)
    kind = dora.main.locator("tr", has_text="price-history")
    expect(kind).to_contain_text(str(MESSAGES))
    expect(kind).to_contain_text("mch_082")
    click_through(kind.get_by_role("link"))
    click_through(dora.main.locator("tbody th a").first)
    dora.sees("new_price_usd required; currency 'USD ' not ISO-4217")
    expect(dora.main.locator("tr.dl-wrong", has_text="new_price_usd")).to_contain_text("missing")
    dora.sees(f"This subscription has {MESSAGES} of them")

    # Said, assigned, and one put aside for somebody who is not here.
    cole = by("cole")
    cole.opens(f"{KINDS}{dead_letter}/change/")
    click_through(cole.link("Comment"))
    cole.decides("Comment", "adapter 4.1 loses new_price_usd; 4.2 is being built")
    cole.sees("Comment added to 1 dead letter.")
    cole.sees("4.2 is being built")
    ann = by("ann")
    ann.opens(DEAD_LETTERS)
    ann.all_like_this("Assign")
    ann.sees(f"{MESSAGES} need a decision")
    ann.decides("Assign", "it is his adapter", Assign_to="bob")
    ann.sees(f"{MESSAGES} dead letters assigned to ")
    quin = by("quin")
    quin.opens(DEAD_LETTERS)
    quin.main.locator("input[type=checkbox]").first.check()
    click_through(quin.main.get_by_role("button", name="Quarantine"))
    quin.decides(
        "Quarantine",
        "bob is back on Monday",
        **{"Postpone_until_(UTC)": f"{datetime.now(UTC) + timedelta(days=3):%Y-%m-%dT%H:%M}"},
    )
    quin.sees("1 dead letter quarantined until ")
    assert waiting(site) == MESSAGES - 1
    quin.sees("needs a decision again on")

    # Too early: all would fail again, so no redrive is offered.
    rita = by("rita")
    rita.opens(DEAD_LETTERS)
    assert rita.main.get_by_role("link", name="Redrive", exact=True).count() == 0
    rita.opens(f"{KINDS}decide/redrive/?subscription=price-history&decision=open")
    rita.sees("This leaves out 1 quarantined dead letter.")
    rita.sees(f"0 of {MESSAGES - 1} can be sent.")
    rita.sees(f"{MESSAGES - 1} would fail again")
    rita.sees("Nothing can be sent now")
    assert rita.main.get_by_role("button").count() == 0
    assert faults(rita.page) == []

    # Adapter 4.2 is out: the raw bodies are read again.
    rhea = by("rhea")
    rhea.opens(DEAD_LETTERS)
    rhea.all_like_this("Re-adapt and redrive")
    repaired = MESSAGES - BROKEN - 1  # without the quarantined one
    rhea.sees(f"{repaired} of {MESSAGES - 1} can be sent.")
    rhea.sees(f"{BROKEN} would fail again")
    rhea.sees("2: the request has no price for this wine")
    rhea.decides("Re-adapt and redrive", "adapter 4.2 is deployed")
    expect(rhea.main).to_contain_text("Done at")
    rhea.sees(f"{repaired} processed")
    rhea.sees(f"{BROKEN} not sent, would fail again")
    assert site.ask("SELECT count(*) FROM pricing_pricehistory WHERE wine_id LIKE 'wn_7%%'") == repaired
    assert faults(rhea.page) == []

    # The three that nothing can help, and the record of it all.
    drew = by("drew")
    drew.opens(DEAD_LETTERS)
    assert drew.main.locator("tbody tr").count() == BROKEN
    for box in drew.main.locator("input[type=checkbox]").all():
        box.check()
    click_through(drew.main.get_by_role("button", name="Discard", exact=True))
    drew.sees(f"{BROKEN} need a decision")
    drew.decides("Discard", "mch_082 has sent them again")
    drew.sees(f"{BROKEN} dead letters discarded.")
    assert waiting(site) == 0
    drew.sees("1 dead letter is quarantined")
    dora.opens(f"{KINDS}{dead_letter}/change/")
    for words in ("Comment by cole@", "Assigned by ann@", "Re-adapted by rhea@"):
        dora.sees(words)
    dora.sees("processed by price-history")


@pytest.mark.parametrize("path", ["", "letters/", "{letter}/change/", "decide/readapt/?subscription=analytics-rollup"])
def test_a_page_of_dead_letters_has_no_fault(by: By, site: Site, path: str) -> None:
    rhea = by("rhea")
    rhea.opens(KINDS + path.format(letter=dead_letter_id(site)))
    assert faults(rhea.page) == []


def test_a_running_redrive_is_stopped_by_keyboard(by: By, site: Site) -> None:
    rhea = by("rhea")
    rhea.opens(f"{KINDS}decide/readapt/?subscription=analytics-rollup")
    rhea.decides("Re-adapt and redrive", "slowly", Dead_letters_per_second="1")
    rhea.main.get_by_label("Reason").focus()
    rhea.page.keyboard.type("wrong ")

    progress = rhea.main.locator("strong").first
    expect(progress).not_to_have_text(progress.inner_text())
    expect(rhea.main.get_by_label("Reason")).to_be_focused()

    rhea.page.keyboard.type("adapter")
    rhea.page.keyboard.press("Enter")
    rhea.sees("Stopped at")
    assert site.ask("SELECT count(*) FROM jobs_audit WHERE note = 'wrong adapter'") == 1


def test_a_running_redrive_asks_to_sign_in_once_the_session_has_ended(by: By) -> None:
    rhea = by("rhea")
    rhea.opens(f"{KINDS}decide/readapt/?subscription=analytics-rollup")
    rhea.decides("Re-adapt and redrive", "slowly", Dead_letters_per_second="1")
    address = rhea.page.url
    session = rhea.page.context.cookies()

    rhea.page.context.clear_cookies()
    expect(rhea.page).to_have_url(re.compile(r"/sign-in\?next=.*redrive"))

    rhea.page.context.add_cookies(session)  # type: ignore[arg-type]
    rhea.opens(address)
    rhea.decides("Stop redrive", "signed in again")
    rhea.sees("Stopped at")
