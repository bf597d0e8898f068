"""Every page, in light and dark, narrow and wide: no fault that axe knows by WCAG 2.2 AA, and nothing that scrolls
sideways, at 320 pixels, at 200 % zoom, or with letters twice as large."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

import pytest
from django.urls import URLPattern, URLResolver, get_resolver
from playwright.sync_api import Page, expect

from alerts.deliver.digest.content import CellarChange, DigestDrop, NearTarget, SentAlert, Week, to_json
from alerts.deliver.email.unsubscribe import Scope, UnsubscribeRequest, make_token
from alerts.models import Channel
from pricing.following.pasted import stored
from pricing.following.pasted.pins import Reading
from pricing.following.product_pages.reader import extract_product
from tests.browser.pages import DANA, ERRORS, MAIN_PAGES, NO_PAGES, PAGES, STRANGER, At
from tests.browser.site import Site
from tests.helpers.browser.accessibility import faults
from tests.helpers.browser.chromium import Visit
from tests.helpers.browser.steps import click_through, photographs
from tests.helpers.cellars.exports import inventory
from tests.helpers.pasted import markup
from tests.helpers.waiting import wait_until
from winecellar.accounts import mailboxes
from winecellar.demo.data.catalogue import COLLECTOR
from winecellar.purchases.emails import SIGNER as SHIPPING
from winecellar.web.visitor_alerts import SIGNER

pytestmark = [pytest.mark.processes, pytest.mark.slow]


@pytest.fixture(scope="package")
def facts(site: Site, browser: Any, collectors_cookies: Any) -> dict[str, Any]:
    """What the paths of pages.py name: an alert that waits and one that was met, a bottle, a file that waits."""
    of_dana = "FROM alerts_alert a JOIN accounts_user u ON u.id = a.user_id WHERE u.email = 'demo@winecellar.example'"
    met = site.ask(f"SELECT a.id {of_dana} AND a.wine_id = 'wn_4605'")
    target = site.ask("SELECT target FROM alerts_alert WHERE id = %s", met)
    merchant = site.ask("SELECT merchant_id FROM pricing_offer WHERE wine_id = 'wn_4605' ORDER BY price_usd LIMIT 1")
    site.merchant_sends(merchant, "wn_4605", target - 1)
    state = "SELECT state FROM alerts_alert WHERE id = %s"
    wait_until(lambda: site.ask(state, met) == "fired", what="an alert is met")

    context = browser.new_context(base_url=site.address, storage_state=collectors_cookies)
    page = context.new_page()
    page.goto("/cellar/import")
    page.locator("main input[type=file]").set_input_files(
        {"name": "My_Bottles_from_CellarTracker.csv", "mimeType": "text/csv", "buffer": inventory("0100", "0101")}
    )
    click_through(page.locator("main form button[type=submit]").first)
    preview = page.url.rpartition("/")[2]
    stock = site.ask("SELECT min(id) FROM purchases_stockitem WHERE on_hand > 2")
    purchase = buys(page, site, stock)
    reference = site.ask("SELECT reference FROM purchases_purchase WHERE id = %s", purchase)
    invitation = invites(page)
    photo = photographs(page)
    context.close()
    assert preview.isdigit(), "the file is shown before it is taken"
    dana = site.ask("SELECT id FROM accounts_user WHERE email = 'demo@winecellar.example'")
    pauses(site, dana)
    return {
        "wine": "wn_4417",
        "dear_wine": "wn_4406",
        "shop": site.ask("SELECT min(merchant_id) FROM pricing_offer WHERE wine_id = 'wn_4417'"),
        "alert": site.ask(f"SELECT a.id {of_dana} AND a.wine_id = 'wn_4417'"),
        "met_alert": met,
        "bottle": site.ask("SELECT min(id) FROM cellars_bottle WHERE quantity > 0"),
        "entry": site.ask("SELECT min(id) FROM cellars_consumption"),
        "preview": preview,
        "invitation": invitation,
        "photo": photo,
        "waiting_photo": a_waiting_photo(site, dana),
        "stock": stock,
        "sold_wine": site.ask("SELECT wine_id FROM purchases_stockitem WHERE id = %s", stock),
        "purchase": purchase,
        "shipping": SHIPPING.sign(reference),
        "reference": reference,
        "digest": a_digest(site, dana),
        "pending": a_visitors_alert(site),
        "one_bottle": a_pasted_page(site, dana, markup.offer()),
        "two_bottles": a_pasted_page(site, dana, markup.offer(name="75cl"), markup.offer("330.00", name="Magnum")),
        "no_markup": a_pasted_page(site, dana),
        "unsubscribe": make_token(UnsubscribeRequest(Scope.ALERT, dana, met, stamp="")),
        "mailbox": mailboxes.SIGNER.sign(mailboxes.hash_mailbox("nora@winecellar.example")),
    }


def invites(page: Any) -> str:
    """Returns the key of a link to the cellar."""
    page.goto("/cellar/household")
    page.get_by_label("Your name").fill("Dana")
    click_through(page.get_by_role("button", name="Create invitation link"))
    return str(page.locator(".secret code").inner_text()).rpartition("/")[2]


def a_waiting_photo(site: Site, user_id: int) -> int:
    """A photo without a command, so that no worker reads it."""
    return site.ask(
        "INSERT INTO cellars_labelphoto"
        " (user_id, state, file, lines, barcode, matches, is_sure, is_by_barcode, error, created_at)"
        " VALUES (%s, 'waiting', '', '[]', '', '[]', false, false, '', now()) RETURNING id",
        user_id,
    )


def a_pasted_page(site: Site, user: int, *offers: Any) -> int:
    """A page that has been read, and waits to be confirmed. Without offers, it has no markup."""
    url = f"https://shop.example/figeac-{len(offers)}"
    html = markup.page(markup.product(*offers)) if offers else markup.page(body="<p>£48.00<p>£99.00<p>6 or more £43.00")
    reading = Reading(url, extract_product(html.encode(), "", url, may_read_text=True))
    source = site.ask(
        "INSERT INTO pricing_pricesource (address, kind, url, format, product, checked_at)"
        " VALUES (%s, 'page', '', '', %s, now()) RETURNING id",
        url,
        json.dumps(stored.dump(reading)),
    )
    return site.ask(
        "INSERT INTO alerts_pagerequest (user_id, source_id, currency, created_at)"
        " VALUES (%s, %s, 'USD', now()) RETURNING id",
        user,
        source,
    )


def buys(page: Page, site: Site, stock: int) -> int:
    """Two bottles, from the address to the receipt, by way of the payment provider's page."""
    page.goto(f"/buy/{stock}")
    click_through(page.get_by_role("link", name="Add delivery address"))
    for label, text in (("Full name", "Dana Hill"), ("Street and number", "12 Quay"), ("City", "Dublin")):
        page.get_by_label(label).fill(text)
    page.get_by_label("Country").select_option("IE")
    click_through(page.get_by_role("button", name="Save address"))
    click_through(page.get_by_role("link", name="2", exact=True))
    click_through(page.get_by_role("button", name="Add card"))
    click_through(page.get_by_role("button", name="A card that works"))
    page.wait_for_url(f"**/buy/{stock}?quantity=2")
    page.get_by_label("I am old enough").check()
    click_through(page.get_by_role("button", name="Pay "))
    page.wait_for_url("**/purchases/*")
    pk = int(page.url.rpartition("/")[2])
    state = "SELECT state FROM purchases_purchase WHERE id = %s"
    wait_until(lambda: site.ask(state, pk) == "completed", what="the purchase is completed")
    return pk


