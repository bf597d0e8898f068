"""Configures logging: an event name with ids as fields, as JSON in production and as plain text elsewhere.

Log ids, never bodies, email addresses or secrets. Keys in links are masked in every line, also those of libraries. The
middleware and the worker add the request id and the event id through structlog's context variables.
"""

import logging
import logging.config
import re
from typing import Any

import structlog
from django.utils.log import CallbackFilter

from jobs.lib import tracing

SHARED: list[Any] = [
    structlog.contextvars.merge_contextvars,
    structlog.stdlib.add_logger_name,
    structlog.stdlib.add_log_level,
    structlog.processors.TimeStamper(fmt="iso", utc=True),
    tracing.add_ids,
]

# Links with a key, which anybody who has the link can use. A test checks that no such route is missing.
LINK_KEYS = re.compile(
    r"""(/+(?:alerts/+(?:feed|activate)|cellar/+(?:join|json)|unsubscribe|confirm-address|ship)/+|/+new-password/+[0-9a-z]+-|[?&](?:key|token|session_id)=)"""
    r"""(?:[^\s"'<>?#&\\]|\\u[0-9a-f]{4})+""",  # JSON writes “ as \\u201c
    re.IGNORECASE,
)


def mask_link_keys(text: str) -> str:
    """Replaces the keys in links with “…”."""
    return LINK_KEYS.sub(r"\1…", text)


def mask_keys(_logger: Any, _method: str, line: str) -> str:
    """Masks a finished line, so that tracebacks and the lines of libraries are covered too."""
    return mask_link_keys(line)


def _is_not_503(record: logging.LogRecord) -> bool:
    return getattr(record, "status_code", None) != 503


def show_only_problems() -> None:
    """Hides the lines below warnings, except those of erased accounts, which are needed after a restore."""
    logging.getLogger().setLevel(logging.WARNING)
    logging.getLogger("winecellar.accounts.personal_data.erasing").setLevel(logging.INFO)


def configure_logging(*, json: bool, level: str) -> None:
    """Writes the lines of structlog and of the standard library to standard error in the same format."""
    renderer: list[Any] = (
        # Plain tracebacks, since rich ones print local variables with bodies and email addresses.
        [structlog.processors.format_exc_info, structlog.processors.JSONRenderer()]
        if json
        else [structlog.dev.ConsoleRenderer(colors=False, exception_formatter=structlog.dev.plain_traceback)]
    )
    logging.config.dictConfig(
        {
            "version": 1,
            "disable_existing_loggers": False,
            "formatters": {
                "structlog": {
                    "()": structlog.stdlib.ProcessorFormatter,
                    "foreign_pre_chain": SHARED,
                    "processors": [structlog.stdlib.ProcessorFormatter.remove_processors_meta, *renderer, mask_keys],
                }
            },
            # The cause of an outage is logged once, and each request has a line of its own.
            "filters": {"not_unavailable": {"()": CallbackFilter, "callback": _is_not_503}},
            "handlers": {"stderr": {"class": "logging.StreamHandler", "formatter": "structlog"}},
            "root": {"handlers": ["stderr"], "level": level},
            # Django's "Bad Request: /path" lines repeat our own request lines. At DEBUG the other two log template
            # contexts and the parameters of SQL statements.
            "loggers": {
                "django.request": {"level": "ERROR", "filters": ["not_unavailable"]},
                "django.security": {"level": "ERROR"},
                # Its advice to allow the host is wrong behind a proxy. web/bad_requests.py logs these requests.
                "django.security.DisallowedHost": {"level": "CRITICAL"},
                "django.template": {"level": "INFO"},
                "django.db.backends": {"level": "INFO"},
                "urllib3": {"level": "ERROR"},  # its warnings quote URLs, which may contain secrets
                # gunicorn's own handler would log the unmasked URL of a request that fails.
                "gunicorn.error": {"handlers": [], "propagate": True},
            },
        }
    )
    structlog.configure(
        processors=[structlog.stdlib.filter_by_level, *SHARED, structlog.stdlib.ProcessorFormatter.wrap_for_formatter],
        logger_factory=structlog.stdlib.LoggerFactory(),
        wrapper_class=structlog.stdlib.BoundLogger,
        cache_logger_on_first_use=True,
    )
