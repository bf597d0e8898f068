"""Declares what accounts need from the apps above them. Each app connects its functions in its apps.py."""

from __future__ import annotations

from datetime import datetime

from jobs.lib.callbacks import Callback


@Callback
def pause_channels(*, user_id: int, now: datetime) -> None:
    """Pauses an account's channels and feed link, which an intruder may have added. Connected by alerts."""
    raise NotImplementedError


@Callback
def detach_buyer(*, user_id: int, email: str) -> None:
    """Settles the purchases of an account that is being erased. Connected by purchases."""
    raise NotImplementedError


@Callback
def delete_pending_alerts(*, user_id: int, email: str) -> None:
    """Deletes the alerts that were requested for the address of an erased account. Connected by alerts."""
    raise NotImplementedError


@Callback
def record_erasure(*, user_id: int, email: str) -> None:
    """Remembers an erasure, so that it is repeated after a restore. Connected by deployment."""
    raise NotImplementedError
