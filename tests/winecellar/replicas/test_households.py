"""A replica that is behind shows a household to nobody outside it."""

import pytest
from django.utils import timezone

from tests.helpers.cast import person, wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import member
from winecellar.cellars.household import members
from winecellar.cellars.models import Author

pytestmark = [pytest.mark.processes, pytest.mark.django_db(transaction=True, databases="__all__"), pytest.mark.slow]


def test_a_removed_member_loses_the_households_part_of_a_wines_page_at_once(replica, stranger, look):
    bottle(wine(), location="Garage")
    bob = member()
    replica.catch_up()
    assert "Garage" in look(bob, "/wines/wn_4417").text
    replica.catch_up()
    replica.delay("5min")

    author = Author.objects.get(user=person("bob"))
    members.remove(cellar=cellar(), author_id=author.pk, by_id=person().pk, now=timezone.now())
    for client in (bob, stranger):
        page = look(client, "/wines/wn_4417")
        assert page.on_replica
        assert "Garage" not in page.text
