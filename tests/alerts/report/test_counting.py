"""A report counts each wine once, and only while one of the alerts that have found it remains."""

import random
from itertools import combinations
from types import SimpleNamespace

from alerts.report import counting

ALERT_IDS = (1, 2, 3, 4)


def test_the_count_is_that_of_the_remaining_alerts_wines_in_whichever_parts_they_came():
    chance = random.Random(1)
    finders = {f"wn_{number}": chance.sample(ALERT_IDS, chance.randint(1, 3)) for number in range(60)}
    groups = []
    for start in range(0, len(finders), 7):
        wine_ids = list(finders)[start : start + 7]
        rows = [SimpleNamespace(wine_id=wine_id, alert_id=pk) for wine_id in wine_ids for pk in finders[wine_id]]
        groups = counting.add_wines(groups, rows)
    by_alert = counting.split_by_alert(groups)

    for size in (1, 2, 3, 4):
        for remaining in map(set, combinations(ALERT_IDS, size)):
            expected = sum(1 for alert_ids in finders.values() if remaining.intersection(alert_ids))
            assert 60 - counting.count_dropped(groups, remaining) == expected
            assert (
                counting.count_unnamed([by_alert[pk] for pk in remaining], named=10, when_written=50) == expected - 10
            )


def test_a_named_wine_that_is_no_longer_reduced_is_not_counted_instead():
    assert counting.count_unnamed([{"0": 12}, {"1": 3}], named=11, when_written=2) == 2


def test_a_report_without_groups_keeps_its_count():
    assert counting.count_unnamed([None], named=10, when_written=7) == 7
