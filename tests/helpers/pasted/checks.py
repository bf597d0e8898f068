"""Runs the checks of pasted pages, and resets their notices."""

import pytest
from django.core.management import call_command

from jobs.apps import sync_after_migrate
from pricing.following.pasted import checks
from pricing.following.product_pages.reader import extract_product
from pricing.models import FollowedBottle


@pytest.fixture(autouse=True)
def _read_in_this_process(monkeypatch):
    """A child process for each reading would double the time. test_reader.py covers it."""
    monkeypatch.setattr(checks, "read_product", extract_product)


def run_job(name):
    sync_after_migrate()
    call_command("run_job", name)


def forget_notices():
    for followed in FollowedBottle.objects.all():
        del followed.pin["reading"]["notices"]
        followed.save()
