"""Whole stories in a browser: a new account, with and without scripts, and a visitor with two devices."""

from __future__ import annotations

import secrets
from decimal import Decimal

import pytest
from playwright.sync_api import Page, expect

from tests.browser.site import Site
from tests.helpers.browser.chromium import Visit
from tests.helpers.browser.steps import click_through
from tests.helpers.waiting import wait_until

pytestmark = [pytest.mark.processes, pytest.mark.slow]

PASSWORD = "bottles-under-the-stairs"
# Nobody else's alerts or prices meet these in this run.
WINES = {True: ("wn_4406", "mch_082"), False: ("wn_4408", "mch_082")}
VISITORS_WINE = ("wn_4422", "mch_082")
NEWCOMERS_WINE = ("wn_4428", "mch_082")
PROMISE = "Alert active. We check prices continuously; alerts arrive within 5 minutes of a price change."
PHONE = {"width": 390, "height": 844}


class Person:
    """Somebody with a browser and a mailbox."""

    def __init__(self, page: Page, site: Site, name: str) -> None:
        self.page, self.site = page, site
        self.address = f"{name}@mailbox.example"
        self.mails = 0

    def sees(self, text: str) -> None:
        expect(self.page.locator("main")).to_contain_text(text)

    def clicks(self, name: str, *, exact: bool = True) -> None:
        """A button or a link of the page's content; the page that it leads to is there afterwards."""
        main = self.page.locator("main")
        link, button = (main.get_by_role(role, name=name, exact=exact) for role in ("link", "button"))
        click_through(button.or_(link).first)
        self.sees_no_error()

    def sees_no_error(self) -> None:
        assert self.page.locator(".error, .wrong").all_inner_texts() == [], self.page.url

    def opens_next_mail(self) -> None:
        """The mail that comes next, in a mail reader."""
        self.mails += 1
        mail = self.site.wait_for_mail(self.address, self.mails)
        self.page.goto(f"{self.site.mail_address}/mail/{mail.number}")

    def opens_mail_again(self) -> None:
        self.mails -= 1
        self.opens_next_mail()

    def follows(self, part: str) -> None:
        """The link of the open mail whose address has this in it."""
        address = self.page.locator(f"pre a[href*='{part}']").first.get_attribute("href")
        assert address is not None
        answer = self.page.goto(address)
        assert answer is not None
        assert answer.ok, address
        self.sees_no_error()

    def enters_account(self, button: str) -> None:
        self.page.get_by_label("Email").fill(self.address)
        self.page.locator("input[type=password]").fill(PASSWORD)
        self.clicks(button)

    def reloads_until(self, text: str) -> None:
        def there() -> bool:
            self.page.reload()
            return text in self.page.locator("main").inner_text()

        wait_until(there, what=f"“{text}” on {self.page.url}")


def test_a_newcomer_who_reads_emails_on_a_phone_sees_no_error_up_to_the_first_alert(visit: Visit, site: Site) -> None:
    wine_id, merchant_id = NEWCOMERS_WINE
    target = (site.price_now(wine_id, merchant_id) * Decimal("0.8")).quantize(Decimal(1))
    name = f"nina-{secrets.token_hex(3)}"
    laptop, phone = Person(visit(), site, name), Person(visit(viewport=PHONE), site, name)

    laptop.page.goto("/sign-up")
    laptop.enters_account("Sign up")
    phone.opens_next_mail()
    phone.follows("/confirm-address/")
    phone.clicks("Confirm email address")
    phone.sees(f"{phone.address} is confirmed.")

    laptop.page.goto("/sign-in")
    laptop.enters_account("Sign in")
    laptop.page.goto(f"/wines/{wine_id}")
    laptop.page.get_by_label("Your price").fill(str(target))
    laptop.clicks("Create alert")
    laptop.reloads_until(PROMISE)

    site.merchant_sends(merchant_id, wine_id, target)
    phone.opens_next_mail()
    expect(phone.page.locator("h1")).to_contain_text(f"${target}")
    phone.follows("/unsubscribe/")
    phone.clicks("Unsubscribe")
    phone.sees("The alert is paused.")

    phone.opens_mail_again()
    phone.follows("/alerts/")
    phone.enters_account("Sign in")
    phone.sees("Email sent")


