"""A visitor who comes by another host name gets the site's own address, and nothing of their request."""

import re

import pytest

from tests.helpers.pages.html import Page


@pytest.mark.parametrize("host", ["192.168.1.20:8000", "other.example", '"><b>other'])
def test_the_only_link_is_the_sites_address(client, settings, caplog, host):
    settings.SITE_URL, settings.ALLOWED_HOSTS = "http://nas.local:8000", ["nas.local"]
    response = client.get("/other?q=other", headers={"Host": host, "X-Forwarded-Host": "other.example"})
    assert response.status_code == 400
    assert re.findall(r'<(?:a|form) [^>]*(?:href|action)="([^"]*)"', response.text) == ["http://nas.local:8000/"]
    assert host not in response.text and "/other" not in response.text
    assert Page(response.text).faults == ["<a href=http://nas.local:8000/> leads elsewhere"]
    assert "request.wrong_host" in caplog.text and "ALLOWED_HOSTS" not in caplog.text


def test_a_site_without_an_address_shows_the_general_page(client, settings):
    settings.SITE_URL = ""
    response = client.get("/", headers={"Host": "other.example"})
    assert (response.status_code, "process your request" in response.text) == (400, True)
