"""A form that arrives again leads to its first result, or asks."""

import re
from concurrent.futures import ThreadPoolExecutor
from threading import Event

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.db import connection
from django.test import Client

from alerts.models import Channel
from pricing.models import FeedKey
from tests.helpers.cast import merchant, person, with_app
from tests.helpers.pages.fixtures import PASSWORD
from tests.helpers.pages.forms import find_form, make_browser, open_form
from tests.helpers.pages.html import Page
from winecellar.accounts.models import CacheEntry, User
from winecellar.cellars.models import Bottle, Consumption
from winecellar.cellars.views import notes
from winecellar.web import sent_forms

pytestmark = pytest.mark.slow


@pytest.fixture
def browser(db) -> Client:
    return make_browser(person())


def add_bottles(browser: Client) -> Bottle:
    open_form(browser, "/cellar/add/other", "Add to cellar").send(browser, name="Clos Neuf", quantity="6")
    return Bottle.objects.get()


def drink(browser: Client, **typed):
    form = open_form(browser, f"/cellar/bottles/{add_bottles(browser).pk}/open", "Save")
    return form, form.send(browser, **typed)


def go_back(browser: Client, form):
    """Fetches the form's page again, as Back does with a page that may not be stored."""
    return open_form(browser, form.page, form.button, action=form.action)


def list_notes() -> list[str]:
    return list(Consumption.objects.order_by("pk").values_list("note", flat=True))


def test_back_and_save_leads_to_the_first_entry(browser):
    form, first = drink(browser, note="Lovely")
    second = go_back(browser, form).send(browser, note="Lovely", follow=True)
    assert second.redirect_chain[0][0] == first["Location"]
    assert sent_forms.ALREADY_SENT in second.text
    assert (list_notes(), Bottle.objects.get().quantity) == (["Lovely"], 5)


def correct(browser: Client, form, **typed):
    """Sends a form again after Back, and returns the page to which “Correct the first one” leads."""
    return find_form(go_back(browser, form).send(browser, **typed), "Correct").send(browser)


def test_back_and_a_change_asks_and_keeps_the_change(browser):
    form, _ = drink(browser, note="Lovley")
    question = go_back(browser, form).send(browser, note="Lovely")
    assert Page(question.text).faults == []
    assert list_notes() == ["Lovley"]
    answer = find_form(question, "Send as a second")
    answer.send(browser)
    answer.send(browser)
    assert (list_notes(), Bottle.objects.get().quantity) == (["Lovley", "Lovely"], 4)


def test_a_correction_is_shown_first_and_has_only_what_was_changed_after_back(browser):
    form, _ = drink(browser, note="Lovley", quantity="2")
    Consumption.objects.update(rating=91)
    page = correct(browser, form, note="Lovely", quantity="2")
    assert "The saved entry says: 91/100 Lovley" in Page(page.text).words
    assert list_notes() == ["Lovley"]
    find_form(page, "Save").send(browser)
    assert Consumption.objects.values_list("note", "rating", "bottle__quantity").get() == ("Lovely", 91, 4)


def test_a_note_without_a_bottle_can_be_corrected_too_but_takes_no_bottle(browser):
    bottle = add_bottles(browser)
    form = open_form(browser, f"/cellar/wines/bottle/{bottle.pk}/note", "Save")
    form.send(browser, note="Lovley")
    page = correct(browser, form, note="Lovely", bottle=bottle.pk)
    assert "We can’t change which bottles" in page.text
    find_form(page, "Save").send(browser)
    assert list(Consumption.objects.values_list("name", "note", "bottle")) == [("Clos Neuf", "Lovely", None)]


def test_a_corrected_move_changes_the_place_and_adds_no_bottle(browser):
    form = open_form(browser, f"/cellar/bottles/{add_bottles(browser).pk}/edit", "Move bottles")
    form.send(browser, quantity="2", location="Garage")
    find_form(correct(browser, form, quantity="3", location="Attic"), "Save changes").send(browser)
    assert sorted(Bottle.objects.values_list("location", "quantity")) == [("", 4), ("Attic", 2)]


def test_a_new_visit_drinks_another_bottle_without_a_question(browser):
    drink(browser)
    open_form(browser, f"/cellar/bottles/{Bottle.objects.get().pk}/open", "Save").send(browser)
    assert Bottle.objects.get().quantity == 4


def test_a_form_with_an_error_does_not_count_as_sent(browser):
    form, refused = drink(browser, quantity="7")
    assert refused.status_code == 200
    form.send(browser, quantity="2")
    assert Bottle.objects.get().quantity == 4


def test_another_person_at_the_same_address_sends_a_form_of_their_own(browser):
    form, bob = open_form(browser, "/cellar/add/other", "Add to cellar"), make_browser(person("bob"))
    form.send(browser, name="Clos Neuf")
    go_back(bob, form).send(bob, name="Clos Neuf")
    assert Bottle.objects.count() == 2


def test_back_and_move_moves_no_more_bottles(browser):
    form = open_form(browser, f"/cellar/bottles/{add_bottles(browser).pk}/edit", "Move bottles")
    form.send(browser, quantity="2", location="Garage")
    go_back(browser, form).send(browser, quantity="2", location="Garage")
    assert sorted(Bottle.objects.values_list("location", "quantity")) == [("", 4), ("Garage", 2)]


def test_a_changed_edit_is_saved_without_a_question(browser):
    form = open_form(browser, "/account/notifications", "Save", action="/reader")
    form.send(browser, time_zone="Europe/Berlin")
    form.send(browser, time_zone="Europe/Paris")
    assert person().time_zone == "Europe/Paris"


