"""Runs scheduled jobs, which `job.py` defines. Begin with `scheduler.py`; the SQL is in `store/`.

1. `cron.py` computes a job's slots, and `rules.py` decides whether each runs, is skipped or is missed.
2. `run_processes.py` starts a process for a run. If the handler is a task, `task_runs.py` enqueues it instead.
3. `runner.py` calls the handler while `lock_renewal.py` keeps the job's lock, and records the result.

Long handlers use `chunks.py`. Operators pause and start jobs through `control.py`.
"""
