"""Takes the manual's pictures of the site, and draws the bottles of emails and the icons for phones: `make pictures`.

The site runs on this machine with the demo's data.
"""

from __future__ import annotations

import io
import os
from contextlib import closing
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory

import django
from PIL import Image
from playwright.sync_api import Browser, Page, ViewportSize, sync_playwright

from tests.helpers import environment, loaded

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
django.setup()

from pricing.models import Wine  # noqa: E402
from pricing.pictures.drawing import COLOURS, HEIGHT, WIDTH, draw_bottle  # noqa: E402
from pricing.templatetags.pictures import bottle_picture  # noqa: E402
from tests import ROOT  # noqa: E402
from tests.browser.site import Site, running_site  # noqa: E402
from tests.helpers.browser.chromium import CHROMIUM, ZONE  # noqa: E402
from tests.helpers.browser.steps import SIGN_IN, photographs  # noqa: E402
from tests.helpers.processes.running import Processes  # noqa: E402
from tests.helpers.waiting import wait_until  # noqa: E402
from winecellar.demo.data.catalogue import COLLECTOR  # noqa: E402
from winecellar.demo.stubs.shops import LocalShop, ShopBottle  # noqa: E402
from winecellar.web.manifest import ICON_SIZES  # noqa: E402

FOLDER, STATIC = ROOT / "docs" / "images", ROOT / "winecellar" / "static"
ICON_COLOUR = "#7a1f34"
PHONE, LAPTOP = {"width": 390, "height": 780}, {"width": 1180, "height": 780}
SHOP_BOTTLES = [
    ShopBottle("Château Montrose 2016", "154.00"),
    ShopBottle("Château Meyney 2019", "39.00"),
    ShopBottle("Domaine Huet Vouvray Le Mont Sec 2020", "44.00"),
    ShopBottle("Produttori del Barbaresco Barbaresco 2019", "48.00"),
]


def main() -> None:
    FOLDER.mkdir(exist_ok=True)
    shop = LocalShop("shopify", SHOP_BOTTLES).start()
    os.environ["ALLOWED_PRIVATE_SERVERS"] = shop.host
    with (
        closing(shop),
        TemporaryDirectory() as folder,
        running_site(Path(folder), "screenshots") as site,
        sync_playwright() as driver,
    ):
        arguments = ["--no-sandbox"] if os.geteuid() == 0 else []
        browser = driver.chromium.launch(executable_path=CHROMIUM, args=arguments)
        show_a_visitors_pages(_open(browser, site))
        show_a_collectors_pages(_open(browser, site))
        show_an_operators_pages(_open(browser, site), site, shop)
        draw_bottles(browser)
        draw_icons(browser)
        browser.close()


def show_a_visitors_pages(page: Page) -> None:
    _take(page, "home", LAPTOP, "/")
    _take(page, "wine", PHONE, "/wines/wn_4417")


def show_a_collectors_pages(page: Page) -> None:
    page.goto("/sign-in")
    page.get_by_label("Email").fill(COLLECTOR.email)
    page.locator("input[type=password]").fill(COLLECTOR.password or "")
    page.get_by_role("button", name="Sign in", exact=True).click()
    page.wait_for_url("/")
    _take(page, "alerts", LAPTOP, "/alerts")
    _take(page, "cellar", LAPTOP, "/cellar")
    _take(page, "cellar-value", LAPTOP, "/cellar/value")
    photographs(page)
    _take(page, "label", PHONE)


def show_an_operators_pages(page: Page, site: Site, shop: LocalShop) -> None:
    session = site.manage("shell", "-v", "0", "-c", SIGN_IN).split()[-1]
    page.context.add_cookies([{"name": "winecellar-session", "value": session, "url": site.address}])
    page.goto("/shops/add")
    page.get_by_label("Web address").fill(shop.address)
    page.get_by_role("button", name="Show preview").click()
    page.get_by_label("Yes, they include it").check()
    page.get_by_role("button", name="Show offers").click()
    page.get_by_role("button", name="Publish prices").wait_for()
    _take(page, "shop-preview", LAPTOP)

    programs = Processes(site.mail_log.parent)
    try:
        programs.start("manage.py", "run_scheduler", **site.environment)
        loaded.run("-m", "tests.browser.staff", **site.environment)
        wait_until(lambda: site.ask("SELECT count(*) FROM jobs_delivery") == 0, what="the dead letters")
        programs.start("manage.py", "run_watchman", **site.environment)
        wait_until(lambda: site.ask("SELECT count(*) FROM jobs_process WHERE kind = 'watchman'"), what="the monitor")
        page.evaluate("localStorage.setItem('django.admin.navSidebarIsOpen', 'false')")
        _take(page, "dead-letters", LAPTOP, "/admin/jobs/deadletter/")
        _take(page, "operations", LAPTOP, "/admin/jobs/subscription/operations/")
    finally:
        programs.end()


def _open(browser: Browser, site: Site) -> Page:
    return browser.new_page(base_url=site.address, device_scale_factor=2, timezone_id=ZONE, reduced_motion="reduce")


def _take(page: Page, name: str, size: ViewportSize, address: str = "") -> None:
    page.set_viewport_size(size)
    page.goto(address or page.url)
    path = FOLDER / f"{name}.webp"
    with Image.open(io.BytesIO(page.screenshot())) as image:
        image.convert("RGB").save(path, quality=70, method=6)
    print(f"{path.relative_to(ROOT)}: {path.stat().st_size // 1000} kB")


def draw_bottles(browser: Browser) -> None:
    """Renders the drawn bottle of each colour and shape twice as large as emails show it."""
    page = browser.new_page(viewport={"width": WIDTH, "height": HEIGHT})
    for colour, region in product([*COLOURS, ""], ("", "Alsace", "Burgundy")):
        wine = Wine(colour=colour, region=region)
        svg = bottle_picture(wine, {}, HEIGHT)
        page.set_content(f'<body style="margin:0;background:none">{svg}</body>')
        file = STATIC / draw_bottle(colour=colour, country="", region=region).file
        file.parent.mkdir(exist_ok=True)
        with Image.open(io.BytesIO(page.screenshot(omit_background=True))) as image:
            image.quantize(64).save(file, optimize=True)


def draw_icons(browser: Browser) -> None:
    """Renders the favicon without its round corners, since phones cut their own."""
    svg = (STATIC / "favicon.svg").read_text()
    for size in ICON_SIZES:
        page = browser.new_page(viewport={"width": size, "height": size})
        page.set_content(f'<body style="margin:12vw;background:{ICON_COLOUR};overflow:hidden">{svg}</body>')
        with Image.open(io.BytesIO(page.screenshot())) as image:
            image.quantize(16).save(STATIC / f"icon-{size}.png", optimize=True)


if __name__ == "__main__":
    try:
        main()
    finally:
        if environment.started:
            environment.embedded_postgres.default().stop()