@pytest.mark.django_db(transaction=True)
def test_a_double_click_waits_for_the_first_request(monkeypatch):
    browser, second_is_waiting = make_browser(person()), Event()
    form = open_form(browser, f"/cellar/bottles/{add_bottles(browser).pk}/open", "Save")
    consume = notes.consume_bottles

    def consume_late(**arguments):
        assert second_is_waiting.wait(30)
        return consume(**arguments)

    def click(_):
        tab = make_browser()
        tab.cookies = browser.cookies
        try:
            return form.send(tab)["Location"]
        finally:
            connection.close()

    monkeypatch.setattr(notes, "consume_bottles", consume_late)
    monkeypatch.setattr(sent_forms, "sleep", lambda _: second_is_waiting.set())
    with ThreadPoolExecutor() as threads:
        first, second = threads.map(click, range(2))
    assert (first, Bottle.objects.get().quantity) == (second, 5)


def test_a_browser_that_has_dropped_the_answer_to_signing_in_is_signed_in_by_the_second_click(alice):
    browser, same_browser = make_browser(), make_browser()
    form = open_form(browser, "/sign-in", "Sign in")
    same_browser.cookies.load({name: cookie.value for name, cookie in browser.cookies.items()})
    for client in (browser, same_browser):
        form.send(client, login=alice.email, password=PASSWORD)
    assert same_browser.get("/account").status_code == 200


@pytest.mark.parametrize("action", ["/cellar/settings/link", "/account/notifications/feed"])
def test_a_link_that_was_copied_survives_a_reload_and_another_tab_and_is_replaced_once(browser, action):
    def copy_link(response) -> str:
        return re.search(r"<code>http://[^/]+(.+)</code>", response.text)[1]

    add_bottles(browser)
    create, other_tab = (open_form(browser, "/account/notifications", "Create", action=action) for _ in range(2))
    link = copy_link(create.send(browser))
    assert sent_forms.ALREADY_SHOWN in create.send(browser, follow=True).text
    assert "You already have" in other_tab.send(browser, follow=True).text
    assert Client().get(link).status_code == 200

    replace = open_form(browser, "/account/notifications", "Replace link", action=action)
    new_link = copy_link(replace.send(browser))
    replace.send(browser)
    assert [Client().get(one).status_code for one in (link, new_link)] == [404, 200]


def test_a_reload_adds_no_second_topic(browser):
    form = open_form(browser, "/account/notifications", "Get alerts on my phone")
    assert [form.send(browser).status_code for _ in range(2)] == [200, 302]
    assert Channel.objects.count() == 1


def test_neither_a_reload_nor_back_makes_a_second_feed_key(db):
    browser, shop = make_browser(with_app(User.objects.create_superuser("op@winecellar.example", PASSWORD))), merchant()
    form = open_form(browser, "/admin/pricing/feedkey/add/", "Save")
    assert "wck_" in form.send(browser, merchant=shop.pk).text
    assert form.send(browser, merchant=shop.pk)["Location"] == "/admin/pricing/feedkey/"
    assert go_back(browser, form).send(browser, merchant=shop.pk)["Location"] == "/admin/pricing/feedkey/"
    assert FeedKey.objects.count() == 1


def test_back_and_get_new_codes_keeps_the_recovery_codes_that_were_saved(alice):
    browser = make_browser(with_app(alice))
    open_form(browser, "/account/confirm-password", "Continue").send(browser, password=PASSWORD)
    form = open_form(browser, "/account/recovery-codes/new", "Get new codes")
    codes = re.findall("<code>.*", form.send(browser, follow=True).text)
    assert codes
    assert re.findall("<code>.*", go_back(browser, form).send(browser, follow=True).text) == codes


def test_a_form_that_had_to_ask_for_the_password_first_does_not_count_as_sent(alice, settings):
    browser = make_browser(with_app(alice))
    open_form(browser, "/account/confirm-password", "Continue").send(browser, password=PASSWORD)
    form = open_form(browser, "/account/recovery-codes/new", "Get new codes")

    timeout, settings.ACCOUNT_REAUTHENTICATION_TIMEOUT = settings.ACCOUNT_REAUTHENTICATION_TIMEOUT, 0
    question = form.send(browser, follow=True)
    settings.ACCOUNT_REAUTHENTICATION_TIMEOUT = timeout
    same_page = find_form(question, "Continue").send(browser, password=PASSWORD, follow=True)

    assert "Download codes" in find_form(same_page, "Get new codes").send(browser, follow=True).text


def test_the_database_does_not_show_the_invitation_to_which_signing_in_has_led(alice):
    browser = make_browser()
    form = open_form(browser, "/sign-in?next=/cellar/join/its-secret-key", "Sign in")
    assert form.send(browser, login=alice.email, password=PASSWORD)["Location"] == "/cellar/join/its-secret-key"
    remembered = CacheEntry.objects.get(key__contains="sent-form:")
    assert "its-secret-key" not in remembered.value


def test_a_corrected_file_of_the_same_length_is_another_file(browser):
    form = open_form(browser, "/cellar/import", "Preview import")

    def send(price):
        file = SimpleUploadedFile("wines.csv", f"Wine,Vintage,Quantity,Price\nClos Neuf,2019,6,{price}\n".encode())
        return browser.post(form.action, form.values | {"file": file}, follow=True).text

    assert "Clos Neuf" in send("60.00")
    assert "You had already sent this form, so" in send("60.00")
    assert "You had already sent this form, so" not in send("66.00")
