"""A task whose module takes longer to import than the backend `hasty` allows, and much memory."""

import os
import time

from tests.helpers.jobs.tasks.examples import task

if "TEST_HEAVY_IMPORT" in os.environ:
    MODEL = b"x" * 60 * 2**20
    time.sleep(2.5)


@task
def identify() -> int:
    return os.getpid()
