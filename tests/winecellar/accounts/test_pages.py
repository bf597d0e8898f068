"""The pages about accounts are valid HTML, show one's own account only, and refuse forged forms."""

from typing import Any

import pytest
import structlog
from django.core.management import call_command
from django.test import Client, override_settings

from tests.helpers.accounts import PASSWORD
from tests.helpers.cast import alert, person, with_app
from tests.helpers.pages.html import Page
from tests.helpers.pricing.admin import staff
from winecellar.accounts import checks, emails, labels
from winecellar.accounts.labels import ALLAUTH_EMAILS, NOTICES
from winecellar.accounts.models import User
from winecellar.config import payments_url

FOR_STRANGERS = [
    "/sign-in",
    "/sign-in?next=/alerts",
    "/sign-in/account-closed",
    "/sign-up",
    "/sign-up/check-your-email",
    "/new-password",
    "/new-password/check-your-email",
    "/new-password/done",
]
OWN = ["/account", "/account/email", "/account/password", "/account/confirm-password", "/account/two-step"]
OWN += ["/account/delete", "/account/two-step/turn-on", "/account/recovery-codes", "/account/recovery-codes/new"]
FORMS = ["/sign-in", "/sign-up", "/new-password"]
OWN_FORMS = ["/account/email", "/account/password", "/account/delete", "/account/confirm-password", "/sign-out"]


@pytest.mark.django_db
@pytest.mark.parametrize("path", FOR_STRANGERS)
def test_a_strangers_page_is_well_formed(stranger: Client, path: str) -> None:
    response = stranger.get(path)
    assert response.status_code == 200
    assert Page(response.content.decode()).faults == []


@pytest.mark.django_db
@pytest.mark.parametrize("path", FORMS)
def test_an_empty_form_explains_each_field(stranger: Client, path: str) -> None:
    page = Page(stranger.post(path, {}).content.decode())
    assert page.faults == []
    fields = [tag for tag in page.all("input") if tag.get("type") in ("email", "password")]
    assert fields
    assert all(field["aria-invalid"] == "true" and "_error" in field["aria-describedby"] for field in fields)


@pytest.mark.expensive
@pytest.mark.django_db
def test_ones_own_pages_are_well_formed_for_every_kind_of_account(alice: User) -> None:
    for user in (alice, person("dora", confirmed=False), with_app(person("eve"))):
        client = Client()
        user.set_password(PASSWORD)
        user.save()
        client.force_login(user)
        client.post("/account/confirm-password", {"password": PASSWORD})
        client.post("/account/email", {"email": f"new-{user.pk}@winecellar.example", "action_add": "1"})
        for path in OWN:
            response = client.get(path, follow=True)
            assert response.status_code in (200, 404), path  # 404 for people without recovery codes
            assert Page(response.content.decode()).faults == [], (user, path)


@pytest.mark.django_db
@pytest.mark.parametrize("path", [*OWN, "/account/data", "/account/recovery-codes/download", "/account/confirm-code"])
def test_visitors_are_redirected_to_sign_in(stranger: Client, path: str) -> None:
    response = stranger.get(path, follow=True)
    assert response.redirect_chain[-1][0].startswith("/sign-in")


@pytest.mark.slow
@pytest.mark.django_db
def test_no_page_shows_another_persons_account(as_alice: Client) -> None:
    """No page about accounts takes an id, and other people's alerts are a 404."""
    bob = person("bob")
    one = alert("150", owner="bob")
    for path in (f"/account/{bob.pk}", f"/account/{bob.pk}/data", "/account/email/bob", f"/alerts/{one.pk}/delete"):
        for method in (as_alice.get, as_alice.post, as_alice.delete):
            assert method(path).status_code in ({404, 405} if path.endswith("/delete") else {404}), path
    assert as_alice.post(f"/alerts/{one.pk}/delete").status_code == 404
    assert as_alice.get(f"/alerts/{one.pk}").status_code == 404


@pytest.mark.django_db
@pytest.mark.parametrize("path", FORMS)
def test_a_strangers_form_without_its_token_is_refused(path: str) -> None:
    assert Client(enforce_csrf_checks=True).post(path, {"login": "a@b.example"}).status_code == 403


@pytest.mark.django_db
@pytest.mark.parametrize("path", OWN_FORMS)
def test_ones_own_form_without_its_token_is_refused(alice: User, path: str) -> None:
    client = Client(enforce_csrf_checks=True)
    client.force_login(alice)
    form = {"password": PASSWORD, "oldpassword": PASSWORD, "password1": "another-long-one"}
    assert client.post(path, form).status_code == 403
    assert User.objects.get(pk=alice.pk).check_password(PASSWORD)


@pytest.mark.slow
@pytest.mark.django_db
def test_a_token_from_before_signing_in_is_refused_after_it(alice: User) -> None:
    client = Client(enforce_csrf_checks=True)
    fields = {tag["name"]: tag for tag in Page(client.get("/sign-in").content.decode()).all("input")}
    token = fields["csrfmiddlewaretoken"]["value"]
    sent = {"login": alice.email, "password": PASSWORD, "csrfmiddlewaretoken": token}
    assert client.post("/sign-in", sent).status_code == 302
    assert client.post("/account/delete", {"password": PASSWORD, "csrfmiddlewaretoken": token}).status_code == 403


@pytest.mark.django_db
def test_script_headers_get_the_same_page(stranger: Client) -> None:
    response = stranger.get("/sign-in", headers={"Accept": "application/json", "X-Requested-With": "XMLHttpRequest"})
    assert response["Content-Type"].startswith("text/html")


