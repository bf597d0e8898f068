"""Declares the database's roles and their rights on each table. grants.py applies them.

By default web and worker may read and write a table, and the read-only role may not see it. Exceptions are in RULES,
with their reasons.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import StrEnum


class Role(StrEnum):
    """A database role.

    `OWNER` owns the tables and migrates; `ADMIN` is for operators; `READ` sees no personal data and no secrets.
    """

    OWNER = "owner"
    WEB = "web"
    WORKER = "worker"
    ADMIN = "admin"
    READ = "read"


EVERYTHING = "SELECT, INSERT, UPDATE, DELETE"
APPEND = "SELECT, INSERT"
READ_ONLY = "SELECT"
LEDGER = "SELECT, INSERT, DELETE, UPDATE (processed_at)"
NOTHING = ""


@dataclass(frozen=True)
class TableRule:
    """Rights on the tables whose whole name matches."""

    tables: str
    reason: str
    web: str = EVERYTHING
    worker: str = EVERYTHING
    read: str = NOTHING


# The first match counts.
RULES = (
    TableRule(
        "jobs_audit|jobs_message", "The audit log and the message log are append-only.", web=APPEND, worker=APPEND
    ),
    TableRule(
        "django_migrations|django_content_type",
        "Only migrations write these.",
        web=READ_ONLY,
        worker=READ_ONLY,
        read=READ_ONLY,
    ),
    # Purging locks rows, which requires the right to update some column.
    TableRule("processed_messages", "Only workers ack messages.", web=READ_ONLY, worker=LEDGER, read=READ_ONLY),
    TableRule("jobs_(lock|process|rate)", "Only workers update their shared state.", web=READ_ONLY, read=READ_ONLY),
    TableRule("jobs_task_(result|unique_key)", "The results and tracebacks of tasks can contain private data."),
    TableRule("jobs_(redrive|deadletter)", "Dead letters can contain private data of merchants and users."),
    TableRule("pricing_(correction|wrongwinereport|followedbottle)", "These name users, or their alerts and bottles."),
    TableRule(
        "pricing_(pricehistory|removedprice|availability)",
        "Only workers write the price history.",
        web=READ_ONLY,
        read=READ_ONLY,
    ),
    TableRule(
        "pricing_(feedkey|signingsecret)",
        "Only the web server authenticates merchants. Workers only see which merchants have credentials.",
        worker="SELECT (merchant_id)",
    ),
    TableRule("pricing_botkey", "Workers sign requests with this key, and the web server publishes it.", worker=APPEND),
    TableRule("pricing_feedrate", "Only the web server counts requests.", worker=NOTHING),
    TableRule(
        "pricing_(rawbody|feedanswer|cataloguepiece|saveddownload|stage_.*)",
        "Merchants' raw requests and files are private.",
    ),
    TableRule(
        "account_emailaddress",
        "Only the web server confirms addresses. Workers check the confirmation before sending alerts.",
        worker=READ_ONLY,
    ),
    TableRule("mfa_authenticator|account_.*", "Only the web server signs users in.", worker=NOTHING),
    TableRule("accounts_session", "Sessions reveal who is signed in.", worker="SELECT (expire_date), DELETE"),
    TableRule(
        "accounts_user",
        "Workers only read the columns that emails and valuations need.",
        # Adding an alert locks the row, which requires the right to update some column.
        worker="SELECT (id, email, name, is_active, time_zone, currency, country, region, random_id,"
        " includes_untaxed, address_changes), UPDATE (currency)",
    ),
    TableRule(
        "django_admin_log",
        "An upgrade only needs to know which wines an operator has edited.",
        worker="SELECT (content_type_id, object_id)",
    ),
    TableRule("django_session|auth_.*|accounts_user_.*", "Workers need no permissions or sessions.", worker=NOTHING),
    TableRule(
        "cellars_(night|frozenprice)",
        "Only the nightly valuation writes these.",
        web=READ_ONLY,
        read=READ_ONLY,
    ),
    TableRule(
        "cellars_valuation(lines)?",
        "Only the nightly valuation writes these. The web server deletes them when it deletes a cellar.",
        web="SELECT, DELETE",
    ),
    TableRule("deployment_disksample", "Only the scheduler measures disks.", web=READ_ONLY, read=READ_ONLY),
    TableRule(
        "deployment_erasure",
        "An erasure must stay on record until no backup has the account.",
        web=APPEND,
        worker="SELECT, INSERT, DELETE",
    ),
    # The defaults for web and worker; these rules decide what the read-only role sees.
    TableRule("(pricing|jobs)_.*", "Wines, prices and the queue are not confidential.", read=READ_ONLY),
    TableRule("(accounts|alerts|cellars|purchases|auth|django)_.*", "These contain personal data."),
)


def find_rule(table: str) -> TableRule | None:
    """Returns the rule for a table; None if the default applies."""
    return next((rule for rule in RULES if re.fullmatch(rule.tables, table)), None)


def declared_rights(table: str, role: Role) -> str:
    """Returns the rights of a role other than the owner, in the syntax of GRANT. Admin only inherits its rights."""
    rule = find_rule(table) or TableRule(table, "The default.")
    return {Role.WEB: rule.web, Role.WORKER: rule.worker, Role.ADMIN: NOTHING, Role.READ: rule.read}[role]


def role_name(prefix: str, role: Role) -> str:
    return f"{prefix}_{role.value}"
