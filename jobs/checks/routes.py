"""Checks the routes, and the times that their retries depend on."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any

from django.core.checks import CheckMessage, Error, Tags, Warning, register
from django.db import DEFAULT_DB_ALIAS, connection

from jobs.conf import settings
from jobs.messages import is_command
from jobs.models import Subscription
from jobs.subscriptions import MOST_ATTEMPTS, External, declared_routes
from jobs.worker.handler_calls import only_returns_its_work
from jobs.worker.retries import longest_backoff


@register()
def check_handler_time_limit(**_: Any) -> Iterable[CheckMessage]:
    if settings.HANDLER_TIME_LIMIT >= settings.VISIBILITY_TIMEOUT:
        yield Error(
            "HANDLER_TIME_LIMIT must be shorter than VISIBILITY_TIMEOUT.",
            hint="Otherwise another worker may process the same messages at the same time.",
            id="jobs.E002",
        )


@register()
def check_retention(**_: Any) -> Iterable[CheckMessage]:
    routes = declared_routes()
    retries = {(route.attempt_limit, route.backoff_seconds) for route in routes}
    retries.add((settings.MAX_RECEIVES, settings.RETRY_BACKOFF_BASE.total_seconds()))
    longest = max(
        attempts * settings.VISIBILITY_TIMEOUT.total_seconds()
        + sum(longest_backoff(n, base=base) for n in range(1, min(attempts, MOST_ATTEMPTS)))
        for attempts, base in retries
    )
    if settings.LEDGER_RETENTION.total_seconds() <= longest:
        yield Error(
            f"LEDGER_RETENTION must be longer than {longest:.0f} s, during which a message can be retried.",
            id="jobs.E003",
        )
    if settings.DEAD_LETTER_RETENTION < settings.LEDGER_RETENTION:
        yield Error("DEAD_LETTER_RETENTION must not be shorter than LEDGER_RETENTION.", id="jobs.E004")


@register(Tags.database)
def check_subscriptions_have_routes(databases: Sequence[str] | None, **_: Any) -> Iterable[CheckMessage]:
    """Finds subscriptions that no code handles. Runs only with `check --database default`."""
    if DEFAULT_DB_ALIAS not in (databases or ()) or "jobs_subscription" not in connection.introspection.table_names():
        return
    routes = {route.name for route in declared_routes()}
    for name in sorted(set(Subscription.objects.values_list("name", flat=True)) - routes):
        yield Warning(
            f"The subscription {name!r} has no route.",
            hint=f"Deploy the code for it, or run manage.py subscriptions remove {name}.",
            id="jobs.W001",
        )


@register()
def check_routes(**_: Any) -> Iterable[CheckMessage]:
    routes = declared_routes()
    for name, count in Counter(route.name for route in routes).items():
        if count > 1:
            yield Error(f"{count} routes are named {name!r}.", hint="Give each route its own name.", id="jobs.E005")
    owners = Counter(type_ for route in routes for type_ in route.message_types if is_command(type_))
    for type_, count in owners.items():
        if count > 1:
            yield Error(
                f"The command {type_!r} has {count} subscriptions.",
                hint="A command has exactly one subscription. Publish an event if several should receive it.",
                id="jobs.E006",
            )
    for route in routes:
        if route.ordered and isinstance(route.handler, External):
            yield Error(
                f"{route.name!r} is ordered, but its handler is External.",
                hint="External handlers run in parallel and cannot keep an order.",
                id="jobs.E007",
            )
        if route.ordered and route.salt > 1:
            yield Warning(
                f"{route.name!r} is ordered, but its salt lets several workers handle one key at once, in any order.",
                hint="Remove the salt. If the handler is correct even then, remove ordered=True instead.",
                id="jobs.W008",
            )
        if not 1 <= route.partitions <= 1024 or not 1 <= route.batch <= 10_000:
            yield Error(f"{route.name!r}: partitions must be 1 to 1,024 and batch 1 to 10,000.", id="jobs.E008")
        if not 1 <= route.attempt_limit <= MOST_ATTEMPTS or route.backoff_seconds < 0:
            yield Error(
                f"{route.name!r}: max_receives must be 1 to {MOST_ATTEMPTS:,}, and retry_backoff must not be negative.",
                id="jobs.E022",
            )
        parts = vars(route.handler) if isinstance(route.handler, External) else {"handler": route.handler}
        for part, function in {**parts, "check": route.check}.items():
            if only_returns_its_work(function):
                yield Error(
                    f"{route.name!r}: {part} is an async function or a generator, so calling it does not run it.",
                    hint="Use a plain function. asgiref.sync.async_to_sync makes one of an async function.",
                    id="jobs.E023",
                )
