"""On a phone, a wine's page says and offers what matters without scrolling."""

import json

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import expect

from tests.helpers.browser.accessibility import AXE, SIDEWAYS

pytestmark = [pytest.mark.processes, pytest.mark.slow]


@pytest.fixture(scope="module")
def crowded(site):
    printed = site.manage("shell", "-c", "from tests.browser.crowded_wine import create; create()")
    return json.loads(printed.splitlines()[-1])


@pytest.fixture
def phone(visit, site, crowded):
    page = visit(viewport={"width": 390, "height": 660}, has_touch=True, is_mobile=True)
    page.context.add_cookies([{**crowded["cookie"], "url": site.address}])
    return page


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("kind", "price", "bottles"),
    [
        ("listed", "$12,345.00", "109 bottles"),
        ("sold out", "Out of stock", "109 bottles"),
        ("unlisted year", "No shop lists this vintage in this size.", "109 bottles"),
        ("unlisted", "No shop price", "No bottles"),
    ],
)
def test_the_first_screen_has_the_price_my_rating_my_bottles_and_the_actions(phone, crowded, kind, price, bottles):
    phone.goto(crowded["pages"][kind])
    summary = phone.get_by_role("region", name="Summary")
    facts = [summary.get_by_text(text, exact=True) for text in (price, "4.5 stars", bottles)]
    actions = [summary.get_by_role("link", name=name, exact=True) for name in ("Alert", "Add", "Drink", "Note")]
    menu = phone.get_by_role("navigation", name="Main").bounding_box()  # it covers the bottom of the screen
    for element in facts + actions:
        expect(element).to_be_in_viewport(ratio=1)
        box = element.bounding_box()
        assert box["y"] + box["height"] <= menu["y"], element
    assert summary.locator("img").count() == (kind == "listed")
    assert phone.evaluate(SIDEWAYS) is None


@pytest.mark.expensive
def test_the_first_screen_says_what_my_bottle_is_worth_and_when_to_drink_it(phone, crowded):
    phone.goto(crowded["pages"]["unlisted year"])
    summary = phone.get_by_role("region", name="Summary")
    for text in ("Worth $12,345.00", "your own estimate", "Ready to drink"):
        expect(summary.get_by_text(text)).to_be_in_viewport(ratio=1)


@pytest.mark.expensive
def test_alert_leads_to_the_price_field_of_a_vintage_that_is_not_listed(phone, crowded):
    phone.goto(crowded["pages"]["unlisted year"])
    phone.evaluate(AXE_SCRIPT)
    assert phone.evaluate(AXE) == []
    phone.get_by_role("link", name="Alert", exact=True).click()
    expect(phone.get_by_label("Your price", exact=True)).to_be_in_viewport()
