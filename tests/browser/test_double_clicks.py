"""A double click sends a form once, and the form stays usable if no page follows."""

from pathlib import Path

import pytest
from playwright.sync_api import expect

import winecellar

pytestmark = [pytest.mark.processes, pytest.mark.slow]
SCRIPT = Path(winecellar.__file__).with_name("static") / "forms.js"
FORM = (
    f'<form method="post"><button name="act" value="drink">Drink</button></form><script>{SCRIPT.read_text()}</script>'
)


class SlowServer:
    """Holds the answers to a page's POST requests."""

    def __init__(self, page):
        self.page = page
        self.posts = []
        page.route("**/*", self._receive)

    def _receive(self, route):
        if route.request.method == "POST":
            self.posts.append(route)
        else:
            route.fallback()

    def click(self, button):
        """Clicks, and returns the request's route and the place of the button."""
        button.scroll_into_view_if_needed()
        box, before = button.bounding_box(), len(self.posts)
        place = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
        self.page.mouse.click(*place)
        for _ in range(1000):
            if len(self.posts) > before:
                return self.posts[before], place
            self.page.wait_for_timeout(10)  # lets Playwright deliver the request
        raise AssertionError("The form was not sent")

    def double_click(self, button):
        """Returns the route of the first request, which is still waiting after the second click."""
        route, _ = self.click(button)
        click_again(self.page)
        return route


def click_again(page):
    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)


@pytest.fixture
def server(browser):
    """Has opened a page with one form and the script."""
    page = browser.new_page()
    page.route("**/*", lambda route: route.fulfill(body=FORM, content_type="text/html"))
    server = SlowServer(page)
    page.goto("http://127.0.0.1/form")
    yield server
    page.close()


def test_back_to_the_answer_of_a_form_fetches_a_page_and_sends_nothing(server):
    page, answer = server.page, FORM.replace("<script>", '<script data-method="POST">')
    for address in ("http://127.0.0.1/form", "http://127.0.0.1/form?next"):
        page.locator("form").evaluate("(form, address) => form.action = address", address)
        route, _ = server.click(page.get_by_role("button"))
        with page.expect_event("load"):
            route.fulfill(body=answer, content_type="text/html", headers={"Cache-Control": "no-store"})
    assert page.go_back().request.method == "GET"


def test_a_double_click_adds_bottles_once_and_deletes_them_once(visit, site, collectors_cookies):
    page = visit(storage_state=collectors_cookies)
    server = SlowServer(page)
    count = "SELECT sum(quantity) FROM cellars_bottle WHERE name = 'Twice Clicked'"
    page.goto("/cellar/add/other")
    page.locator("#id_name").fill("Twice Clicked")
    page.locator("#id_quantity").fill("6")
    server.double_click(page.get_by_role("button", name="Add to cellar")).continue_()
    expect(page.get_by_role("status").first).to_contain_text("Added 6 bottles")
    assert (len(server.posts), site.ask(count)) == (1, 6)

    page.goto(f"/cellar/bottles/{page.url.rpartition('/')[2]}/edit")
    delete = page.locator("form[action$='/remove'] button")
    delete.evaluate("button => button.closest('details').open = true")
    server.double_click(delete).continue_()
    expect(page.get_by_role("status").first).to_contain_text("deleted")
    assert (len(server.posts), site.ask(count)) == (2, None)


def test_the_pressed_button_is_sent_once(server):
    server.double_click(server.page.get_by_role("button")).fulfill(body="Done", content_type="text/html")
    expect(server.page.locator("body")).to_have_text("Done")
    assert [route.request.post_data for route in server.posts] == ["act=drink"]


def test_the_second_click_does_not_press_a_button_of_the_next_page(server):
    page = server.page
    route, _ = server.click(page.get_by_role("button"))
    with page.expect_navigation():
        route.fulfill(body=FORM, content_type="text/html")
    page.evaluate("addEventListener('submit', (event) => { event.preventDefault(); document.title += 'sent' })")
    click_again(page)
    assert page.title() == ""
    page.get_by_role("button").click()
    assert page.title() == "sent"


def test_a_form_can_be_sent_after_a_declined_confirmation(server):
    server.page.evaluate("document.forms[0].addEventListener('submit', (e) => e.preventDefault(), { once: true })")
    server.page.get_by_role("button").click()
    server.click(server.page.get_by_role("button"))
    assert len(server.posts) == 1


def test_a_form_can_be_sent_again_after_its_request_was_stopped(server):
    page = server.page
    page.evaluate("addEventListener('keydown', () => window.stop())")
    _, place = server.click(page.get_by_role("button"))
    page.keyboard.press("Escape")
    with page.expect_request("**/form"):
        page.mouse.click(*place)


def test_a_form_can_be_sent_again_after_back_has_restored_its_page(server):
    """Playwright turns off the cache that restores pages, so the page stays here and is told that it is back."""
    page = server.page
    route, _ = server.click(page.get_by_role("button"))
    route.fulfill(status=204)
    page.evaluate("dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))")
    server.click(page.get_by_role("button"))
    assert len(server.posts) == 2


def test_a_form_can_be_sent_again_a_while_after_a_download(server):
    page = server.page
    page.clock.install()
    route, _ = server.click(page.get_by_role("button"))
    with page.expect_download():
        route.fulfill(body="wine", headers={"Content-Disposition": "attachment"})
    page.clock.fast_forward("00:10")
    server.double_click(page.get_by_role("button")).fulfill(body="Done", content_type="text/html")
    expect(page.locator("body")).to_have_text("Done")
    assert len(server.posts) == 2
