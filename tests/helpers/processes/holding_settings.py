"""Settings of a project that opens things at its start, for test_inheritance.py."""

import logging
import os
import random
import socket
import tempfile
from contextlib import suppress
from logging.handlers import QueueHandler, QueueListener
from pathlib import Path
from queue import SimpleQueue

from tests.helpers.processes.child_settings import *  # noqa: F403

FOLDER = tempfile.TemporaryDirectory()
Path(FOLDER.name, "client.pem").write_text("pem")
GENERATORS = [random.Random()]
with suppress(ModuleNotFoundError):  # it comes with the extra “labels”
    import numpy as np

    GENERATORS += [np.random.default_rng(), np.random.RandomState()]

if port := os.environ.get("TEST_SERVICE_PORT"):
    SERVICE = socket.create_connection(("127.0.0.1", int(port)), timeout=60)
    _lines: SimpleQueue[logging.LogRecord] = SimpleQueue()
    QueueListener(_lines, logging.StreamHandler()).start()
    logging.getLogger("queued").addHandler(QueueHandler(_lines))
    logging.getLogger("queued").propagate = False
