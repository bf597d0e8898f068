"""Members use the same bottles, notes name their author, and the rest stays personal."""

import re
from decimal import Decimal

import pytest
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from alerts.deliver.digest.content import DrinkReminder
from alerts.models import Alert
from alerts.services import AlertRequest, change_alert, create_alert, pause
from tests.helpers.cast import NOW, merchant, person, wine
from tests.helpers.cellars.cast import NIGHT, bottle, cellar, value
from tests.helpers.cellars.household.cast import DETAILS, browser, get, member, opens, post, upload, version_on
from tests.helpers.pricing.observed import load_rates
from tests.helpers.threads import at_once
from winecellar.accounts.models import User
from winecellar.cellars.models import Author, Bottle, Consumption, Import
from winecellar.cellars.weekly_email import drink_reminders, weekly_cellar_values
from winecellar.purchases.models import Purchase, StockItem

pytestmark = pytest.mark.usefixtures("alice")


def imports(client: Client, content: str, **choices: str) -> Import:
    upload(client, content)
    return applies(client, **choices)


def applies(client: Client, **choices: str) -> Import:
    """Accepts all differences of the preview."""
    import_ = Import.objects.get(state="preview")
    page = client.get(f"/cellar/imports/{import_.pk}").text
    differences = re.findall(r'name="difference"[^>]*value="([^"]+)"', page)
    post(client, f"/cellar/imports/{import_.pk}/apply", difference=differences, **choices)
    return import_


@pytest.mark.slow
def test_a_member_sees_and_changes_the_same_bottles_and_a_stranger_none(alice: Client) -> None:
    montrose = bottle(wine(), quantity=3, location="Under the stairs", drink_from=2000)
    bob = member()
    for path in ("/", "/cellar", f"/cellar/wines/bottle/{montrose.pk}"):
        assert "Montrose" in get(bob, path)
    assert "Under the stairs" in get(bob, "/wines/wn_4417")
    post(bob, "/cellar/add/other", **DETAILS)
    assert "Pommard" in get(alice, "/cellar")
    assert "Under the stairs" in get(bob, f"/cellar/wines/bottle/{montrose.pk}")
    assert browser("charlie").get(f"/cellar/wines/bottle/{montrose.pk}").status_code == 404


@pytest.mark.slow
def test_notes_show_the_chosen_name_and_no_address(alice: Client) -> None:
    montrose = bottle(wine(), quantity=3, note="From my father")
    opens(alice, montrose, "Still closed")
    bob = member()
    opens(bob, montrose, "Open now")
    diary = get(bob, "/cellar/diary")
    assert "· Bobby Open now" in diary
    assert "· Ali Still closed" in diary
    assert "Still closed" not in get(bob, "/cellar/diary?q=bobby")
    assert "Ali 2016 From my father" in get(bob, f"/cellar/wines/bottle/{montrose.pk}")
    assert "Bobby" in get(alice, "/wines/wn_4417")
    for path in ("/cellar/diary", f"/cellar/wines/bottle/{montrose.pk}", "/cellar/household", "/cellar/settings"):
        assert "alice" not in bob.get(path).text.lower()
        assert "bob@" not in alice.get(path).text


@pytest.mark.slow
def test_the_page_of_shared_bottles_says_who_added_them(alice: Client) -> None:
    montrose = f"/cellar/bottles/{bottle().pk}/edit"
    assert "Added by" not in get(alice, montrose)
    bob = member()
    post(bob, "/cellar/add/other", **DETAILS)
    assert "Added by Bobby" in get(bob, f"/cellar/bottles/{Bottle.objects.latest('pk').pk}/edit")
    assert "Added by Ali" in get(bob, montrose)


@pytest.mark.slow
def test_a_new_name_shows_on_old_notes(alice: Client) -> None:
    bob = member()
    opens(bob, bottle(), "Lovely")
    assert "This name is already used in this cellar." in post(bob, "/cellar/household", name="ali")
    post(bob, "/cellar/household", name="  B.\n Jones ")
    assert "· B. Jones Lovely" in get(alice, "/cellar/diary")


@pytest.mark.slow
def test_the_note_of_an_erased_member_never_becomes_anothers() -> None:
    bob = member()
    pommard = bottle(name="Pommard", quantity=3, note="One\nTwo")
    entry = Consumption.objects.create(cellar=pommard.cellar, bottle=pommard, quantity=1, on=NIGHT, note="One\nTwo")
    for note in ("One\r\nTwo", "Three"):
        post(bob, f"/cellar/bottles/{pommard.pk}/edit", **DETAILS, location="Garage", note=note)
        post(bob, f"/cellar/diary/{entry.pk}", on="2024-01-01", note=note)
    for row in (pommard, entry):
        row.refresh_from_db()
        assert (row.author, row.note) == (None, "One\nTwo")
    assert str(Consumption.objects.get(note="Three").author) == "Bobby"


