"""Stores sessions in the database, each with its user, under a hash of the browser's key. SESSION_ENGINE names it.

Nobody who reads the table can sign in with it. Rows under the key itself are found too, until the job `session-keys`
has hashed them.
"""

from __future__ import annotations

import hashlib
from typing import Any

from django.conf import settings
from django.contrib.auth import SESSION_KEY
from django.contrib.sessions.backends.db import SessionStore as DatabaseStore
from django.contrib.sessions.base_session import AbstractBaseSession
from django.db import models
from django.utils import timezone

HASH_LENGTH = 40  # of the column; a browser's key has 32 characters, so the two cannot be confused


class Session(AbstractBaseSession):
    """A browser's session. It is deleted with its user's account."""

    # No constraint: a request that is under way while its account is erased must not fail on this row.
    user = models.ForeignKey(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, null=True, db_constraint=False, related_name="sessions"
    )

    @classmethod
    def get_session_store_class(cls) -> type[SessionStore]:
        return SessionStore


def hash_key(session_key: str) -> str:
    """Returns the primary key of the row for a browser's key."""
    return hashlib.sha256(session_key.encode()).hexdigest()[:HASH_LENGTH]


class SessionStore(DatabaseStore):
    """Stores sessions under the hash of their key. `session_key` is the browser's key, which only the cookie holds."""

    _row_key = ""  # the primary key of this session's row, once it was read or written

    @classmethod
    def get_model_class(cls) -> type[Session]:
        return Session

    def _rows(self, session_key: str) -> models.QuerySet[Session]:
        row_keys = [hash_key(session_key)]
        if len(session_key) < HASH_LENGTH:  # otherwise the key was copied from the table and must not sign anyone in
            row_keys.append(session_key)
        return Session.objects.filter(session_key__in=row_keys)

    def load(self) -> dict[str, Any]:
        session = self._rows(self.session_key or "").filter(expire_date__gt=timezone.now()).first()
        if session is None:
            # As in each of Django's engines, which have no public way: a key that we did not give out is never saved.
            self._session_key = None
            return {}
        self._row_key = session.session_key
        return self.decode(session.session_data)

    def exists(self, session_key: str) -> bool:
        return self._rows(session_key).exists()

    def save(self, must_create: bool = False) -> None:
        if must_create and self.session_key:
            self._row_key = hash_key(self.session_key)
        super().save(must_create)

    def create_model_instance(self, data: dict[str, Any]) -> Session:
        session = super().create_model_instance(data)
        assert isinstance(session, Session)
        session.session_key = self._row_key
        session.user_id = int(data[SESSION_KEY]) if SESSION_KEY in data else None
        return session

    def delete(self, session_key: str | None = None) -> None:
        key = session_key or self.session_key
        if key:
            self._rows(key).delete()
