"""Tries each form of the site twice and with extreme values, and each page of the admin with each right."""

from contextlib import ExitStack, closing
from datetime import timedelta
from unittest.mock import patch

import pytest
from allauth.mfa.totp.internal import auth as totp
from django.core import mail
from django.test import override_settings

from tests.helpers import soak
from tests.helpers.cast import person
from tests.helpers.clean import empty_database
from tests.helpers.pages.forms import read_forms_and_links
from tests.helpers.pictures.shop import Shop
from tests.helpers.purchases.bank import SteeredBank
from tests.helpers.sources.servers import cuvees
from tests.helpers.whole_site.addresses import find_views_that_accept_post, list_views
from tests.helpers.whole_site.answers import CODE
from tests.helpers.whole_site.data import fill_site
from tests.helpers.whole_site.operators import (
    find_faults_of_staff,
    find_faults_of_superuser,
    find_page_faults,
    list_admin_addresses,
)
from tests.helpers.whole_site.walking import (
    count_writes,
    follow,
    get,
    identify,
    list_errors,
    list_forms,
    name_form,
    name_page,
    name_view,
    undone,
    walk_forms,
)
from winecellar.config import payments_url
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.shops import LocalShop

pytestmark = pytest.mark.slow
# Logs of what operators did, and what a page stores when it is shown.
BY_PRODUCTS = {"django_admin_log", "jobs_audit", "cellars_rowfacts"}
UNTYPED = {"hidden", "submit", "select", "selection", "checkbox", "radio", "file"}
WANTED = {
    ("reload", "it pauses the paused alert, since a mailbox's one-click request has no token"): {"unsubscribe"},
    ("Back", "asks for the email again, within its rate limit"): {
        "account_reset_password",
        "visitor-alert",
        "visitor-search-alert",
    },
    ("Back", "makes another preview, which saves nothing until it is confirmed"): {
        *("cellar-import", "household-copy", "photo-new", "alert-add", "list-upload"),
        *("setup-shop", "shop-add", "requested-shop act=follow"),
    },
    ("Back", "reads the same prices or names again"): {
        "followed-shop act=check",
        "admin:pricing_cataloguefile_add",
        "admin:pricing_wine_change",
    },
    ("Back", "the page now lists the first one, and its button offers another"): {
        *("channel-action test", "channel-ntfy", "feed-open", "json-link-create", "household-invite"),
    },
}
# Views that do not refuse a POST, but whose form this test does not send.
NOT_SENT = {
    "programs call it, and its own tests repeat their requests": {
        *("feed-catalogue", "feed-catalogues", "feed-price-changes", "feed-shop", "payment-reports", "telegram"),
        *("/mail/reports/postmark", "/mail/reports/resend"),
        "/feeds/^v1/price-changes/(?P<merchant_id>mch_[a-z0-9_]{1,36})/?$",
    },
    "it only shows something, or redirects": {
        *("account-data", "mfa_download_recovery_codes", "picture", "/admin/(?P<url>.*)$"),
        *("admin:index", "admin:app_list", "admin:login", "admin:view_on_site", "admin:jobs_deadletter_letters"),
        *("admin:jobs_metrics", "admin:jobs_operations", "admin:jobs_operations_part"),
        *("admin:jobs_runbook", "admin:jobs_runbooks"),
    },
    "test_empty_site.py sends it": {"setup", "admin:pricing_wine_starter"},
}
ONLY_IF_LINKED = ("_add", "_delete", "_history")  # Django has these views even for models that don't offer them
# The admin's views that only take a form, redirect, or answer a script.
NO_PAGES = {
    *("admin:alerts_suppression_lift", "admin:jobs_incident_acknowledge", "admin:jobs_incident_resolve"),
    *("admin:jobs_redrive_stop", "admin:pricing_correction_undo", "admin:pricing_likelyduplicate_dismiss_report"),
    *("admin:pricing_wine_starter", "admin:jobs_subscription_changelist"),
    *("admin:login", "admin:logout", "admin:view_on_site", "admin:autocomplete"),
}
EXTREME_TEXTS = ["9999-12-31", "²", "9" * 30]
# A browser lets nobody type other things into these types of field.
EXTREMES = {
    "date": ["9999-12-31", "0001-01-01"],
    "datetime-local": ["9999-12-31T23:59", "0001-01-01T00:00"],
    "number": ["0", "32000", "9" * 30],
    "password": ["²"],
}


