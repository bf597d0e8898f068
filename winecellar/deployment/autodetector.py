"""Keeps `makemigrations` from writing migrations for what only people and forms read, such as a help text."""

from __future__ import annotations

from typing import Any

from django.db.migrations.autodetector import MigrationAutodetector
from django.db.migrations.state import ProjectState
from django.db.models import Field

# No column depends on these. The names of models and permissions do count: Django stores them in `auth_permission`.
IGNORED_OPTIONS = {"choices", "error_messages", "help_text", "validators", "verbose_name"}


class SchemaAutodetector(MigrationAutodetector):
    """Compares the migrations with the models as if no field had the ignored options."""

    def __init__(self, from_state: ProjectState, to_state: ProjectState, *args: Any, **kwargs: Any) -> None:
        super().__init__(_bare_state(from_state), _bare_state(to_state), *args, **kwargs)


def _bare_state(state: ProjectState) -> ProjectState:
    models = {key: model.clone() for key, model in state.models.items()}
    for model in models.values():
        model.fields = {name: _bare_field(field) for name, field in model.fields.items()}
    return ProjectState(models, state.real_apps)


def _bare_field(field: Field[Any, Any]) -> Field[Any, Any]:
    _, _, args, options = field.deconstruct()
    kept: dict[str, Any] = {
        name: _bare_field(value) if isinstance(value, Field) else value  # an array's `base_field`
        for name, value in options.items()
        if name not in IGNORED_OPTIONS
    }
    return type(field)(*args, **kept)
