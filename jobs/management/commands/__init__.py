"""Provides the queue's commands, one in each module.

`run_worker`, `run_scheduler` and `run_watchman` keep running. With the others, operators inspect and steer the queue.
"""
