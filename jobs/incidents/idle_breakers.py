"""Closes circuit breakers that no waiting message can close, so that their incidents end.

Workers probe a provider with a waiting message. Without one, the monitor connects to the email provider itself. Other
providers can be asked only with a message, so their circuit closes, and opens again if the next messages fail.
"""

from __future__ import annotations

from jobs.conf import settings
from jobs.email import provider
from jobs.lib.database import fetch_tuples, finishes_in_time
from jobs.queue.settle import clean_text
from jobs.subscriptions import External, load_routes
from jobs.worker.external.circuit_breaker import CircuitBreaker
from jobs.worker.retries import reason_of

IDLE_BREAKERS = """
SELECT name FROM jobs_breaker b
WHERE opened_at IS NOT NULL AND probe_at <= clock_timestamp() AND name = ANY(%(providers)s) AND NOT EXISTS (
    SELECT FROM unnest(%(subscriptions)s::text[], %(providers)s::text[]) AS route (subscription, provider)
    JOIN jobs_subscription s ON s.name = route.subscription AND s.paused_at IS NULL
    JOIN jobs_delivery d ON d.subscription_id = s.id
    WHERE route.provider = b.name AND (d.first_received_at IS NOT NULL OR d.visible_at <= clock_timestamp()))
"""


def list_providers() -> dict[str, str]:
    """Returns the name of the circuit breaker of each subscription that has one."""
    return {
        name: route.handler.breaker
        for name, route in load_routes().items()
        if isinstance(route.handler, External) and route.handler.breaker
    }


def probe_idle_breakers() -> None:
    """Makes the probe of each half-open circuit for which no message waits."""
    providers = list_providers()
    routes = {"subscriptions": list(providers), "providers": list(providers.values())}
    idle: list[tuple[str]] = []
    finishes_in_time(
        "find idle breakers",
        lambda: idle.extend(fetch_tuples(IDLE_BREAKERS, routes)),
        limit=settings.MONITORING_TIME_LIMIT,
    )
    for (name,) in idle:
        breaker = CircuitBreaker(name)
        if (token := breaker.take_probe()) is None:
            continue
        try:
            if name == provider.BREAKER:
                provider.check_provider()
        except Exception as error:
            breaker.failed(clean_text(reason_of(error), 2_000), retry_after=0, token=token)
        else:
            breaker.succeeded(1, token=token)
