"""A topic of ntfy.sh becomes a readable push, whether the site has created it or its owner has pasted it."""

import json
import re

import pytest
from django.urls import reverse

from alerts.deliver.channels import apprise_services, services
from alerts.models import Channel
from jobs.testing import run_pending
from tests.helpers.alerts.channels import answer_with
from tests.helpers.cast import NOW, person


def push_a_test(monkeypatch):
    requests = answer_with(monkeypatch, 200)
    services.send_test(channel=Channel.objects.get(kind="apprise"), now=NOW)
    run_pending("channel-delivery")
    (request,) = requests
    return json.loads(request.body)


@pytest.mark.parametrize("start", ["https://ntfy.sh", "http://ntfy.sh", "ntfy://ntfy.sh", "ntfys://ntfy.sh", "Ntfy.sh"])
@pytest.mark.parametrize("end", ["", "/"])
def test_each_form_of_a_topics_address_is_read(start, end):
    assert apprise_services.convert_topic_url(f"{start}/My_wine-1{end}") == "ntfy://My_wine-1"


@pytest.mark.parametrize("text", ["https://ntfy.sh/wine?template=yes", "https://ntfy.sh.example/wine", "ntfy://nas/a"])
def test_other_addresses_stay_as_they_are(text):
    assert apprise_services.convert_topic_url(text) is None


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize("topic", ["My_wine-1", "_wine-", "2016"])
def test_a_pasted_address_gets_a_readable_push(monkeypatch, topic):
    services.add_channel(user_id=person().pk, address=f"https://ntfy.sh/{topic}", now=NOW)
    push = push_a_test(monkeypatch)
    assert (push["topic"], push["message"]) == (topic, "Your alerts will arrive here.")


def test_a_site_without_apprise_says_what_is_missing(monkeypatch):
    monkeypatch.setattr(apprise_services, "installed", None)
    with pytest.raises(services.ChannelRefusedError, match="cannot send to ntfy"):
        services.add_channel(user_id=1, address="https://ntfy.sh/wine", now=NOW)


@pytest.mark.slow
@pytest.mark.django_db
def test_the_page_shows_the_topic_that_gets_the_pushes_and_a_link_that_the_app_opens(client, monkeypatch):
    client.force_login(person())
    page = client.post(reverse("channel-ntfy")).content.decode()
    topic = push_a_test(monkeypatch)["topic"]
    assert f"<code>{topic}</code>" in page
    assert re.findall(f'href="([^"]*){topic}"', page) == ["ntfy://ntfy.sh/"]
