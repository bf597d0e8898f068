"""Passes the queue's log lines to Python's logging, as loggers below `jobs`, in projects that do not set up structlog.

Left alone, structlog would print every line of every level to standard output, and ignore Django's LOGGING.
"""

import logging
from typing import Any

import structlog
from structlog.typing import EventDict

_FIELDS = structlog.processors.LogfmtRenderer(bool_as_flag=False)


def use_standard_logging() -> None:
    """Sends our log lines through Python's `logging`, unless the project has configured structlog.

    The project's own structlog loggers print as before.
    """
    if structlog.is_configured():
        return
    usual = structlog.get_config()

    def make_logger(name: object = "", *more: object) -> Any:
        is_ours = isinstance(name, str) and name.startswith("jobs.")
        return logging.getLogger(str(name)) if is_ours else usual["logger_factory"](name, *more)

    def render(logger: Any, level: str, line: Any) -> Any:
        if isinstance(logger, logging.Logger):
            return _as_arguments(structlog.contextvars.merge_contextvars(logger, level, line))
        for processor in usual["processors"]:
            line = processor(logger, level, line)
        return line

    structlog.configure(processors=[render], logger_factory=make_logger)


def _as_arguments(line: EventDict) -> tuple[tuple[str], dict[str, Any]]:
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
