"""The work that follows each reading of a pasted page."""

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext

from alerts.pasted.upkeep import settle_page
from pricing.models import PastedPage
from tests.helpers.pasted.user import follow_page, signed_in


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_more_bottles_on_a_page_take_no_more_searches_of_the_shops_list(open_shop):
    shop = open_shop("pages", count=1)

    def count_searches_with(follower):
        follow_page(signed_in(follower), shop.page_of(shop.bottles[0]))
        with CaptureQueriesContext(connection) as queries:
            settle_page(PastedPage.objects.get().pk)
        return sum('"pricing_listing"."url"' in str(query["sql"]) for query in queries)

    assert 0 < count_searches_with("alice") == count_searches_with("bob")
