"""Sending the questions unanswered gives no false size to a list with sizes in the merchant's own words."""

import pytest

from pricing.labels import CHOOSE_KIND
from pricing.models import AnyOffer, Merchant
from tests.helpers.catalogues.columns import RIGHTS, open_questions
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.uploading import press, publish
from tests.helpers.pricing.admin import staff

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
ROWS = ("Hollin Barolo,2019,Blle,60.00", "Hollin Barolo,2019,Magnum,130.00", "Marten Rioja,2018,DBt,8.00")


def open_unanswered(operator, file):
    page = open_questions(operator, file)
    assert press(page, "Show offers", act="publish", tax="included").text.count(CHOOSE_KIND) == 1
    return page


@pytest.mark.parametrize(("name", "rows"), [("Type", ROWS), ("Extra", ROWS), ("Extra", ROWS[:2])])
def test_the_page_asks_whether_the_column_is_the_size_and_an_unknown_word_gets_no_offer(client, name, rows):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)
    file = taken(shop, csv(*rows, head=f"Wine,Vintage,{name},Price"))
    operator = staff(client, *RIGHTS)

    publish(open_unanswered(operator, file), tax="included", **{"sheet0-column_2": "size"})

    assert sorted(AnyOffer.objects.values_list("wine__size_ml", "price_usd")) == [(750, 60), (1500, 130)]


@pytest.mark.parametrize(("name", "other"), [("Gamme", "Tradition"), ("Type", "Brut"), ("Type", "")])
def test_one_word_such_as_balthazar_is_no_size_if_the_operator_says_so(client, name, other):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)
    rows = (f"Falk Riesling,2019,{other},12.00", "Hollin Barolo,2019,Balthazar,60.00")
    file = taken(shop, csv(*rows, head=f"Wine,Vintage,{name},Price"))
    operator = staff(client, *RIGHTS)

    publish(open_unanswered(operator, file), tax="included", **{"sheet0-column_2": ""})

    assert sorted(AnyOffer.objects.values_list("wine__size_ml", "price_usd")) == [(750, 12), (750, 60)]


def test_the_page_also_asks_about_a_file_that_an_older_release_has_refused(client):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)
    file = taken(shop, csv(*ROWS, head="Wine,Vintage,Extra,Price"))
    for column in file.sheets[0]["columns"]:
        del column["question"]
    file.save()

    open_unanswered(staff(client, *RIGHTS), file)
