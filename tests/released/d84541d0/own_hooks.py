"""Hooks as a site wrote them for this release, which has the same ones as the release before."""

from importlib import import_module

_before = import_module("tests.released.1ba2d2e0.own_hooks")

DEAD_LETTERS = _before.DEAD_LETTERS
ERASURE_STEPS = _before.ERASURE_STEPS
EVENT_HISTORY = _before.EVENT_HISTORY
HEALTH_CHECKS = _before.HEALTH_CHECKS
MAY_BE_OFF = _before.MAY_BE_OFF
