"""The links to runbooks that releases have sent still work.

Emails have a runbook's address in the admin. The alarm webhook and the rules for Prometheus have its path in docs/.
"""

import pytest

from tests.helpers import cast
from tests.released import HERE

pytestmark = pytest.mark.promise
# The runbooks that the alarms of all releases name, with their sections.
SENT = {
    "dead-letters": [],
    "deploy": ["type-unknown-without-a-deployment"],
    "disk": ["the-disk-is-full"],
    "followed-shops": [],
    "hot-partition": [],
    "missing-prices": [],
    "new-subscription": [],
    "nightly-job-late": [],
    "no-worker": ["some-subscriptions"],
    "old-rates": [],
    "poison-message": [],
    "postgres-failover": ["out-of-connections"],
    "provider-brownout": [],
    "purchases": [
        "order-in-doubt",
        "order-unchecked",
        "order-unsent",
        "order-unshipped",
        "payment-without-order",
        "purchase-disputed",
        "purchase-needs-person",
        "purchase-slow",
        "seller-paused",
        "transfer-unsettled",
    ],
    "queue-behind": ["3-nothing-arrives"],
    "scheduler-dead": ["a-check-fails", "the-monitor", "the-scheduler"],
    "silent-shop": [],
    "site-was-off": [],
    "unclear-columns": [],
    "xmin-horizon": [],
}


def test_each_sent_path_is_a_file():
    folder = HERE.parent.parent / "docs/runbooks"
    assert [name for name in SENT if not (folder / f"{name}.md").is_file()] == []


@pytest.mark.slow
def test_each_sent_address_opens_a_page_with_its_sections(db, client):
    operator = cast.with_app(cast.person("olivia"))
    operator.is_staff = True
    operator.save()
    client.force_login(operator)

    for name, sections in SENT.items():
        page = client.get(f"/admin/jobs/subscription/runbooks/{name}/", follow=True)
        assert page.status_code == 200, name
        assert 'class="op-runbook"' in page.text, name
        assert [section for section in sections if f'id="{section}"' not in page.text] == [], name
