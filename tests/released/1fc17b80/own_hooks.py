"""Hooks as a site wrote them for this release: those of the release before, with a check that can wait."""

from dataclasses import replace
from importlib import import_module

_before = import_module("tests.released.11fbfea6.own_hooks")

DEAD_LETTERS = _before.DEAD_LETTERS
ERASURE_STEPS = _before.ERASURE_STEPS
EVENT_HISTORY = _before.EVENT_HISTORY
HEALTH_CHECKS = [replace(check, can_wait=True) for check in _before.HEALTH_CHECKS]
MAY_BE_OFF = _before.MAY_BE_OFF
