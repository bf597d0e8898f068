"""A row that changes its ID and its wording at once has not sold out, so its return is no “back in stock”."""

import pytest
from django.core import mail
from django.utils import timezone

from jobs.testing import run_pending
from pricing.models import Listing
from tests.helpers import cast
from tests.helpers.catalogues.importing import at, csv, row, shelf, taken

pytestmark = [pytest.mark.slow, pytest.mark.django_db(transaction=True)]
OLD = row(10, title="Château Montrose")
BROKEN = "new,Montrose, Château,75cl,2019,20,USD"


def new(title="Ch. Montrose", price=20, **cells):
    return row(10, price, id="new", title=title, **cells)


@pytest.fixture
def count_emails(merchant):
    """Returns a function that sends the old row, other rows for over a week, and then the wine again."""
    shelf(9)
    merchant.adds_wines = True
    merchant.save()
    start = (timezone.now() - cast.NOW).total_seconds() / 3600 - 24 * 10

    def send(day, *rows):
        taken(merchant, csv(*map(row, range(1, 10)), *rows), hours=start + 24 * day, send=True)
        run_pending()

    def count(*, on_day_1, on_day_9=None, from_the_start=()):
        send(0, OLD, *from_the_start)
        Listing.objects.update(created_at=at(start))  # the database has used its own clock
        cast.alert(None, kind="back", wine=Listing.objects.get(source_id="sku-10").wine, created_at=at(start + 1))
        send(1, *from_the_start, *on_day_1)
        send(9, *from_the_start, *(on_day_9 or on_day_1))
        send(10, row(10, id="back", title="Château Montrose"))
        return sum("back in stock" in email.subject for email in mail.outbox)

    return count


@pytest.mark.parametrize(
    "changed",
    [
        pytest.param(new(price="#REF!"), id="rejected"),
        pytest.param(new("Montrose Hirondelle 2019", "#REF!", vintage=""), id="rejected, with another word"),
        pytest.param(new(size="big"), id="unclear"),
        pytest.param(new("Chateau Montroze"), id="misspelt"),
        pytest.param(BROKEN, id="only its ID is readable"),
    ],
)
def test_a_row_that_stayed_under_a_new_id_and_name_is_not_back_in_stock(count_emails, changed):
    assert count_emails(on_day_1=[changed]) == 0


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(new("Château Latour", "#REF!"), id="another estate"),
        pytest.param(new("Ch. Montrose 2020", "#REF!", vintage=""), id="another vintage"),
        pytest.param(new(price="#REF!", size="150cl"), id="another size"),
        pytest.param(new("Montrose Hirondelle"), id="a wine with another word"),
    ],
)
def test_a_new_row_of_another_wine_hides_no_return(count_emails, other):
    assert count_emails(on_day_1=[other]) == 1


@pytest.mark.parametrize("other", [new(price="#REF!"), new("Chateau Montroze"), BROKEN])
def test_a_row_that_stood_beside_the_missing_one_hides_no_return(count_emails, other):
    assert count_emails(from_the_start=[other], on_day_1=[]) == 1


def test_a_reworded_row_can_still_sell_out(count_emails):
    assert count_emails(on_day_1=[new(price="#REF!")], on_day_9=[new(price="sold out")]) == 1