@pytest.fixture(scope="module")
def people(django_db_setup, django_db_blocker):
    """Fills the site once for these tests, each of which takes back what it does."""
    with ExitStack() as stack:
        bank = PaymentServer(bank=SteeredBank()).start()
        stack.callback(bank.server_close)
        stack.callback(bank.shutdown)
        shop, other_shop = (stack.enter_context(closing(LocalShop("shopify", cuvees(2)).start())) for _ in range(2))
        web_page = stack.enter_context(closing(Shop()))
        stack.enter_context(
            override_settings(
                PAYMENTS=payments_url.read(bank.url),
                ACCOUNT_REAUTHENTICATION_TIMEOUT=3600,
                FETCH_PAUSE=timedelta(0),
                ALLOWED_PRIVATE_SERVERS=[shop.host, other_shop.host, web_page.host],
            )
        )
        stack.enter_context(patch.object(totp, "validate_totp_code", lambda _secret, code: code == CODE))
        stack.enter_context(django_db_blocker.unblock())
        stack.callback(empty_database)
        mail.outbox = []
        yield fill_site(bank=bank, shop=shop, other_shop=other_shop, web_page=web_page)


@pytest.fixture(autouse=True)
def _undone(people):
    with undone(*(each.browser for each in people.values())):
        yield


def walk(people):
    """Yields each kind of form once, with the browser of the first person who finds it, and the page where it ends."""
    seen = set()
    for each in people.values():
        for form, end in walk_forms(each.browser, each.forms, seen):
            yield each.browser, form, end


def send_again(browser, form) -> dict[str, list[str]]:
    """Sends a form, and returns the tables that a reload writes to, and those to which Back and the button add rows."""
    with undone(browser):
        form.send(browser)
        before = count_writes()
        form.send(browser)
        reloaded = count_writes()
        for fresh in list_forms(get(browser, form.page)):
            if (fresh.action, identify(fresh)) == (form.action, identify(form)):
                typed = {each.name for each in form.controls if each.type != "hidden"}
                fresh.send(browser, **{name: form.values.get(name, []) for name in typed})
                break
        return {
            "reload": sorted({table for table, _ in reloaded - before}),
            "Back": sorted(
                table for table, how in count_writes() - reloaded if how == "added" and table not in BY_PRODUCTS
            ),
        }


def test_no_form_does_a_second_thing_after_a_reload_or_back(people):
    sent, repeated = set(), set()
    for browser, form, end in walk(people):
        has_worked = end.status_code < 400 and not list_errors(end)
        if form.method == "post" and has_worked:
            sent.add(name_view(form.action))
            repeated |= {(how, name_form(form)) for how, tables in send_again(browser, form).items() if tables}
    unsent = find_views_that_accept_post(person("dana")) - sent
    found = {"unsent": sorted(unsent - set().union(*NOT_SENT.values())), "repeated": sorted(repeated - list_wanted())}
    assert found == {"unsent": [], "repeated": []}, "See “Make a form safe for Back and reload” in the recipes."


def list_wanted() -> set[tuple[str, str]]:
    return {(how, name) for (how, _reason), names in WANTED.items() for name in names}


def test_no_page_of_the_admin_fails_for_any_operator(people):
    pages = people["superuser"].pages
    addresses = list_admin_addresses(pages)
    faults = [*find_faults_of_superuser(pages), *find_faults_of_staff(addresses)]
    assert faults == []
    views = {name for name, _ in list_views() if name.startswith("admin:") and not name.endswith(ONLY_IF_LINKED)}
    assert views - set(map(name_view, addresses)) - NO_PAGES == set()


def find_value_faults(browser, form, control, value):
    typed = form.with_value(control.name, value)
    if control.name.endswith("_0"):  # the admin has a field for the date, and another for the time
        typed = typed.with_value(control.name.removesuffix("0") + "1", "23:59")
    with undone(browser):
        end = follow(browser, typed.send(browser))
    yield from find_page_faults(end)
    is_refused = list_errors(end) or 400 <= end.status_code < 500
    if is_refused and form.method == "post" and control.type != "password":
        shown = [each.values.get(control.name) for each in read_forms_and_links(end)[0]]
        if [value] not in shown:
            yield f"it is refused, but not kept: {end.status_code} {list_errors(end)}"


@pytest.mark.sampled
def test_no_typed_value_gives_a_500_or_is_lost(people):
    """At its small size, it tries a form that several views share, such as a list's search, with the first of them."""
    tried, faults = set(), []
    for browser, form, end in walk(people):
        faults += find_page_faults(end)
        fields = [control for control in form.controls if control.type not in UNTYPED]
        names = tuple(sorted(control.name for control in fields))
        is_shared = not soak.SOAK and (len(names) > 1 or form.method == "get")
        kind = (form.method, "" if is_shared else name_page(form.action), names)
        if kind in tried:
            continue
        tried.add(kind)
        for control in fields:
            for value in EXTREMES.get(control.type, EXTREME_TEXTS):
                found = find_value_faults(browser, form, control, value)
                faults += [f"{name_form(form)}, {control.name}={value}: {fault}" for fault in found]
    assert len(tried) > 30
    assert faults == []
