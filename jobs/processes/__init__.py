"""Starts the queue's processes, and keeps them running.

1. `supervisor.py` starts programs, and replaces those that die or hang.
2. `subprocesses.py` starts each by `forking.py` or `fresh.py`, as `start_method.py` decides. A worker asks its
   `launcher.py` to do so.
3. A program repeats its step (`loops.py`), and records its heartbeat (`registry.py`).

`exit_handlers.py`, `exporters.py` and `own_files.py` make forks safe.
"""
