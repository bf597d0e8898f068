"""The script of pages that wait, against a list of answers."""

from pathlib import Path

import pytest
from playwright.sync_api import expect

import winecellar

pytestmark = [pytest.mark.processes, pytest.mark.slow]
SCRIPT = Path(winecellar.__file__).with_name("static") / "progress.js"


@pytest.fixture
def wait_through(browser):
    """Opens a page whose requests get these statuses and bodies in turn."""
    page = browser.new_page()

    def open_page(*answers):
        left = iter(answers)

        def answer(route):
            status, body = next(left)
            route.fulfill(status=status, body=body, content_type="text/html")

        page.route("**/*", answer)
        page.goto("http://127.0.0.1/waiting")
        page.add_script_tag(path=SCRIPT)
        return page

    yield open_page
    page.close()


@pytest.mark.expensive
def test_a_page_is_loaded_again_when_its_progress_is_gone(wait_through):
    done = (200, "<h1>Done</h1>")
    page = wait_through((200, '<p id="progress">1</p>'), (200, '<p id="progress">2</p>'), (503, ""), done, done)
    expect(page.locator("body")).to_have_text("Done")


@pytest.mark.expensive
def test_a_part_is_replaced_by_its_result_and_the_message_above_it_stays(wait_through):
    part = '<p id="status" data-fresh="/part">Checking</p>'
    page = wait_through((200, f"Created {part}"), (200, part), (429, ""), (200, '<p id="status">Active</p>'))
    expect(page.locator("body")).to_have_text("Created Active")
