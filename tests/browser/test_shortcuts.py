"""What scripts add to pages: suggestions while typing, the sign in a price field, and the bookmarklet."""

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import expect

from tests.helpers.browser.accessibility import AXE, SIDEWAYS
from tests.helpers.browser.steps import expect_next_page

pytestmark = [pytest.mark.processes, pytest.mark.slow]


@pytest.mark.expensive
def test_a_suggestion_is_chosen_with_the_keyboard(visit):
    page = visit(viewport={"width": 320, "height": 640})
    page.goto("/wines")
    field, option = page.get_by_role("combobox", name="Search wines"), page.get_by_role("listbox").get_by_role("option")
    field.fill("montro")
    expect(option.first).to_contain_text("Ch. Montrose")
    field.press("Escape")
    expect(field).to_have_attribute("aria-expanded", "false")
    field.press("ArrowDown")
    expect(field).to_have_attribute("aria-activedescendant", option.first.get_attribute("id"))
    page.evaluate(AXE_SCRIPT)
    assert (page.evaluate(AXE), page.evaluate(SIDEWAYS)) == ([], None)
    with expect_next_page(page):
        field.press("Enter")
    expect(page.locator("h1")).to_contain_text("Ch. Montrose")

    page.get_by_text("More options").click()
    page.get_by_label("Currency").select_option("GBP")
    description = "£ Optional. Without a price, we notify you about arrivals and price drops."
    expect(page.get_by_label("Your price", exact=True)).to_have_accessible_description(description)


@pytest.mark.expensive
def test_enter_without_a_chosen_suggestion_searches(visit):
    page = visit()
    page.goto("/")
    page.get_by_role("combobox").fill("montrose")
    expect(page.get_by_role("listbox")).to_be_visible()
    page.keyboard.press("Enter")
    page.wait_for_url("/wines?q=montrose")


@pytest.mark.soak
@pytest.mark.parametrize("path", ["/", "/wines?q=margaux", "/wines/wn_4406"])
def test_long_amounts_fit_on_a_small_phone(visit, path):
    page = visit(viewport={"width": 320, "height": 640}, timezone_id="Europe/Stockholm", locale="sv-SE")
    page.goto(path)
    expect(page.locator("main")).to_contain_text("SEK")
    assert page.evaluate(SIDEWAYS) is None


@pytest.mark.expensive
def test_the_bookmarklet_opens_the_form_with_the_page_that_it_was_clicked_on(visit, site, collectors_cookies):
    page = visit(storage_state=collectors_cookies)
    page.goto("/alerts/add")
    bookmarklet = page.locator(".shortcuts a").get_attribute("href")
    shop = f"{site.mail_address}/wine?a=1&b=%C3%A9#75cl"
    page.route(
        "**/wine?*", lambda route: route.fulfill(content_type="text/html", body=f'<a href="{bookmarklet}">Add</a>')
    )
    page.goto(shop)
    page.get_by_text("Add").click()
    expect(page.get_by_label("Web address")).to_have_value(shop)