@pytest.mark.parametrize("kind", sorted(ALLAUTH_EMAILS))
def test_every_email_of_allauth_can_be_composed(kind: str) -> None:
    context = {"activate_url": "https://c.example/confirm-address/k", "password_reset_url": "https://c.example/r"}
    email = emails.compose(kind, context)
    assert email.text.count("http") == 1
    assert email.html.count("<a href=") == 1
    assert "!" not in email.subject + email.text
    assert "None" not in email.text + email.html


@pytest.mark.parametrize("kind", sorted(NOTICES))
def test_every_notice_can_be_composed(kind: str) -> None:
    context = {"new_email": "a@b.example", "channel": "Slack", "changes": "password", "wine": "Ch. Montrose 2016"}
    context["activate_url"] = "https://c.example/alerts/activate/k"
    context |= {"host": "shop.example", "reason": "The page shows another vintage.", "name": "Nora"}
    context |= {"heard_on": "14 Mar 2026", "ends_on": "13 May 2026"}
    email = emails.compose(kind, context)
    assert email.text.count("http") == 1
    assert "{" not in email.text


def test_every_email_and_message_of_allauth_has_our_text() -> None:
    """Reads the names in allauth's source, so that a new release cannot add an email without our text."""
    import re
    from pathlib import Path

    import allauth

    root = Path(allauth.__file__).parent
    sources = [p for folder in ("account", "mfa") for p in (root / folder).rglob("*.py")]
    sources = [p for p in sources if "tests" not in p.relative_to(root).parts]
    email_names = set(re.findall(r'"((?:account|mfa)/email/\w+)"', "\n".join(p.read_text() for p in sources)))
    unused = {"account/email/login_code", "account/email/password_reset_code", "account/email/password_set"}
    unused |= {"mfa/email/webauthn_added", "mfa/email/webauthn_removed"}
    assert email_names - unused == set(ALLAUTH_EMAILS)
    message_names = set(re.findall(r'"((?:account|mfa)/messages/\w+\.txt)"', "\n".join(p.read_text() for p in sources)))
    assert set(labels.MESSAGES) <= message_names


def test_the_deployment_checks_find_insecure_settings() -> None:
    with override_settings(STAFF_NEED_SECOND_FACTOR=False):
        assert [found.id for found in checks.check_staff_second_factor()] == ["accounts.E001"]
    assert list(checks.check_staff_second_factor()) == []
    with override_settings(SECURE_PROXY_SSL_HEADER=("X", "https"), ALLAUTH_TRUSTED_PROXY_COUNT=0):
        assert [found.id for found in checks.check_trusted_proxies()] == ["accounts.W001"]
    with override_settings(SECURE_PROXY_SSL_HEADER=("X", "https"), ALLAUTH_TRUSTED_PROXY_COUNT=1):
        assert list(checks.check_trusted_proxies()) == []


@pytest.mark.django_db
def test_the_address_of_a_new_superuser_is_confirmed() -> None:
    call_command("createsuperuser", email="charlie@winecellar.example", interactive=False)
    assert User.objects.get().address_is_confirmed


@pytest.mark.django_db
@pytest.mark.parametrize("path", ["/confirm-address/a-secret-key", "/new-password/1-a-secret-key"])
def test_a_links_key_is_not_in_the_log(stranger: Client, path: str) -> None:
    with structlog.testing.capture_logs() as lines:
        stranger.get(path)
    (line,) = [line for line in lines if line["event"] == "request"]
    assert line["path"] == path.replace("a-secret-key", "…")
    assert "a-secret-key" not in str(lines)


NASTY = [
    "\x00",
    "a\x00@b.example",
    "x" * 100_000,
    "’; DROP TABLE x; --",
    "<script>1</script>",
    "\ud83d",
    "a@b.example\r\nBcc: c@d.example",
]
FIELDS = ["login", "email", "password", "password1", "oldpassword", "code", "next", "action_add", "action_send"]


@pytest.mark.cases(4)
@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize("path", [*FOR_STRANGERS, *OWN])
def test_no_input_causes_a_server_error(alice: User, path: str) -> None:
    person_, stranger_ = Client(), Client()
    person_.force_login(alice)
    for nasty in NASTY:
        sent = dict.fromkeys(FIELDS, nasty.encode("utf-8", "surrogatepass").decode("latin-1"))
        for client in (person_, stranger_):
            assert client.post(path, sent).status_code < 500, nasty[:20]
            assert (
                client.get(path, {"next": nasty[:500].encode("utf-8", "surrogatepass"), "email": "x"}).status_code < 500
            )


@pytest.mark.django_db
def test_delete_account_mentions_payments_only_on_a_site_that_has_them(as_alice: Client, settings: Any) -> None:
    for payments in (None, payments_url.read("stripe://sk_test_here@")):
        settings.PAYMENTS = payments
        words = Page(as_alice.get("/account/delete").text).words
        assert {word in words for word in ("card", "refund", "purchases", "payment")} == {payments is not None}


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize("path", ["/admin/jobs/deadletter/letters/", "/admin/pricing/merchant/add/", "/shops"])
def test_the_operators_pages_have_the_script_against_double_clicks(client: Client, path: str) -> None:
    operator = staff(client, "view_deadletter", "add_merchant", "view_pricesource")
    assert operator.get(path).text.count('<script src="/static/forms.js"') == 1
