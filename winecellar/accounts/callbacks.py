"""Declares what accounts need from the apps above them. Each app connects its functions in its apps.py."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Any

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
    """Deletes the alerts that were requested for an address that an account no longer has. Connected by alerts."""
    raise NotImplementedError


@Callback
def revoke_json_link(*, user_id: int) -> None:
    """Ends the link that reads an account's cellar, which an intruder may have created. Connected by cellars."""
    raise NotImplementedError


@Callback
def revoke_invitations(*, user_id: int) -> None:
    """Ends the invitations to an account's cellar, which an intruder may have created. Connected by cellars."""
    raise NotImplementedError


@Callback
def shares_cellar(*, user_id: int) -> bool:
    """Returns whether other people use the same cellar as an account. Connected by cellars."""
    raise NotImplementedError


@Callback
def stop_sharing_cellar(*, user_id: int, now: datetime) -> None:
    """Separates an account from its household, since it may have passed to another person. Connected by cellars."""
    raise NotImplementedError


@Callback
def leave_household(*, user_id: int) -> None:
    """Leaves the shared cellar of an account that is being erased to its other people. Connected by cellars."""
    raise NotImplementedError


@Callback
def list_shared_bottles(*, user_id: int) -> Iterator[dict[str, Any]]:
    """Yields the bottles that a person added to the cellars of others. Connected by cellars."""
    raise NotImplementedError


@Callback
def list_shared_notes(*, user_id: int) -> Iterator[dict[str, Any]]:
    """Yields the notes that a person wrote in the cellars of others. Connected by cellars."""
    raise NotImplementedError


@Callback
def record_erasure(*, user_id: int, email: str) -> None:
    """Remembers an erasure, so that it is repeated after a restore. Connected by deployment."""
    raise NotImplementedError