def pauses(site: Site, user_id: int) -> None:
    """A channel and a feed link, as a password reset leaves them. Paused, they send nothing to anybody."""
    site.ask(
        "INSERT INTO alerts_channel"
        " (user_id, kind, shown, sealed_address, sealed_secret, sealed_old_secret, given_up, off_at, off_because)"
        " VALUES (%s, 'apprise', 'ntfy.sh', '', '', '', 0, now(), %s) RETURNING id",
        *(user_id, Channel.PAUSED),
    )
    site.ask(
        "INSERT INTO alerts_atomfeed (user_id, token_sha256, created_at, paused_at)"
        " VALUES (%s, 'none', now(), now()) RETURNING id",
        user_id,
    )


def a_digest(site: Site, user_id: int) -> int:
    """A week with a line in every part: the demo has no Monday."""
    week = Week(
        drops=[DigestDrop("wn_4417", "Ch. Montrose 2016", Decimal(189), Decimal(154), "Merchant X")],
        drop_count=2,
        fired=[SentAlert(1, "Ch. Montrose 2016", "USD", Decimal(154), Decimal(160), "Merchant X")],
        fired_count=1,
        close=[NearTarget(1, "Ch. Montrose 2016", "EUR", Decimal(154), Decimal(150))],
        cellar=CellarChange("USD", Decimal(1_200), Decimal(1_100)),
    )
    made = site.ask(
        "INSERT INTO alerts_digest (user_id, monday, facts, state, created_at, settled_at)"
        " VALUES (%s, '2026-03-16', %s, 'sent', now(), now()) RETURNING id",
        user_id,
        json.dumps(to_json(week)),
    )
    return int(made)


