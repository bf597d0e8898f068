"""What every email has, and what its caller can add."""

import json
from typing import Any

from anymail.backends.postmark import EmailBackend

from jobs.email.assembly import assemble_email

PLAIN: dict[str, Any] = {"message_id": "<1@cellar.example>", "to": ["al@example.com"], "subject": "Hi", "text": "Text"}


def test_a_plain_email_has_the_sender_its_id_and_the_mark_of_an_automatic_one(settings: Any) -> None:
    email = assemble_email(**PLAIN)
    assert (email.from_email, email.to, email.alternatives) == (settings.MAIL_FROM, ["al@example.com"], [])
    assert email.extra_headers == {"Message-ID": "<1@cellar.example>", "Auto-Submitted": "auto-generated"}


def test_the_html_and_the_link_to_unsubscribe_reach_the_provider() -> None:
    email = assemble_email(
        **PLAIN,
        html="<p>Text</p>",
        unsubscribe_url="https://cellar.example/stop",
    )
    payload = EmailBackend(server_token="token").build_message_payload(email, {})
    sent = json.loads(payload.serialize_data())
    assert sent["HtmlBody"] == "<p>Text</p>"
    assert {"Name": "List-Unsubscribe", "Value": "<https://cellar.example/stop>"} in sent["Headers"]