@pytest.mark.expensive
def test_the_notes_of_a_file_are_those_of_who_imports_it_until_that_is_undone(alice: Client) -> None:
    bob = member()
    imports(alice, "Wine,Vintage,Quantity,Note\nPommard,2015,2,Firm\n")
    preview = upload(bob, "Wine,Vintage,Quantity,Note\nPommard,2015,2,Soft\nVolnay,2016,1,Pale\n")
    post(bob, f"{preview}/compare", added_by=Author.objects.get(name="Ali").pk, is_same="1")
    second = applies(bob)
    imports(bob, "Wine,Vintage,Consumed,Note\nChablis,2018,2024-01-13,Salty\n")
    notes = Bottle.objects.exclude(name="Chablis").values_list("note", "author__name")
    entries = Consumption.objects.values_list("note", "author__name")
    assert set(notes.all()) == {("Firm", "Ali"), ("Pale", "Bobby")}
    assert set(entries.all()) == {("Soft", "Bobby"), ("Salty", "Bobby")}
    post(alice, f"/cellar/imports/{second.pk}/undo")
    assert set(notes.all()) == {("Firm", "Ali")}
    assert set(entries.all()) == {("Salty", "Bobby")}


@pytest.mark.slow
def test_two_people_who_open_the_last_bottle_at_once_take_out_one(alice: Client) -> None:
    last, people = bottle(), [alice, member()]
    pages = at_once(2, lambda number: opens(people[number], last, f"Note {number}"))
    (late,) = [number for number, words in enumerate(pages) if "has already been taken out." in words]
    assert f"Note {late}" in pages[late], "what they typed is not lost"
    assert (Bottle.objects.get().quantity, Consumption.objects.get().note) == (0, f"Note {1 - late}")


@pytest.mark.slow
def test_a_form_that_was_open_meanwhile_brings_no_drunk_bottle_back(alice: Client) -> None:
    pommard = bottle(name="Pommard", quantity=2)
    path = f"/cellar/bottles/{pommard.pk}/edit"
    seen = version_on(alice, path)
    opens(member(), pommard)
    assert "were changed while you were editing" in post(alice, path, **DETAILS, version=seen)
    assert Bottle.objects.get().quantity == 1
    assert "Saved." in post(alice, path, **DETAILS, version=version_on(alice, path))


@pytest.mark.slow
def test_of_two_notes_on_one_entry_the_later_device_sees_the_first(alice: Client) -> None:
    phone = browser("alice")
    opens(alice, bottle())
    path = f"/cellar/diary/{Consumption.objects.get().pk}"
    seen = version_on(alice, path)
    post(phone, path, on="2024-03-01", note="Cherries", version=seen)
    assert "The saved entry says: Cherries" in post(alice, path, on="2024-03-01", note="Plums", version=seen)
    assert Consumption.objects.get().note == "Cherries"
    post(alice, path, on="2024-03-01", note="Cherries and plums", version=version_on(alice, path))
    assert Consumption.objects.get().note == "Cherries and plums"


@pytest.mark.slow
def test_a_wish_list_gives_alerts_to_the_member_and_only_they_see_the_result(alice: Client) -> None:
    wine()
    bob = member()
    import_ = imports(bob, "Wine,Vintage,Target price\nChâteau Montrose,2016,$120\n", alerts="on")
    assert Alert.objects.get().user == person("bob")
    assert "Alerts created" in get(bob, f"/cellar/imports/{import_.pk}")
    assert "Alerts" not in get(alice, f"/cellar/imports/{import_.pk}").partition("wines.csv")[2].partition("Undo")[0]
    post(alice, f"/cellar/imports/{import_.pk}/undo")
    assert (Import.objects.get().state, Alert.live.count()) == ("undone", 1)


