"""Makes `manage.py test` name the command that runs our tests. Django's runner would find none of them, and pass."""

from collections.abc import Sequence
from pathlib import PurePath
from typing import Any
from unittest import TestSuite

from django.core.management.base import CommandError
from django.test.runner import DiscoverRunner

USE_MAKE_TEST = (
    "No tests were run, because Winecellar's tests need pytest. In a checkout, run “make test”, which installs it,"
    " or “make test ONLY=pricing” for one area."
)


class RefusingRunner(DiscoverRunner):
    """Runs only the Django tests of a site's own apps, which it has to be given by their labels."""

    def build_suite(self, test_labels: Sequence[str] | None = None, **options: Any) -> TestSuite:
        if test_labels and not any(map(_includes_our_tests, test_labels)):
            suite = super().build_suite(test_labels, **options)
            if suite.countTestCases():
                return suite
        raise CommandError(USE_MAKE_TEST)


def _includes_our_tests(label: str) -> bool:
    first_part, *_ = PurePath(label).parts or ["."]
    return first_part.partition(".")[0] in ("tests", "")