def a_visitors_alert(site: Site) -> str:
    """Stores a visitor's alert, and returns the key in the link that activates it."""
    pk = site.ask(
        "INSERT INTO alerts_pendingalert (email, wine_id, fields, time_zone, created_at)"
        """ VALUES ('vera@mailbox.example', 'wn_4417', '{"target": "1", "currency": "USD"}', '', now()) RETURNING id"""
    )
    return str(SIGNER.sign(pk))


def names(patterns: list[URLPattern | URLResolver]) -> Iterator[str]:
    for pattern in patterns:
        if isinstance(pattern, URLResolver):
            if pattern.app_name != "admin":  # Django's own pages
                yield from names(pattern.url_patterns)
        elif pattern.name:
            yield pattern.name


def test_every_page_is_checked_or_excluded_with_a_reason() -> None:
    looked_at = {page.name for page in PAGES} - ERRORS
    left_out = set().union(*NO_PAGES.values())
    assert looked_at & left_out == set()
    assert looked_at | left_out == set(names(get_resolver().url_patterns)), (
        "Name each URL in PAGES or NO_PAGES of tests/browser/pages.py."
    )


@pytest.mark.promise
@pytest.mark.parametrize("at", MAIN_PAGES, ids=str)
def test_a_main_page_has_no_fault(visit: Visit, collectors_cookies: Any, at: At) -> None:
    page = visit(storage_state=collectors_cookies if at.who == DANA else None)
    assert page.goto(at.path).status == 200
    assert page.url.endswith(at.path), "it was not sent elsewhere"
    assert faults(page) == []


@pytest.mark.expensive
@pytest.mark.cases(2)
@pytest.mark.parametrize("at", PAGES, ids=str)
@pytest.mark.labels
def test_a_page_has_no_fault(visit: Visit, facts: dict[str, Any], collectors_cookies: Any, at: At) -> None:
    page = visit(storage_state=collectors_cookies if at.who == DANA else None)
    path = at.path.format(**facts)
    answer = page.goto(path)
    if at.name != "account_reauthenticate" and "/account/confirm-password" in page.url:
        page.locator("main input[type=password]").fill(COLLECTOR.password or "")
        with page.expect_navigation() as there:
            page.locator("main button[type=submit]").click()
        answer = there.value
    assert answer is not None
    assert answer.status == at.status
    assert re.sub(r"[?&]form=[\w-]+$", "", page.url).endswith(path), "it was not sent elsewhere"
    assert faults(page) == []


