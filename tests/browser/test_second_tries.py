"""After Back and after a conflict, the forms for bottles and notes write only what their person has changed."""

import pytest
from playwright.sync_api import expect

from tests.helpers.browser.steps import click_through

pytestmark = [pytest.mark.processes, pytest.mark.slow]

BOTTLES = {
    **{"name": "Gone Back", "producer": "Retour", "vintage": "2016", "size_ml": "1.5 l", "colour": "red"},
    **{"country": "France", "region": "Jura", "grapes": "Poulsard", "quantity": "9", "paid": "35.50"},
    **{"paid_currency": "EUR", "purchased_on": "2020-03-14", "store": "Corner", "location": "Attic", "bin": "A1"},
    **{"drink_from": "2022", "drink_until": "2040", "own_value": "60", "own_currency": "GBP", "note": "One\ntwo"},
}
ENTRY = {"quantity": "2", "how": "given", "rating": "4.5", "note": "Ceder", "on": "2024-03-01"}
ROW = "SELECT to_jsonb(b) - '{changed_at,file_values}'::text[] FROM cellars_bottle b WHERE name = 'Gone Back'"
DIARY = "SELECT jsonb_agg(e) FROM cellars_consumption e WHERE bottle_id = %s"


def send(page, button, **values):
    """Fills in fields, presses the button, and waits for the next page."""
    page.locator("main details").evaluate_all("all => all.forEach((details) => (details.open = true))")
    for name, value in values.items():
        field = page.locator(f"#id_{name}")
        if name in ("colour", "paid_currency", "own_currency", "how"):
            field.press_sequentially(field.locator(f"[value={value}]").inner_text())  # Back restores only real input
        else:
            field.fill(value)
    click_through(page.get_by_role("button", name=button, exact=True))


def test_back_and_a_conflict_change_nothing_else_in_forms_with_every_field_filled_in(visit, site, collectors_cookies):
    page = visit(storage_state=collectors_cookies, viewport={"width": 390, "height": 844})
    page.goto("/cellar/add/other")
    send(page, "Add to cellar", **BOTTLES)
    row = site.ask(ROW)
    page.go_back()
    send(page, "Add to cellar")
    expect(page.get_by_role("status").first).to_contain_text("You had already sent this form")
    page.go_back()
    send(page, "Add to cellar", bin="B2")
    send(page, "Correct the first one")
    expect(page.get_by_role("alert")).to_contain_text("Saving would replace this: Bin: A1.")
    send(page, "Save changes")
    assert site.ask(ROW) == row | {"bin": "B2"}

    editing = page.context.new_page()
    editing.goto(f"/cellar/bottles/{row['id']}/edit")
    page.goto(f"/cellar/bottles/{row['id']}/open")
    send(page, "Save", **ENTRY)
    (entry,) = site.ask(DIARY, row["id"])
    assert (entry["quantity"], entry["how"], entry["rating"]) == (2, "given", 90)
    page.go_back()
    send(page, "Save", note="Cedar")
    send(page, "Correct the first one")
    send(page, "Save")
    assert site.ask(DIARY, row["id"]) == [entry | {"note": "Cedar"}]

    send(editing, "Save changes", location="Cave")
    expect(editing.get_by_role("alert")).to_contain_text("Saving would replace this: Location: Attic.")
    send(editing, "Save changes")
    assert site.ask(ROW) == row | {"bin": "B2", "location": "Cave", "quantity": 7}

    # Back to an edit that was saved does not restore its count.
    editing.goto(f"/cellar/bottles/{row['id']}/edit")
    send(editing, "Save changes", quantity="8")
    page.goto(f"/cellar/bottles/{row['id']}/open")
    send(page, "Save")
    editing.go_back()
    expect(editing.locator("#id_quantity")).to_have_value("7")
    send(editing, "Delete bottles")
