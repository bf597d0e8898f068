from tests.jobs.processes.conftest import processes

__all__ = ["processes"]
