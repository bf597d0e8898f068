"""Describes the subscriptions and scheduled jobs that `migrate` stores, whichever files declare them."""

import json

import django


def describe() -> str:
    from jobs.scheduler.job import declared_jobs
    from jobs.subscriptions import declared_routes

    routes = [
        (route.name, route.subscribed_types, route.ordered, route.salt, route.partitions) for route in declared_routes()
    ]
    jobs = [(job.name, job.stored_cron, job.zone_name) for job in declared_jobs()]
    return json.dumps({"routes": routes, "jobs": jobs})


if __name__ == "__main__":
    django.setup()
    print(describe())
