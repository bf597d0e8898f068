"""From `serve` on an empty database to the first alert email, in the browser alone."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from tests import ROOT
from tests.browser.site import free_port
from tests.helpers import databases
from tests.helpers.browser.accessibility import faults
from tests.helpers.browser.chromium import WAIT_TIMEOUT, ZONE
from tests.helpers.browser.steps import click_through
from tests.helpers.waiting import wait_until
from winecellar.demo.stubs.shops import LocalShop, ShopBottle

pytestmark = [pytest.mark.processes, pytest.mark.slow]

BOTTLES = [ShopBottle("Château Montrose 2016", "154.00"), ShopBottle("Château Meyney 2019", "39.00")]
SET_FOR_TESTS = ("EMAIL_URL", "LOG_LEVEL", "STAFF_NEED_SECOND_FACTOR", "WORKER_LISTEN")


@pytest.fixture
def shop() -> Iterator[LocalShop]:
    started = LocalShop("shopify", BOTTLES).start()
    yield started
    started.close()


@pytest.fixture
def terminal(tmp_path: Path, shop: LocalShop) -> Iterator[Path]:
    """The output of `winecellar serve`, with only a database, a port and local addresses as settings."""
    name, output = f"first_run_{os.getpid()}", tmp_path / "terminal"
    environment = {key: value for key, value in os.environ.items() if key not in SET_FOR_TESTS} | {
        "DJANGO_SETTINGS_MODULE": "winecellar.settings",
        "DATABASE_URL": databases.create(name),
        "BIND": f"127.0.0.1:{free_port()}",
        "ALLOWED_PRIVATE_SERVERS": shop.host,
        "EXCHANGE_RATES_URL": f"http://{shop.host}/rates.xml",  # no test asks the real bank
        "WEB_CONCURRENCY": "1",
    }
    with output.open("wb") as file:
        command = [sys.executable, "-m", "winecellar.cli", "serve"]
        site = subprocess.Popen(command, cwd=ROOT, env=environment, stdout=file, stderr=file)
    yield output
    site.send_signal(signal.SIGQUIT)
    site.wait()
    databases.drop(name)


def walk(page: Page, link: str, shop: LocalShop) -> Iterator[str]:
    """Yields after each step of the operator, which is one click on a page, after filling in its form."""
    page.goto(link)
    yield "opens the link"
    page.get_by_label("Email").fill("olga@winecellar.example")
    page.get_by_label("Password").fill("a long and new password")
    click_through(page.get_by_role("button", name="Create account"))
    page.get_by_label("Web address").fill(shop.address)
    yield "creates the account"
    click_through(page.get_by_role("button", name="Show preview"))
    expect(page.locator("main")).to_contain_text("offers: 0 for wines in your catalogue, 2 for new wines")
    page.get_by_label("Yes, they include it").check()
    yield "enters the shop"
    click_through(page.get_by_role("button", name="Show offers"))
    expect(page.get_by_role("button", name="Publish prices")).to_be_visible()
    yield "answers"
    click_through(page.get_by_role("button", name="Publish prices"))
    expect(page.locator("main")).to_contain_text("its emails are not sent")
    yield "follows it"
    click_through(page.get_by_role("button", name="Send test email"))
    page.wait_for_url("**/wines?shop=Corner+Cellars")
    expect(page.locator("main")).to_contain_text("The test email was not sent")
    expect(page.locator("main .wines li")).to_have_count(2)
    yield "sends the test email"
    click_through(page.get_by_role("link", name="Montrose"))
    page.get_by_label("Your price", exact=False).first.fill("160")
    yield "opens a wine"
    click_through(page.get_by_role("button", name="Create alert"))
    expect(page.locator("main")).to_contain_text("At your price")
    yield "creates an alert"
    click_through(page.get_by_role("link", name="Mailbox"))
    email = page.get_by_role("link", name="$154.00")
    wait_until(lambda: page.reload() and email.count(), what="the alert email")
    yield "opens the mailbox"
    click_through(email)
    expect(page.frame_locator("iframe").locator("body")).to_contain_text("Corner Cellars")
    yield "reads the alert email"


def walk_with_price_list(page: Page) -> Iterator[str]:
    """Yields after each step of an operator whose merchant has mailed a file."""
    page.goto("/shops")
    click_through(page.get_by_role("link", name="Add a merchant"))
    yield "opens the upload"
    content = b"Wine,Pack,Trade price,Shop price\nHollin Barolo 2019,6,240,300\nMarten Rioja 2018,1,10,14\n"
    page.get_by_label("File", exact=True).set_input_files(
        {"name": "may.csv", "mimeType": "text/csv", "buffer": content}
    )
    page.get_by_label("Merchant").fill("Cave Essai")
    click_through(page.get_by_role("button", name="Show preview"))
    page.get_by_label("Which currency").select_option("EUR")
    page.get_by_label("Yes, they include it").check()
    page.get_by_label("Trade price").select_option("")
    page.get_by_label("Shop price").select_option("price")
    page.get_by_label("The whole case").check()
    yield "uploads the file"
    click_through(page.get_by_role("button", name="Show offers"))
    expect(page.locator("main")).to_contain_text("€50.00")
    yield "answers"
    click_through(page.get_by_role("button", name="Publish prices"))
    expect(page.locator("main")).to_contain_text("New: 2")
    yield "publishes"


def begin(browser: Browser, terminal: Path) -> tuple[Page, str]:
    link = wait_until(lambda: re.search(r"http\S+/setup#\w+\n", terminal.read_text()), what="the link")[0].strip()
    context = browser.new_context(timezone_id=ZONE, reduced_motion="reduce", base_url=link.partition("/setup")[0])
    context.set_default_timeout(WAIT_TIMEOUT)
    return context.new_page(), link


def test_a_new_operator_gets_the_first_alert_email_in_ten_steps(browser: Browser, terminal: Path, shop: LocalShop):
    page, link = begin(browser, terminal)
    address = link.partition("/setup")[0]
    requested: list[str] = []
    page.on("request", lambda request: requested.append(request.url))
    assert len(list(walk(page, link, shop))) <= 10
    page.frame_locator("iframe").get_by_role("link", name="See all offers").click()
    page.wait_for_url(f"{address}/wines/*")
    expect(page.get_by_role("link", name="Shops", exact=True)).to_be_visible()
    assert len(list(walk_with_price_list(page))) <= 4
    assert not any(link.partition("#")[2] in url for url in requested)
    assert re.findall(r"http\S+", terminal.read_text()) == [link]
    assert not re.search(r"\[(info|INFO)|Content-Type|Traceback", terminal.read_text())
    page.goto(link)
    expect(page.locator("h1")).to_have_text("This site is already set up")
    page.context.close()


@pytest.mark.soak
def test_the_pages_of_operators_have_no_fault(browser: Browser, terminal: Path, shop: LocalShop):
    page, link = begin(browser, terminal)
    found = {}

    def look(name: str) -> None:
        found[name] = faults(page)
        page.evaluate("document.documentElement.style.fontSize = ''")

    for step in walk(page, link, shop):
        look(step)
    for step in walk_with_price_list(page):
        look(step)
    for path in ("/shops", "/shops/1", "/shops/add", "/shops/requested", "/shops/pages", "/setup"):
        page.goto(path)
        look(path)
    page.context.close()
    assert found == {name: [] for name in found}
