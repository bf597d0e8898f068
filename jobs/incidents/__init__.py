"""Notices what is wrong, and notifies the operators. Begin with `monitor.py`.

1. `due_checks.py` chooses the health checks, and `snapshot.py` and `job_facts.py` read what they need.
2. `rules/` decides which of the alarms in `alarms.py` apply.
3. `store.py` opens, groups and resolves their incidents.
4. `notifications.py` sends them by `emails.py` and `webhook.py`, with their runbooks (`runbooks.py`).

`prometheus.py` exports the same snapshot as metrics.
"""
