"""Follows a person's links, and sends each kind of form that they find."""

import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from copy import deepcopy
from urllib.parse import urlsplit

from django.db import connection, transaction
from django.test import Client
from django.urls import Resolver404, resolve
from selectolax.lexbor import LexborHTMLParser

from tests.helpers.pages.forms import PageForm, read_forms_and_links
from tests.helpers.whole_site.answers import fill_in

WRITES = """
SELECT relname, n_tup_ins, n_tup_upd + n_tup_del FROM pg_stat_xact_user_tables
WHERE relname NOT IN ('accounts_cacheentry', 'accounts_session')
"""
KINDS_IN_ADDRESSES = ("action", "name", "kind")  # other parts of an address only choose a row
OTHER_SAVE_BUTTONS = {"_addanother", "_continue"}


@contextmanager
def undone(*browsers: Client) -> Iterator[None]:
    """Takes back what happens inside, in the database and in these browsers' cookies."""
    cookies = [deepcopy(browser.cookies) for browser in browsers]
    atomic = transaction.atomic()
    atomic._from_testcase = True  # so that code which must run outside a transaction accepts it
    with atomic:
        try:
            yield
        finally:
            transaction.set_rollback(True)
            for browser, earlier in zip(browsers, cookies, strict=True):
                browser.cookies = earlier


def count_writes() -> Counter[tuple[str, str]]:
    """Returns how many rows this transaction has written so far, by table and by “added” or “changed”."""
    with connection.cursor() as cursor:
        cursor.execute(WRITES)
        rows = cursor.fetchall()
    added = Counter({(table, "added"): count for table, count, _ in rows})
    return added + Counter({(table, "changed"): count for table, _, count in rows})


def name_view(address: str) -> str:
    """Returns the name of the address's view, or "" if it is not one of this site."""
    parts = urlsplit(address)
    try:
        match = resolve(parts.path)
    except Resolver404:
        return ""
    if parts.netloc or parts.scheme:
        return ""
    return match.view_name if match.url_name else "/" + match.route


def name_page(address: str) -> str:
    """Returns the same for all addresses that differ only in their rows, such as “channel-action test”."""
    parts = resolve(urlsplit(address).path).kwargs
    return " ".join([name_view(address), *(parts[name] for name in KINDS_IN_ADDRESSES if name in parts)])


def name_form(form: PageForm) -> str:
    """Returns the page that gets the form, and what its button or the admin's menu of actions says to do."""
    told = [each for each in form.controls if each.type == "submit" or each.name in {"action", "act", "post"}]
    orders = [re.sub(r"\d+", "", f"{each.name}={''.join(each.values)}") for each in told if each.name != "index"]
    return " ".join([name_page(form.action), *(order for order in orders if order != "_save=Save")])


def read_words(response) -> str:
    return " ".join(LexborHTMLParser(response.text).body.text(separator=" ").split()) if is_page(response) else ""


def list_errors(response) -> list[str]:
    """Returns the errors of the page's fields, and its messages of errors."""
    found = LexborHTMLParser(response.text).css(".error, .errorlist") if is_page(response) else []
    return [" ".join(each.text().split()) for each in found]


def is_page(response) -> bool:
    return response.status_code == 200 and response.get("Content-Type", "").startswith("text/html")


def open_pages(browser: Client, starts: Iterable[str], *, follows_links: bool) -> Iterator:
    """Yields the answers to the start pages, and to one link of each kind that leads on from them."""
    waiting = deque(starts)
    seen = set(map(name_page, waiting))
    while waiting:
        response = get(browser, waiting.popleft())
        yield response
        for link in read_forms_and_links(response)[1] if follows_links and is_page(response) else ():
            if name_view(link) and name_page(link) not in seen:
                seen.add(name_page(link))
                waiting.append(link)


def get(browser: Client, address: str):
    return follow(browser, browser.get(address))


def follow(browser: Client, response):
    """Follows redirects within the site."""
    while response.status_code in {301, 302} and response["Location"].startswith("/"):
        response = browser.get(response["Location"])
    return response


def list_forms(response) -> list[PageForm]:
    """Returns the page's forms, filled in."""
    if not is_page(response):
        return []
    forms, _ = read_forms_and_links(response)
    ours = [form for form in forms if name_view(form.action) and not OTHER_SAVE_BUTTONS & form.values.keys()]
    return [filled for form in ours for filled in fill_in(form, name_view(form.action))]


def identify(form: PageForm) -> tuple[str, ...]:
    names = {re.sub(r"\d+", "", control.name) for control in form.controls if control.name != "next"}
    return form.method, name_form(form), *sorted(names)


def walk_forms(browser: Client, forms: Iterable[PageForm], seen: set) -> Iterator[tuple[PageForm, object]]:
    """Yields each new kind of form and the page on which it ends, while the site is as that form's page saw it.

    Then come the forms on that last page, such as a confirmation or “Undo”.
    """
    for form in _pick_new(forms, seen):
        with undone(browser):
            end = follow(browser, form.send(browser))
            yield from walk_forms(browser, list_forms(end), seen)
        yield form, end


def _pick_new(forms: Iterable[PageForm], seen: set) -> list[PageForm]:
    new = []
    for form in forms:
        if identify(form) not in seen:
            seen.add(identify(form))
            new.append(form)
    return new