@pytest.mark.expensive
@pytest.mark.parametrize("path", ["/wines/{wine}", "/alerts/{alert}", "/cellar/value"])
@pytest.mark.labels
def test_a_wide_screen_shows_two_columns_apart_the_menu_in_one_line_and_the_whole_logo(
    visit: Visit, facts: dict[str, Any], collectors_cookies: Any, path: str
) -> None:
    page = visit(storage_state=collectors_cookies)
    page.goto(path.format(**facts))
    columns, between, lines, logo = page.evaluate(
        """() => {
            const style = getComputedStyle(document.querySelector(".wine-page, .alert-page, .value-page"));
            const tops = [...document.querySelectorAll(".masthead nav li")].map(e => e.getBoundingClientRect().top);
            const logo = document.querySelector(".brand .mark").getBoundingClientRect().width;
            return [style.gridTemplateColumns.split(" ").length, style.rowGap, new Set(tops).size, logo];
        }"""
    )
    assert (columns, between, lines, logo) == (2, "40px", 1, 20)


@pytest.mark.promise
def test_the_faults_would_be_found(visit: Visit) -> None:
    page = visit()
    page.goto("/")
    page.evaluate(
        """() => {
            const p = document.createElement("p");
            p.style.cssText = "color: #ccc; background: #fff; width: 2000px";
            p.innerHTML = "pale <img src='/static/favicon.svg'>";
            document.querySelector("main").append(p);
        }"""
    )
    report = "\n".join(faults(page))
    assert "color-contrast" in report
    assert "image-alt" in report
    assert "scrolls sideways" in report


assert {at.who for at in PAGES} == {STRANGER, DANA}


@pytest.mark.expensive
def test_a_phone_has_four_tabs_and_the_first_alert_on_its_first_screen(visit: Visit, collectors_cookies: Any) -> None:
    page = visit(storage_state=collectors_cookies, viewport={"width": 390, "height": 664})
    page.goto("/alerts")
    tabs = [tab.bounding_box() for tab in page.get_by_role("navigation", name="Main").get_by_role("link").all()]
    assert len(tabs) == 4
    assert len({tab["y"] for tab in tabs}) == 1
    prices = page.locator("td.col-now").first.bounding_box()
    assert prices["y"] + prices["height"] < tabs[0]["y"]


@pytest.mark.expensive
def test_the_cellar_shows_four_wines_on_a_phone_and_sorts_at_both_widths(visit: Visit, collectors_cookies: Any) -> None:
    page = visit(storage_state=collectors_cookies, viewport={"width": 390, "height": 844}, java_script_enabled=False)
    page.goto("/cellar")
    fourth = page.locator(".ledger tbody tr").nth(3).bounding_box()
    assert fourth["y"] + fourth["height"] < page.get_by_role("navigation", name="Main").bounding_box()["y"]
    page.get_by_text("Filter and sort").click()
    page.get_by_label("Sort by").select_option(label="Highest rating first")
    click_through(page.get_by_role("button", name="Apply filters"))
    expect(page.locator("td.col-rating").first).to_have_text("96/100")

    page.set_viewport_size({"width": 1280, "height": 900})
    click_through(page.get_by_role("columnheader").get_by_role("link", name="Rating"))
    expect(page.locator("td.col-rating").first).to_have_text("87/100")
    lefts = {cell.bounding_box()["x"] for cell in page.locator(".col-rating").all()}
    assert len(lefts) == 1


@pytest.mark.expensive
def test_a_printed_cellar_has_no_navigation_or_buttons(visit: Visit, collectors_cookies: Any) -> None:
    page = visit(storage_state=collectors_cookies)
    page.goto("/cellar")
    page.emulate_media(media="print")
    expect(page.locator("a.wine-name").first).to_be_visible()
    expect(page.locator(":is(nav, .button, input):visible")).to_have_count(0)
