"""The SQL of dead letters: pages read a limited number of rows, and the hourly counts agree with the letters."""

import json
from datetime import timedelta
from typing import Any

import pytest
from django.db import IntegrityError, ProgrammingError, connection, transaction
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from jobs.dead_letters import store
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.store import counting
from jobs.models import DeadLetter, DeadLetterCount
from tests.helpers.jobs.dead_letters import make_dead_letter

pytestmark = pytest.mark.django_db

FILL = """
INSERT INTO jobs_deadletter (subscription_name, message_id, event_id, message_type, key, body, attributes, cause,
    error_class, reason, traceback, failures, receive_count, published_at, dead_lettered_at, waits_from, origin,
    fingerprint)
SELECT 's' || n % 3, n, 'evt_' || n, 't', 'k', '{}', '{}', 'permanent', 'E' || n % 7, 'r', '', '[]', 1, at, at, at,
       'mch_' || n % 11, 'f' || n % 50
FROM (SELECT n, now() - n * interval '1 second' AS at FROM generate_series(1, %s) n) filled
"""


def fill(count: int) -> None:
    with connection.cursor() as cursor:
        cursor.execute(FILL.replace("% ", "%% "), [count])
        cursor.execute("ANALYZE jobs_deadletter")


def count_rows_read(selection: Selection) -> float:
    """Returns the most rows that a step of the page's query plan reads, including those that it filters out."""
    with CaptureQueriesContext(connection) as captured:
        store.load_page(selection)
    with connection.cursor() as cursor:
        cursor.execute("EXPLAIN (ANALYZE, FORMAT JSON) " + captured[0]["sql"].replace("%", "%%"), [])
        (plan,) = cursor.fetchone()

    def walk(node: dict[str, Any]) -> float:
        own = (node["Actual Rows"] + node.get("Rows Removed by Filter", 0)) * node["Actual Loops"]
        return max([own, *(walk(child) for child in node.get("Plans", []))])

    return walk((plan if isinstance(plan, list) else json.loads(plan))[0]["Plan"])


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.parametrize(
    "selection",
    [
        Selection(),
        Selection(decision="open"),
        Selection(decision="discard"),
        Selection(subscription="s1"),
        Selection(origin="mch_3"),
        Selection(fingerprint="f2", error="no such class"),
        Selection(origin="mch_3", decision="quarantine"),
        Selection(error="no such class"),
        Selection(subscription="s1", origin="mch_3", error="E1"),
    ],
)
def test_a_page_reads_a_limited_number_of_rows_for_any_filter(selection: Selection, settings: Any) -> None:
    settings.DEAD_LETTER_SCAN_LIMIT, settings.DEAD_LETTER_PAGE = 200, 10
    fill(20_000)
    # Every eleventh dead letter is of one origin, every third of one subscription: so many may be passed over by age.
    passed_over = 11 if selection.origin else 3
    assert count_rows_read(selection) <= 200 * passed_over, "an index in the order of the list, and few beside it"


@pytest.mark.slow
def test_the_pages_show_each_dead_letter_once_even_if_dead_letters_share_a_time(settings: Any) -> None:
    settings.DEAD_LETTER_SCAN_LIMIT, settings.DEAD_LETTER_PAGE = 7, 3
    at = timezone.now()
    made = {
        make_dead_letter(n, dead_lettered_at=at - timedelta(hours=n // 9), origin=f"m{n % 2}").pk for n in range(40)
    }
    odd = set(DeadLetter.objects.filter(origin="m1", pk__in=made).values_list("pk", flat=True))
    for selection, expected in ((Selection(), made), (Selection(error="PermanentError", origin="m1"), odd)):
        page = store.load_page(selection)
        seen = [dead_letter.pk for dead_letter in page.dead_letters]
        while page.next_page:
            page = store.load_page(selection, before=page.next_page)
            seen += [dead_letter.pk for dead_letter in page.dead_letters]
        assert (len(seen), set(seen)) == (len(expected), expected)


def test_the_hourly_counts_agree_with_the_dead_letters_after_every_change() -> None:
    fill(500)
    with connection.cursor() as cursor:
        cursor.execute(
            "UPDATE jobs_deadletter SET decision = 'discard', decided_at = now(), decided_by = 'x', note = 'n',"
            " waits_from = NULL WHERE id %% 3 = 0",
            [],
        )
        cursor.execute("DELETE FROM jobs_deadletter WHERE origin IN ('mch_1', 'mch_2')")
        cursor.execute("UPDATE jobs_deadletter SET assigned_to = 'somebody'")
        cursor.execute(
            "SELECT fingerprint, date_trunc('hour', dead_lettered_at), origin, count(*), count(waits_from)"
            " FROM jobs_deadletter GROUP BY 1, 2, 3"
        )
        counted = set(cursor.fetchall())
    assert set(DeadLetterCount.objects.values_list("fingerprint", "hour", "origin", "total", "waiting")) == counted


def test_a_decision_needs_a_name_a_reason_and_a_time() -> None:
    facts = {"decision": "discard", "decided_by": "x", "note": "n", "decided_at": timezone.now(), "waits_from": None}
    make_dead_letter(1, **facts)
    for wrong, constraint in (
        ({"decided_by": ""}, "by_somebody"),
        ({"note": ""}, "by_somebody"),
        ({"decided_at": None}, "by_somebody"),
        ({"waits_from": timezone.now()}, "decided"),
    ):
        with pytest.raises(IntegrityError, match=f"jobs_deadletter_{constraint}"), transaction.atomic():
            make_dead_letter(2, **{**facts, **wrong})


def test_the_alarms_count_undecided_dead_letters_without_quarantined_ones() -> None:
    now = timezone.now()
    make_dead_letter(
        1,
        subscription_name="a",
        dead_lettered_at=now - timedelta(days=9),
        decision="quarantine",
        decided_at=now,
        decided_by="x",
        note="n",
        waits_from=now + timedelta(days=1),
    )
    awake = make_dead_letter(2, subscription_name="a")
    make_dead_letter(
        3, subscription_name="b", decision="discard", decided_at=now, decided_by="x", note="n", waits_from=None
    )
    [(name, count, oldest)] = counting.count_undecided(now)
    assert (name, count, oldest) == ("a", 1, awake.waits_from)


def test_a_restricted_role_can_only_add_to_the_audit_log() -> None:
    """The role is created in the test's transaction and disappears with it."""
    insert = "INSERT INTO jobs_audit (by, action, selection, letter_ids, note) VALUES ('x', 'comment', 's', '{1}', 'n')"
    with connection.cursor() as cursor:
        cursor.execute("CREATE ROLE cellar_app_of_a_test")
        cursor.execute(
            "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO cellar_app_of_a_test;"
            "GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO cellar_app_of_a_test;"
            "REVOKE UPDATE, DELETE ON jobs_audit FROM cellar_app_of_a_test"
        )
        cursor.execute("SET LOCAL ROLE cellar_app_of_a_test")
        cursor.execute(insert)
        for sql, refused in {
            "UPDATE jobs_audit SET note = 'other'": "permission denied",
            "DELETE FROM jobs_audit": "permission denied",
            "TRUNCATE jobs_audit": "permission denied",
            "ALTER TABLE jobs_audit DISABLE TRIGGER ALL": "must be owner",
            "DROP FUNCTION jobs_audit_is_append_only() CASCADE": "must be owner",
        }.items():
            with pytest.raises(ProgrammingError, match=refused), transaction.atomic():
                cursor.execute(sql)
        cursor.execute("RESET ROLE")
