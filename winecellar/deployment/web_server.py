"""Runs gunicorn as a program of `serve`."""

from __future__ import annotations

import os
from collections.abc import Callable
from importlib import import_module
from typing import Any

import structlog
from django.conf import settings
from django.db import DatabaseError, connection
from gunicorn.app.base import BaseApplication  # type: ignore[import-untyped]
from gunicorn.arbiter import Arbiter  # type: ignore[import-untyped]
from gunicorn.sock import create_sockets  # type: ignore[import-untyped]

from jobs.lib.database.pooler import shares_sessions
from jobs.processes.start_method import system_can_fork
from jobs.processes.supervisor import Heartbeat
from winecellar import gunicorn_conf
from winecellar.deployment.connection_budget import (
    WebServerSize,
    count_needs,
    fit_web_server,
    read_limits,
)
from winecellar.operators.greeting import greet

log = structlog.get_logger(__name__)


def run_web_server(heartbeat: Heartbeat) -> None:
    """Serves until a signal stops it, or the supervisor is gone."""
    application = WebApplication(_choose_size())
    if system_can_fork():
        SupervisedArbiter(application, heartbeat).run()
    else:
        SupervisedWebWorker(application, heartbeat).serve()


class WebApplication(BaseApplication):
    """Configures gunicorn by winecellar/gunicorn_conf.py. Does not read the command line, which is that of `serve`."""

    def __init__(self, size: WebServerSize | None = None) -> None:
        self._size = size or WebServerSize.from_settings()
        super().__init__()

    def load_config(self) -> None:
        for name, value in vars(gunicorn_conf).items():
            if name in self.cfg.settings:
                self.cfg.set(name, value)
        self.cfg.set("workers", self._size.processes)
        self.cfg.set("threads", self._size.threads)
        if settings.SERVE_IS_QUIET:
            self.cfg.set("loglevel", "warning")

    def load(self) -> Callable[..., Any]:
        application: Callable[..., Any] = import_module("winecellar.wsgi").application
        return application


class SupervisedArbiter(Arbiter):
    """gunicorn's main process, which sends heartbeats and stops if the supervisor is gone."""

    def __init__(self, application: WebApplication, heartbeat: Heartbeat) -> None:
        super().__init__(application)
        self._heartbeat = heartbeat

    def start(self) -> None:
        super().start()
        _greet()

    def manage_workers(self) -> None:
        """Sends a heartbeat. gunicorn calls this once a second."""
        if not self._heartbeat.beat():
            raise StopIteration  # as after SIGTERM
        super().manage_workers()


class SupervisedWebWorker(gunicorn_conf.WebWorker):
    """One process of gunicorn without its main process, which can only fork. The supervisor takes that part."""

    def __init__(self, application: WebApplication, heartbeat: Heartbeat) -> None:
        config = application.cfg
        logger = config.logger_class(config)
        listeners = create_sockets(config, logger)
        super().__init__(
            age=1, ppid=os.getppid(), sockets=listeners, app=application, timeout=config.timeout, cfg=config, log=logger
        )
        self.pid = os.getpid()
        self._heartbeat = heartbeat

    def serve(self) -> None:
        gunicorn_conf.limit_silence(self.sockets)
        _greet()
        self.init_process()

    def notify(self) -> None:
        """Sends a heartbeat. gunicorn calls this once a second, and looks itself whether its parent is gone."""
        self._heartbeat.beat()


def _choose_size() -> WebServerSize:
    """Returns the size that the settings ask for, or a smaller one if it would starve the other programs."""
    size = WebServerSize.from_settings()
    try:
        for limit in read_limits():
            fitted = fit_web_server(size, limit, count_needs())
            if fitted != size and not shares_sessions():
                size = fitted
                reason = f"{limit.name} leaves the site only {limit.connections} connections"
                log.warning("web.reduced", processes=size.processes, threads=size.threads, reason=reason)
    except DatabaseError as error:  # the web server has to start during an outage too
        log.warning("web.connections_not_checked", error=type(error).__name__)
    finally:
        connection.close()  # requests have their own
    return size


def _greet() -> None:
    """Says where the site is. Call it as soon as a browser can connect."""
    try:
        greet()
    except DatabaseError as error:  # the web server has to start during an outage too
        log.warning("setup.not_checked", error=type(error).__name__)
    finally:
        connection.close()  # requests have their own
