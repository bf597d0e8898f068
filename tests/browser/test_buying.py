"""Buying on a phone: Back and a second tab buy nothing, and the order's page follows the order."""

import re

import pytest
from playwright.sync_api import expect

from tests.helpers.browser.steps import click_through
from winecellar.purchases.emails import SIGNER

pytestmark = [pytest.mark.processes, pytest.mark.slow]
PHONE = {"width": 390, "height": 844}
SIGN_IN = """
from django.test import Client
from tests.helpers.cast import ADDRESS
from winecellar.accounts.models import User
user = User.objects.create_user("ada@mailbox.example", confirmed=True, delivery_address=ADDRESS)
client = Client()
client.force_login(user)
print(*(f"{name} {cookie.value}" for name, cookie in client.cookies.items()))
"""


@pytest.fixture(scope="module")
def session(site):
    name, value = site.manage("shell", "-v0", "-c", SIGN_IN).split()[-2:]
    return {"name": name, "value": value, "url": site.address}


@pytest.fixture
def checkout(visit, site, session):
    """Returns a function that opens the checkout of a wine that nobody has ordered, with a new card."""

    def open_checkout(card):
        page = visit(viewport=PHONE)
        page.context.add_cookies([session])
        item = site.ask(
            "SELECT max(id) FROM purchases_stockitem WHERE on_hand > 5 AND wine_id NOT IN"
            " (SELECT wine_id FROM purchases_stockitem item JOIN purchases_purchase ON item_id = item.id)"
        )
        page.goto(f"/buy/{item}?quantity=2")
        click_through(page.get_by_role("button", name=re.compile("Add card|Use another card")))
        click_through(page.get_by_role("button", name=card))
        page.wait_for_url(f"**/buy/{item}?quantity=2")
        return page

    return open_checkout


def pay(page):
    page.get_by_label("I am old enough").check()
    click_through(page.get_by_role("button", name="Pay "))


def count_orders(site):
    return site.ask("SELECT count(*) FROM purchases_purchase")


def test_back_a_reload_and_a_second_tab_buy_again_only_when_asked(site, checkout):
    page, before = checkout("A card that works"), count_orders(site)
    tab = page.context.new_page()
    tab.goto(page.url)
    for orders in (1, 2):
        pay(page)
        expect(page).to_have_title(re.compile("^Paid: "))
        for step in (page.go_back, page.reload):
            step()
            expect(page.get_by_role("heading", name="Your open order of this wine")).to_be_visible()
            expect(page.get_by_role("button", name="Pay ")).to_have_count(0)
        assert count_orders(site) == before + orders
        click_through(page.get_by_role("link", name="Place another order"))
    pay(tab)
    expect(tab.get_by_role("alert")).to_contain_text("You have already ordered this wine")
    assert count_orders(site) == before + 2


def test_the_whole_page_follows_an_order_from_the_bank_to_its_refund(site, checkout, visit):
    page = checkout("A card whose bank asks you to confirm")
    pay(page)
    expect(page).to_have_title(re.compile("^Waiting for your confirmation: "))
    bank = visit()  # as with the bank's app: the order's page stays open
    bank.goto(page.get_by_role("link", name="Confirm with your bank").get_attribute("href"))
    click_through(bank.get_by_role("button", name="Confirm the payment"))
    expect(page).to_have_title(re.compile("^Paid: .* · Winecellar$"))
    money = page.get_by_role("table", name="Charges and refunds")
    expect(money.get_by_role("rowheader")).to_have_text(["Charge"])
    expect(page.get_by_text("The shop will send it to your address.")).to_be_visible()
    page.locator("summary", has_text="Cancel order").click()
    click_through(page.get_by_role("button", name="Cancel order"))
    expect(page).to_have_title(re.compile("^On hold: "))
    merchant = visit(viewport=PHONE)
    merchant.goto(f"/ship/{SIGNER.sign(page.locator('dd.secret').inner_text())}")
    click_through(merchant.get_by_role("button", name="Cancel order"))
    expect(page).to_have_title(re.compile("^Refunded: "))
    expect(money.get_by_role("rowheader")).to_have_text(["Charge", "Refund"])
