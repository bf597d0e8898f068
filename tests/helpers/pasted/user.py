"""Pastes and confirms pages as a user's browser does."""

from datetime import timedelta
from urllib.parse import urlencode

from django.core import mail
from django.test import Client
from django.utils import timezone
from selectolax.lexbor import LexborHTMLParser

from jobs.models import DeadLetter
from jobs.testing import run_pending
from pricing.following.sources import services as sources
from pricing.models import FetchHost, PriceSource
from tests.helpers import cast


def signed_in(name="alice", **options):
    client = Client()
    client.force_login(cast.person(name, **options))
    return client


def work():
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    run_pending()
    assert not DeadLetter.objects.exists(), DeadLetter.objects.values()[0]


def next_day():
    """Reads the pages that are still followed, and returns the subjects of the emails since the last call."""
    for source in PriceSource.objects.filter(kind="page", followed_at__isnull=False, stopped_at=None):
        sources.check_now(source=source)
    work()
    sent, mail.outbox = [f"{each.to[0].partition('@')[0]}: {each.subject}" for each in mail.outbox], []
    return sent


def text_of(response):
    return " ".join(LexborHTMLParser(response.content).css_first("main").text(separator=" ").split())


def paste(client, url, *, target="", work=work):
    """Returns the address at which the user waits, after the page has been read. None if it is refused at once."""
    asked = client.post("/alerts/add", {"url": url, "target": target})
    work()
    return asked.get("Location")


def choose(client, address, text):
    [label] = [each for each in LexborHTMLParser(client.get(address).content).css("main label") if text in each.text()]
    return f"{address}?{urlencode({'variant': label.parent.css_first('input').attrs['value']})}"


def form_of(client, address):
    form = LexborHTMLParser(client.get(address).content).css_first("main form[method=post]")
    values = {
        each.attrs["name"]: each.attrs.get("value", "on" if "checked" in each.attrs else "")
        for each in form.css("input")
    }
    for select in form.css("select"):
        values[select.attrs["name"]] = (select.css_first("[selected]") or select.css_first("option")).attrs["value"]
    return {name: value or "" for name, value in values.items()}


def submit(client, address, **corrections):
    return client.post(address, form_of(client, address) | corrections, follow=True)


def follow_page(client, url, *, target="", choice="", work=work, **corrections):
    address = paste(client, url, target=target, work=work)
    answer = submit(client, choose(client, address, choice) if choice else address, **corrections)
    assert answer.resolver_match.url_name == "alert", text_of(answer)
    work()
    return answer
