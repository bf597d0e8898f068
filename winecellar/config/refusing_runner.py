"""Makes `manage.py test` name the command that runs the tests. Django's runner would find none of them, and pass."""

from typing import Any, NoReturn

from django.core.management.base import CommandError
from django.test.runner import DiscoverRunner

USE_MAKE_TEST = (
    "No tests were run, because Winecellar's tests need pytest. In a checkout, run “make test”, which installs it,"
    " or “make test ONLY=pricing” for one area."
)


class RefusingRunner(DiscoverRunner):
    """Accepts the labels and options of Django's runner, so that each of them gets the same answer."""

    def run_tests(self, *args: Any, **options: Any) -> NoReturn:
        raise CommandError(USE_MAKE_TEST)
