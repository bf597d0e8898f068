"""Looks up the dead letters of an event within other statements."""


def of_event(event_id: str) -> str:
    """Returns the SQL for a subquery with an event's dead letters. `event_id` is SQL.

    OFFSET keeps further conditions outside. With stale statistics, the planner would take the index of one of those,
    and read all dead letters of a subscription or a redrive for each event.
    """
    return f"(SELECT * FROM jobs_deadletter WHERE event_id = {event_id} OFFSET 0)"  # noqa: S608
