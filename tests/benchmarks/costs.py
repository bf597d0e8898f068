"""Measures the time, CPU time and peak memory of this process and its database session."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import psycopg

from tests.benchmarks.process import cpu_seconds, memory_field_mb, parent_of

SAMPLE_SECONDS = 0.05


@contextmanager
def measuring(session: psycopg.Connection) -> Iterator[dict[str, float]]:
    """Yields a dict that has the costs of the block afterwards. `server_cpu` is that of all processes of Postgres."""
    costs: dict[str, float] = {}
    postmaster = parent_of(session.info.backend_pid)
    with _sampling_memory(session.info.backend_pid) as samples:
        began, cpu, server_cpu = time.perf_counter(), time.process_time(), cpu_seconds(postmaster)
        yield costs
        costs["seconds"] = time.perf_counter() - began
        costs["cpu"] = time.process_time() - cpu
        costs["server_cpu"] = cpu_seconds(postmaster) - server_cpu
    costs["memory_mb"] = peak_memory_mb()
    costs["session_memory_mb"] = max(samples)


def peak_memory_mb() -> float:
    return memory_field_mb(Path("/proc/self/status"), "VmHWM")


@contextmanager
def _sampling_memory(pid: int) -> Iterator[list[float]]:
    """Samples the private memory of a process. The peak that Linux keeps would include Postgres's shared buffers."""
    status, done = Path(f"/proc/{pid}/status"), threading.Event()
    samples = [memory_field_mb(status, "RssAnon")]

    def sample() -> None:
        while not done.wait(SAMPLE_SECONDS):
            samples.append(memory_field_mb(status, "RssAnon"))

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield samples
    finally:
        done.set()
        thread.join()