@pytest.mark.slow
def test_undoing_a_wish_list_deletes_its_alerts_unless_they_were_changed_since(alice: Client) -> None:
    wine()
    wanted = AlertRequest(target=Decimal(99))
    create_alert(user=person(), wine=wine(), alert_request=wanted, now=timezone.now())
    rows = "".join(f"Château Montrose,2016,${target}\n" for target in (99, 110, 120, 130, 140))
    import_ = imports(alice, f"Wine,Vintage,Target price\n{rows}Rayas,2010,$500\n", alerts="on")
    now = timezone.now()
    change_alert(alert=Alert.objects.get(target=110), alert_request=AlertRequest(target=Decimal(111)), now=now)
    change_alert(
        alert=Alert.objects.get(target=120), alert_request=AlertRequest(target=Decimal(120), name="A"), now=now
    )
    pause(alert=Alert.objects.get(target=130), now=now)
    assert "imported bottles, notes and alerts" in get(alice, f"/cellar/imports/{import_.pk}")
    post(alice, f"/cellar/imports/{import_.pk}/undo")
    assert sorted(Alert.live.values_list("target", flat=True)) == [99, 111, 120, 130]


@pytest.mark.slow
def test_a_member_changes_neither_the_currency_of_the_cellar_nor_that_of_its_owner(alice: Client) -> None:
    load_rates(timezone.now().date().isoformat(), USD="1.10")
    bob = member()
    User.objects.filter(pk=person("bob").pk).update(currency="GBP")
    get(bob, "/cellar")
    post(bob, "/cellar/settings", currency="EUR")
    assert (cellar().currency, cellar().scales_by_size, person().currency) == ("USD", True, "")
    post(alice, "/cellar/settings", currency="EUR")
    assert (cellar().currency, person().currency, person("bob").currency) == ("EUR", "EUR", "GBP")


@pytest.mark.slow
def test_the_weekly_email_has_the_shared_cellar_and_each_chooses_the_reminder(alice: Client) -> None:
    bottle(name="Pommard", own_value="40", drink_from=2000, drink_until=2001)
    bottle(name="Private", own_value="900", drink_from=2000, drink_until=2001, inside=cellar("bob"))
    bob, people = member(), [person().pk, person("bob").pk]
    value()
    values = weekly_cellar_values(people, on=NIGHT)
    assert [values[pk].value for pk in people] == [Decimal(40), Decimal(40)]
    post(bob, "/cellar/settings", drink_reminder="on")
    overdue = ["Pommard: past its drinking window · $40.00 each"]
    assert drink_reminders(people) == {person("bob").pk: DrinkReminder([], overdue)}
    assert [
        client.get("/cellar/settings").context["cellar_form"]["drink_reminder"].value() for client in (alice, bob)
    ] == [
        False,
        True,
    ]


@pytest.mark.slow
def test_a_purchase_arrives_in_the_shared_cellar_and_stays_private(alice: Client) -> None:
    bob = member()
    item = StockItem.objects.create(merchant=merchant(), wine=wine(), on_hand=9, price=160, currency="USD")
    purchase = Purchase.objects.create(
        buyer=person("bob"),
        item=item,
        quantity=2,
        unit_price=160,
        amount=320,
        currency="USD",
        state="completed",
        reserved_until=NOW,
        created_at=NOW,
        changed_at=NOW,
    )
    post(bob, f"/purchases/{purchase.pk}/arrived")
    assert (Bottle.objects.get().cellar, str(Bottle.objects.get().added_by)) == (cellar(), "Bobby")
    assert alice.get(f"/purchases/{purchase.pk}").status_code == 404


@pytest.mark.expensive
def test_a_member_copies_their_own_bottles_once_and_keeps_them(alice: Client) -> None:
    bottle(name="Pommard", vintage=2015, quantity=2)
    bottle(name="Pommard", vintage=2015, quantity=3, note="Mine", inside=cellar("bob"))
    bob = member()
    for _ in range(2):
        post(bob, "/cellar/household/copy")
        post(bob, f"/cellar/imports/{Import.objects.get(state='preview').pk}/apply")
        assert list(cellar().bottles.values_list("quantity", "author__name")) == [(2, None), (3, "Bobby")]
    assert cellar("bob").bottles.get().quantity == 3
    assert alice.post("/cellar/household/copy").status_code == 404


@pytest.mark.expensive
@pytest.mark.parametrize("path", ["/cellar/household", "/cellar/diary", "/cellar/wines/bottle/{bottle}"])
def test_more_members_need_no_more_queries(alice: Client, path: str) -> None:
    shared, counts = bottle(quantity=6), []
    for name in ("bob", "charlie"):
        opens(member(name), shared, "Good")
        with CaptureQueriesContext(connection) as queries:
            get(alice, path.format(bottle=shared.pk))
        counts.append(len(queries))
    assert counts[0] == counts[1]
