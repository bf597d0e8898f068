"""Tries the admin as a superuser, and as staff who each have one right."""

import re
from collections.abc import Iterator

from django.contrib import admin
from django.contrib.auth.models import Permission
from django.test import RequestFactory

from pricing.models import Correction
from tests.helpers.cast import person, with_app
from tests.helpers.pages.forms import make_browser
from tests.helpers.whole_site.walking import (
    identify,
    list_forms,
    name_form,
    name_view,
    open_pages,
    read_words,
    undone,
    walk_forms,
)
from winecellar.accounts.models import User

SIGN_OUT = "/admin/logout/"
RAW_TEXT = re.compile(
    r"<[\w.]+ object at 0x|\w+ object \(\w*\)|<(QuerySet|class|function|bound method) |Constraint “\w+”"
)


def find_page_faults(response) -> Iterator[str]:
    where = f"{response.wsgi_request.method} {response.wsgi_request.path}"
    if response.status_code >= 500:
        yield f"{where} fails: {response.exc_info and response.exc_info[1]!r}"
    elif raw := RAW_TEXT.search(read_words(response)):
        yield f"{where} shows {raw[0]}"


def find_faults_of_superuser(pages: list) -> list[str]:
    return [fault for page in pages for fault in find_page_faults(page)]


def list_admin_addresses(pages: list) -> list[str]:
    addresses = [page.wsgi_request.get_full_path() for page in pages]
    return [address for address in addresses if address.startswith("/admin/")]


def list_rights() -> Iterator[tuple[str, list[Permission]]]:
    """Yields the beginning of the names of a model's views, with each right that its admin heeds.

    Rights to act, such as “redrive”, come with the right to view.
    """
    request = RequestFactory().get("/admin/")
    request.user = User(pk=0, is_staff=True, is_superuser=True)
    for model, model_admin in admin.site._registry.items():
        meta = model._meta
        heeds = model_admin.get_model_perms(request)
        heeds["add"] |= model is Correction  # the right to correct wines
        heeds["change"] |= bool(model_admin.actions)
        found = Permission.objects.filter(content_type__app_label=meta.app_label, content_type__model=meta.model_name)
        view = list(found.filter(codename=f"view_{meta.model_name}"))
        for right in found.exclude(name__startswith="Unused"):
            if not heeds.get(right.codename.partition("_")[0], True):
                continue
            is_alone = right.codename.startswith(("add_", "change_", "view_"))
            yield f"admin:{meta.app_label}_{meta.model_name}_", [right] if is_alone else [*view, right]


def find_faults_of_staff(known_pages: list[str]) -> Iterator[str]:
    """Opens the pages of each right's model and sends their forms. A superuser has found `known_pages`."""
    staff = with_app(person("stella"))
    User.objects.filter(pk=staff.pk).update(is_staff=True)
    browser = make_browser(staff)
    browser.raise_request_exception = False
    for prefix, rights in list_rights():
        staff.user_permissions.set(rights)
        who = " and ".join(right.codename for right in rights)
        starts = [address for address in known_pages if name_view(address).startswith(prefix)]
        with undone(browser):
            pages = list(open_pages(browser, starts, follows_links=False))
        yield from (f"{who}: {fault}" for page in pages for fault in find_page_faults(page))
        forms = [form for page in pages for form in list_forms(page) if form.method == "post"]
        for form, end in walk_forms(browser, forms, {identify(form) for form in forms if form.action == SIGN_OUT}):
            yield from (f"{who}: {fault}" for fault in find_page_faults(end))
            if end.status_code == 403 and end.wsgi_request.method == "GET":
                yield f"{who}: {name_form(form)} ends on {end.wsgi_request.path}, which is forbidden"
