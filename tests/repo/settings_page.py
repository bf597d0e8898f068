"""Writes the tables of constants that people set, from the code's comments: `python -m tests.repo.settings_page`."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from django.conf import global_settings

from tests import ROOT

PAGE, QUEUE_PAGE = ROOT / "docs/hosting/settings.md", ROOT / "docs/queue/settings.md"
SITE, QUEUE = ROOT / "winecellar/default_settings.py", ROOT / "jobs/default_settings.py"
SETTINGS = ROOT / "winecellar/settings.py"
MARK = "<!-- Written by `python -m tests.repo.settings_page`. Change the comments in the code. -->"
BANNER = re.compile(r"# --- ")
LIBRARIES = (
    "ACCOUNT_",
    "ALLAUTH_",
    "ANYMAIL",
    "MFA_",
    "ROOT_URLCONF",
    "WHITENOISE_",
)  # their own documentation has these
LONGEST_VALUE = 60
# For each page: the module, and the constants under each heading. The others are explained only in the code.
LISTED = {
    PAGE: (
        SITE,
        {
            "Limits": """ALERTS_PER_USER SEARCHES_PER_USER CHANNELS_PER_USER CELLAR_MAX_BOTTLES CELLAR_MAX_FILE_BYTES
                CATALOGUE_MAX_BYTES CATALOGUE_MAX_ROWS PURCHASE_MAX_BOTTLES PURCHASES_PER_DAY""",
            "Prices and shops": """FEED_HOLD_FACTOR ALERT_FURTHER_FALL MERCHANT_SILENCE_LIMIT SOURCE_GRACE_PERIOD
                PAGE_GRACE_PERIOD FETCH_PAUSE
                FETCH_DAILY_BUDGET SOURCE_ALERT_INTERVAL""",
            "How long data is kept": """FEED_RAW_BODY_RETENTION CATALOGUE_RETENTION VALUATION_DETAIL_RETENTION
                SAFETY_COPY_RETENTION""",
        },
    ),
    QUEUE_PAGE: (
        QUEUE,
        {
            "What your project declares": "QUEUE_ROUTES SCHEDULE HOOKS PROJECT_NAME RUNBOOKS MANAGE_COMMAND",
            "Workers": """WORKER_CONSUMERS WORKER_LISTEN WORKER_POLL_INTERVAL WORKER_GRACE WORKER_WATCHDOG
                HANDLER_TIME_LIMIT EXTERNAL_TIME_LIMIT VISIBILITY_TIMEOUT MAX_RECEIVES RETRY_BACKOFF_BASE REDRIVE_RATE
                SCHEDULER_RUNS_AT_ONCE PREPARED_STATEMENTS""",
            "How long data is kept": """TASK_RESULT_RETENTION DEAD_LETTER_RETENTION LEDGER_RETENTION MESSAGE_RETENTION
                SCHEDULE_RETENTION METRICS_RETENTION""",
            "Monitoring": """ALERT_PROMISE DEAD_LETTER_PAGE_AFTER ALARM_MAIL_TO MAIL_FROM SITE_URL ALARM_WEBHOOK_URL
                ALARM_WEBHOOK_SECRET MONITOR_PING_URL METRICS_TOKEN TRACES_EXPORTER TRACES_SERVICE_NAME""",
        },
    ),
}


class Constant(NamedTuple):
    name: str
    value: str
    comment: str


def constants(module: Path) -> Iterator[Constant]:
    """Yields the settings with a fixed value. Those computed from environment variables are left out."""
    lines = module.read_text().splitlines()
    for node in ast.parse(module.read_text()).body:
        match node:
            case ast.Assign(targets=[ast.Name(name)], value=value) | ast.AnnAssign(target=ast.Name(name), value=value):
                if value and re.fullmatch(r"[A-Z][A-Z_]+", name) and _is_fixed(value):
                    yield Constant(name, _show(value), _comment(lines, node))


def _is_fixed(value: ast.expr) -> bool:
    names = {node.id for node in ast.walk(value) if isinstance(node, ast.Name)}
    return all(name in {"timedelta", "Decimal", "Path"} or "_MAX_" in name for name in names)


def _show(value: ast.expr) -> str:
    text = re.sub(r"timedelta\((\w+)s=([\d.]+)\)", lambda m: f"{m[2]} {m[1]}{'s' * (m[2] != '1')}", ast.unparse(value))
    text = re.sub(r"Decimal\('?([\d.]+)'?\)", r"\1", text)
    if len(text) > LONGEST_VALUE:
        return "see the code"
    return f"{int(text):,}" if text.isdigit() else text if text[0].isdigit() else f"`{text}`"


def _comment(lines: list[str], node: ast.stmt) -> str:
    """Returns the comment above a setting and the one behind it."""
    first = node.lineno - 1
    while lines[first - 1].startswith("#") and not BANNER.match(lines[first - 1]):
        first -= 1
    above = [line.removeprefix("# ") for line in lines[first : node.lineno - 1]]
    behind = lines[node.lineno - 1].partition("  # ")[2]
    text = " ".join([*above, behind]).strip().removesuffix(".")
    return re.sub(r"([|*<])", r"\\\1", text[:1].upper() + text[1:])


def list_our_constants() -> list[Constant]:
    """Returns the constants that neither Django nor a library explains. The site's may override one of the queue."""
    queue = list(constants(QUEUE))
    explained = {constant.name for constant in queue} | set(dir(global_settings))
    site = [constant for constant in (*constants(SITE), *constants(SETTINGS)) if constant.name not in explained]
    return queue + [constant for constant in site if not constant.name.startswith(LIBRARIES)]


def render(page: Path) -> str:
    module, sections = LISTED[page]
    by_name = {constant.name: constant for constant in constants(module)}
    lines = [page.read_text().partition(MARK)[0] + MARK]
    for heading, names in sections.items():
        lines += ["", f"### {heading}", "", "| setting | default | meaning |", "| --- | --- | --- |"]
        lines += [f"| `{name}` | {value} | {comment} |" for name, value, comment in map(by_name.get, names.split())]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    for listed_page in LISTED:
        listed_page.write_text(render(listed_page))