@pytest.mark.expensive
@pytest.mark.cases(1)
@pytest.mark.parametrize("script", [True, False], ids=["with script", "without script"])
def test_from_signing_up_to_the_end_of_an_alert(visit: Visit, site: Site, script: bool) -> None:
    wine_id, merchant_id = WINES[script]
    before = site.price_now(wine_id, merchant_id)
    target = (before * Decimal("0.8")).quantize(Decimal(1))
    me = Person(visit(java_script_enabled=script), site, f"nora-{secrets.token_hex(3)}")

    # Signing up.
    me.page.goto("/sign-in")
    me.clicks("Sign up")
    me.enters_account("Sign up")
    me.sees("mail")

    # The email's link shows a button that confirms the address; then they are signed in.
    me.opens_next_mail()
    me.follows("/confirm-address/")
    me.sees(me.address)
    me.clicks("Confirm email address")

    # An alert is checked first, and is active then.
    me.page.goto(f"/wines/{wine_id}")
    me.page.get_by_label("Your price").fill(str(target))
    me.clicks("Create alert")
    me.page.wait_for_url("**/alerts/*")
    alert = me.page.url.partition("#")[0]
    me.reloads_until(PROMISE)

    # The merchant sends a price that meets it, and an email comes, which leads back here.
    dropped = target - Decimal("1.50")
    site.merchant_sends(merchant_id, wine_id, dropped)
    me.opens_next_mail()
    expect(me.page.locator("h1")).to_contain_text(f"${dropped}")
    me.follows("/alerts/")
    assert me.page.url == alert
    me.sees(f"${dropped}")
    me.sees("Email sent")

    # The link to unsubscribe: nothing changes until the button is pressed, and that can be undone.
    me.opens_mail_again()
    me.follows("/unsubscribe/")
    me.sees("Emails about")
    me.clicks("Unsubscribe")
    me.sees("The alert is paused.")
    me.clicks("Subscribe again")
    me.sees("You’re subscribed again")
    me.page.goto(alert)

    # A pause; then another price.
    me.clicks("Pause alert")
    me.sees("We won’t email you about this alert until you resume it.")
    me.clicks("Edit alert")
    me.page.get_by_label("Your price").fill("12.34")
    me.clicks("Save alert")
    me.sees("$12.34")
    me.clicks("Resume alert")
    me.reloads_until(PROMISE)
    me.page.goto("/alerts")
    me.sees("$12.34")

    # Deleted, restored, and deleted again.
    me.page.goto(alert)
    me.clicks("Delete alert")
    me.page.wait_for_url("**/alerts")
    expect(me.page.locator("main")).not_to_contain_text("$12.34")
    me.clicks("Undo")
    me.sees("$12.34")
    me.page.goto(alert)
    me.clicks("Delete alert")
    expect(me.page.locator("main")).not_to_contain_text("$12.34")
    assert site.mails_to(me.address)[me.mails :] == [], "no other email came"


@pytest.mark.expensive
def test_a_visitor_creates_an_alert_and_activates_it_on_another_device(visit: Visit, site: Site) -> None:
    wine_id, merchant_id = VISITORS_WINE
    target = (site.price_now(wine_id, merchant_id) * Decimal("0.8")).quantize(Decimal(1))
    computer, phone = visit(), visit(viewport=PHONE)
    me = Person(computer, site, f"vera-{secrets.token_hex(3)}")
    me.page.goto("/")
    me.page.locator("main").get_by_label("Search wines").fill("montrose")
    me.clicks("Search")
    me.page.goto(f"/wines/{wine_id}")
    me.page.get_by_label("Your price").fill(f"{target},00")
    me.page.get_by_label("Email", exact=True).fill(me.address)
    me.clicks("Create alert")
    me.sees(f"We’re sending a link to {me.address}.")

    # The phone has the mailbox. The link shows a button, which creates the alert and signs in there.
    me.page = phone
    me.opens_next_mail()
    me.follows("/alerts/activate/")
    me.sees("Activate your alert")
    me.clicks("Activate alert")
    me.page.wait_for_url("**/alerts/*")
    me.sees(f"${target}.00")
    me.reloads_until(PROMISE)
    computer.goto("/alerts")
    assert "/sign-in" in computer.url

    # A shop meets the price: the email has a link to the wine at the shop.
    site.merchant_sends(merchant_id, wine_id, target)
    me.opens_next_mail()
    link = me.page.locator("pre a[href*='/shop?at=']").first.get_attribute("href")
    assert link is not None
    answer = me.page.request.get(link, max_redirects=0)
    assert (answer.status, answer.headers["location"]) == (302, "https://quenby-ostler.example")
    me.page.goto("/")
    me.sees("At your price now")
    expect(me.page.get_by_role("link", name="Go to shop").first).to_have_attribute(
        "href", "https://quenby-ostler.example"
    )


@pytest.mark.expensive
def test_each_kind_of_alert_shows_only_its_own_fields(visit: Visit) -> None:
    page = visit()
    page.goto(f"/wines/{VISITORS_WINE[0]}")
    own = {
        "it arrives or its price drops": "Your price",
        "it drops by a percentage": "Percent below today’s price",
        "it reaches a new low": "Lowest price in how many days?",
        "it is back in stock": None,
    }
    fields = [label for label in own.values() if label]
    expect(page.get_by_label("Your price")).to_be_visible()
    expect(page.get_by_label("Notify me when")).to_be_hidden()
    expect(page.get_by_label("Alert name")).to_be_hidden()
    page.get_by_text("More options").click()
    expect(page.get_by_label("Alert name")).to_be_visible()
    for kind, wanted in own.items():
        page.get_by_label("Notify me when").select_option(label=kind)
        assert [label for label in fields if page.get_by_label(label).is_visible()] == ([wanted] if wanted else [])
        expect(page.get_by_label("Email", exact=True)).to_be_visible()
