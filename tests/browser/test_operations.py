"""The operators' page in a browser: it follows by itself, and is fit to be read on a phone, in the dark, by anybody."""

from __future__ import annotations

import re
from decimal import Decimal
from urllib.parse import urlsplit

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import Page, expect

from tests.browser.site import Site
from tests.helpers.browser.accessibility import AXE, LOOKS, SIDEWAYS
from tests.helpers.browser.chromium import Visit
from tests.helpers.browser.steps import SIGN_IN, click_through

pytestmark = [pytest.mark.processes, pytest.mark.slow]

PAGE = "/admin/jobs/subscription/operations/"
# The admin's links take a moment from one palette's colour to the other's, and may be caught between the two.
SETTLED = """
new Promise(drawn => requestAnimationFrame(() => requestAnimationFrame(drawn)))
    .then(() => Promise.allSettled(document.getAnimations().map(each => each.finished)))
    .then(() => true)
"""


@pytest.fixture
def operator(visit: Visit, site: Site) -> Page:
    key = site.manage("shell", "-v", "0", "-c", SIGN_IN).strip().splitlines()[-1]
    page = visit()
    page.context.add_cookies(
        [{"name": "winecellar-session", "value": key, "domain": urlsplit(site.address).hostname, "path": "/"}]
    )  # type: ignore[typeddict-item,list-item]
    return page


@pytest.fixture
def operations(operator: Page) -> Page:
    page = operator
    page.goto(PAGE)
    expect(page.get_by_role("heading", name="Subscriptions", exact=True)).to_be_visible()
    return page


@pytest.mark.soak
def test_the_operators_page_follows_without_being_loaded_again(operations: Page, site: Site) -> None:
    chip = operations.locator("#op-row-digest-delivery .op-chip")
    figures = operations.locator("#op-more-digest-delivery .op-facts")
    expect(figures).to_be_hidden()
    operations.locator("#op-database-summary").press("Enter")
    operations.evaluate("() => { window.stayed = true }")
    site.manage("subscriptions", "pause", "digest-delivery")
    try:
        expect(chip).to_have_text("paused")
        assert operations.evaluate("() => window.stayed"), "the page is the same one"
        expect(operations.get_by_text("idle in a transaction")).to_be_visible()
        expect(operations.locator("#op-database-summary")).to_be_focused()
        operations.locator("#op-sum-digest-delivery").press("Enter")
        expect(figures).to_be_visible()
        assert faults_within(operations, "#operations") == []
    finally:
        site.manage("subscriptions", "resume", "digest-delivery")
    expect(chip).to_have_count(0)
    expect(figures, "it has moved to the idle ones, and is still unfolded").to_be_visible()
    expect(operations.locator("#op-sum-digest-delivery")).to_be_focused()


@pytest.mark.soak
def test_the_operators_page_fits_two_screens(operations: Page) -> None:
    operations.set_viewport_size({"width": 1280, "height": 800})
    assert operations.evaluate("() => document.documentElement.scrollHeight") <= 1600


@pytest.mark.soak
def test_the_operators_page_has_no_fault_in_any_look(operations: Page) -> None:
    assert faults_within(operations, "#operations") == []
    operations.evaluate("() => document.querySelectorAll('#operations details').forEach(each => each.open = true)")
    assert faults_within(operations, "#operations") == []


OPEN_INCIDENT = """
from jobs.incidents import store
from jobs.incidents.alarms import condition
from jobs.lib import database
from jobs.models import Incident
found = condition("type-unsubscribed", "wine.sold", "No subscription receives it.", details="3 messages")
store.record([found], checked=[found.alarm], now=database.now(), opens_after={}, closes_after=None)
print(Incident.objects.latest("id").pk)
"""
END_INCIDENT = """
from datetime import timedelta
from django.db.models import F
from jobs.models import Incident
from jobs.processes.registry import record_heartbeat
Incident.objects.update(last_true_at=F("last_true_at") - timedelta(minutes=2))
record_heartbeat("watchman", "a monitor that no longer finds it")
"""


@pytest.mark.soak
def test_an_incident_leads_to_its_runbook_whose_commands_can_be_copied(operator: Page, site: Site) -> None:
    number = site.manage("shell", "-v", "0", "-c", OPEN_INCIDENT).strip().splitlines()[-1]
    operator.goto(f"/admin/jobs/incident/{number}/change/")
    assert faults_within(operator, "#content-main") == []
    click_through(operator.get_by_role("link", name="Runbook"))
    expect(operator.get_by_role("heading", name="Messages without a subscription")).to_be_visible()
    assert faults_within(operator, "#content-main") == []
    operator.context.grant_permissions(["clipboard-read", "clipboard-write"])
    button = operator.locator("button.op-copy").first  # its name changes with the click
    button.click()
    expect(button).to_have_text("Copied")
    copied = operator.evaluate("() => navigator.clipboard.readText()")
    assert copied == operator.locator(".op-runbook pre code").first.inner_text().rstrip()
    operator.go_back()
    click_through(operator.get_by_role("button", name="Acknowledge"))
    expect(operator.get_by_text("acknowledged by ops@winecellar.example")).to_be_visible()
    site.manage("shell", "-v", "0", "-c", END_INCIDENT)
    operator.reload()
    click_through(operator.get_by_role("button", name="Resolve"))
    expect(operator.get_by_text("resolved by ops@winecellar.example")).to_be_visible()


@pytest.mark.soak
def test_a_price_is_followed_from_the_search_to_the_mail_it_caused(operator: Page, site: Site) -> None:
    wine_id, merchant_id = site.ask("SELECT wine_id || ' ' || merchant_id FROM pricing_offer LIMIT 1").split()
    site.merchant_sends(merchant_id, wine_id, site.price_now(wine_id, merchant_id) - Decimal("0.01"))
    site.merchant_sends(merchant_id, wine_id, site.price_now(wine_id, merchant_id) - Decimal("0.01"))
    operator.goto("/admin/jobs/journey/")
    operator.get_by_label("Find an event").fill(wine_id)
    click_through(operator.get_by_role("button", name="Find"))
    assert faults_within(operator, "#content-main") == []
    click_through(operator.locator(".eh-found a").first)
    timeline = operator.locator(".eh-timeline", has=operator.get_by_role("heading", name=re.compile("^price-history")))
    expect(timeline).to_contain_text("processed")
    assert faults_within(operator, "#content-main") == []
    operator.goto("/admin/jobs/journey/?q=evt_nobody_knows")
    expect(operator.locator("#content-main")).to_contain_text("No event found for evt_nobody_knows")


def faults_within(page: Page, part: str) -> list[str]:
    """What a reader would stumble over in our part of an admin page, in each width and palette."""
    found = []
    page.wait_for_load_state()
    page.evaluate(AXE_SCRIPT)
    ours = AXE.replace("axe.run(document,", f"axe.run('{part}',")
    for width, scheme in LOOKS:
        page.set_viewport_size({"width": width, "height": 800})
        page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
        page.evaluate(SETTLED)
        found += [f"{scheme}, {width} px: {fault}" for fault in page.evaluate(ours)]
        if over := page.evaluate(SIDEWAYS):
            found.append(f"at {width} px it scrolls sideways by {over}")
    return found
