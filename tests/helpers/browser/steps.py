"""Steps that several browser tests take."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from playwright.sync_api import Locator, Page

from tests.helpers.cellars.photos.cast import as_file
from winecellar.demo.label import SAMPLE_LABEL, draw_label

SIGN_IN = """
from django.test import Client
from tests.helpers.cast import with_app
from winecellar.accounts.models import User
found = User.objects.filter(email="ops@winecellar.example").first()
client = Client()
client.force_login(with_app(found or User.objects.create_superuser("ops@winecellar.example", "an-operators-password")))
print(client.cookies["winecellar-session"].value)
"""


@contextmanager
def expect_next_page(page: Page) -> Iterator[None]:
    """Waits until the page to which the block leads has loaded, with its styles and scripts.

    Playwright's `expect_navigation` can end earlier: at the `history.replaceState` with which forms.js sends a form.
    """
    page.wait_for_load_state()  # or this page's own event would count
    with page.expect_event("load"):
        yield


def click_through(control: Locator) -> None:
    """Clicks a link or a button, and waits for the next page."""
    control.wait_for()  # a page that waits for work may load itself again first
    with expect_next_page(control.page):
        control.click()


def photographs(page: Page) -> str:
    """Returns the ID of a photo that the camera button has sent, and a worker has read."""
    page.goto("/cellar")
    with page.expect_file_chooser() as chooser:
        page.get_by_role("link", name="Photograph a label").click()
    label = as_file(draw_label(SAMPLE_LABEL))
    chooser.value.set_files({"name": "label.jpg", "mimeType": "image/jpeg", "buffer": label})
    other_wines = page.get_by_role("link", name="Wrong wine or year?").get_attribute("href") or ""
    return other_wines.rpartition("/")[2].partition("?")[0]
