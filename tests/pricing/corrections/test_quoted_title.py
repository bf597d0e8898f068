"""A listing's title, as the pages of corrections show it."""

import pytest

from pricing.models import Listing
from pricing.templatetags.corrections import quoted_title


@pytest.mark.parametrize(
    ("listing", "shown"),
    [
        (Listing(title="Montrose <b>", url="", producer=""), "“Montrose &lt;b&gt;”"),
        (Listing(title="Les Clos", url="", producer="Fèvre & Fils"), "“Les Clos” by Fèvre &amp; Fils"),
        (
            Listing(title="A & B", url="https://shop.example/?a&b", producer="Fèvre"),
            '“<a href="https://shop.example/?a&amp;b" rel="nofollow noopener">A &amp; B</a>” by Fèvre',
        ),
    ],
)
def test_a_title_is_quoted_and_escaped_with_its_link_and_producer(listing: Listing, shown: str) -> None:
    assert quoted_title(listing) == shown
