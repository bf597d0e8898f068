"""Provides the queue's loggers. They write to structlog if the project configures it, and else to Python's `logging`.

Left alone, structlog would print every line of every level to standard output, and ignore Django's LOGGING. The queue
never configures it, because there is one configuration for the whole process, and that is the project's.
"""

import logging
from typing import Any

import structlog
from structlog.typing import EventDict

_FIELDS = structlog.processors.LogfmtRenderer(bool_as_flag=False)


class Logger:
    """Has the methods of a structlog logger. It decides at each line, since a project may configure structlog late."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._configured = structlog.get_logger(name)

    def __getattr__(self, method: str) -> Any:
        logger = self._configured if structlog.is_configured() else _wrap_standard_logger(self._name)
        return getattr(logger, method)


def _wrap_standard_logger(name: str) -> Any:
    return structlog.wrap_logger(logging.getLogger(name), [structlog.contextvars.merge_contextvars, _as_arguments])


def _as_arguments(_logger: object, _level: str, line: EventDict) -> tuple[tuple[str], dict[str, Any]]:
    event, error = line.pop("event"), line.pop("exc_info", None)
    return (f"{event} {_FIELDS(None, '', line)}".rstrip(),), {"exc_info": error}


def show_progress() -> None:
    """Shows INFO lines on standard error, unless LOGGING has a handler for them. For commands that run for long."""
    logger = logging.getLogger("jobs")
    if not logger.hasHandlers():
        handler = logging.StreamHandler()
        handler.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(message)s"))
        logger.addHandler(handler)
        logger.setLevel(logger.level or logging.INFO)
