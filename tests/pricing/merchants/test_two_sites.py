"""After a corrected answer, the site is like one whose operator was right from the start."""

import pytest

from tests.helpers.catalogues.two_sites import MISTAKES, compare_sites, draw_story

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.mark.parametrize(("seed", "mistake"), [(0, "currency"), (2, "case")])
def test_a_corrected_site_equals_one_that_was_right(mistake, seed):
    compare_sites(draw_story(mistake, seed))


@pytest.mark.expensive
@pytest.mark.parametrize("mistake", MISTAKES)
@pytest.mark.parametrize("seed", range(3, 9))
def test_it_does_with_more_seeds(mistake, seed):
    compare_sites(draw_story(mistake, seed))
