"""Says what a person types into the fields that a page leaves empty, so that its form succeeds."""

from dataclasses import replace
from datetime import timedelta

from django.utils import timezone

from tests.helpers.accounts import PASSWORD
from tests.helpers.cellars.photos.cast import BLANK
from tests.helpers.pages.forms import Control, PageForm

FIRST = "the first choice"
CODE = "123456"  # of every authenticator app
NEW_PASSWORD = "claret-and-port-1961"
CELLAR_FILE = "Wine,Vintage,Quantity\nClos Neuf,2016,6\n"
# By the field's name, for all forms.
USUAL = {
    **dict.fromkeys(["_selected_action", "letter", "task", "alert", "bottles", "listing", "member"], FIRST),
    **dict.fromkeys(["merchant", "country"], FIRST),
    **dict.fromkeys(["password", "oldpassword", "old_password"], PASSWORD),
    **dict.fromkeys(["password1", "password2", "new_password1", "new_password2"], NEW_PASSWORD),
    **dict.fromkeys(["note", "reason", "resolution"], "As agreed"),
    "email": "vera@mailbox.example",
    "name": "Clos Neuf",
    "code": CODE,
    "to": "dana@winecellar.example",
    "target": "12",
}
# By the name of the form's view. These also replace what the page has filled in.
OF_VIEW = {
    "account_login": {"login": "tom@winecellar.example"},
    "admin:pricing_merchant_add": {"id": "mch_new"},
    "admin:pricing_wine_add": {"id": "wn_new"},
    "admin:pricing_cataloguefile_add": {"upload": b"title,price\nClos Neuf 2016,20.00\n"},
    "admin:pricing_listing_change": {"other": "wn_4417"},
    "admin:pricing_cataloguesettings_add": {"merchant": "mch_other"},
    "admin:purchases_seller_add": {"merchant": "mch_other", "orders_to": "orders@merchant.example"},
    "admin:purchases_stockitem_add": {
        "merchant": "mch_other",
        "wine": "wn_4417",
        "on_hand": "6",
        "price": "20",
        "currency": "USD",
    },
    "admin:jobs_deadletter_decide": {"wake_at": f"{timezone.localdate() + timedelta(days=2)} 12:00"},
    "account_email": {"email": "vera@mailbox.example"},
    "alert-add": {"url": "https://shop.example/bottle"},
    "shop-add": {"address": "https://shop.example"},
    "list-upload": {"file": b"title,price\nClos Neuf 2016,20.00\n"},
    "setup-shop": {"address": "https://shop.example"},
    "buy": {"is_adult": "on"},
    "cellar-import": {"file": CELLAR_FILE.encode()},
    "cellar-move": {"location": "Garage"},
    "bottle-move": {"location": "Garage", "quantity": "1"},
    "channel-add": {"address": "https://hooks.example/wine"},
    "delivery-address": {"street": "12 Quay", "city": "Dublin"},
    "photo-new": {"photo": BLANK},
}


def fill_in(form: PageForm, view: str) -> list[PageForm]:
    """Returns the form with answers. A list of the admin gives one form for each of its actions."""
    controls, answered = [], {name for name, values in form.values.items() if any(values)}
    for control in form.controls:
        answer = OF_VIEW.get(view, {}).get(control.name)
        if answer is None and control.name not in answered and control.type != "hidden":
            answer = USUAL.get(control.name)
            answered.add(control.name)
        controls.append(control if answer is None else _answer(control, answer))
    filled = replace(form, controls=controls)
    menus = [control for control in controls if control.name == "action" and control.type == "select"]
    if menus:
        return [filled.with_value("action", action) for action in menus[0].choices if action]
    return [filled]


def _answer(control: Control, answer: str) -> Control:
    if answer == FIRST:
        return replace(control, values=list(filter(None, control.choices))[:1] or control.values)
    return replace(control, values=[answer])
