"""Applies the squashed migration of a release quickly, and in any schema.

Django builds the classes of all related models again after each operation, which is most of the time of a first
`migrate`. This builds them once for each migration.
"""

from django.db.backends.base.schema import BaseDatabaseSchemaEditor
from django.db.migrations import Migration, RunSQL
from django.db.migrations.state import ProjectState

from jobs.lib.database.schemas import SCHEMA

PUBLIC_PATH = "SET search_path = public, pg_temp"


class CreateFunctions(RunSQL):
    """Runs SQL whose functions have PUBLIC_PATH, with the schema of the tables in place of `public`.

    A function that runs with its owner's rights needs a fixed path, or its caller could slip other tables in.
    """

    def database_forwards(
        self, app_label: str, schema_editor: BaseDatabaseSchemaEditor, from_state: ProjectState, to_state: ProjectState
    ) -> None:
        if schema_editor.connection.vendor != "postgresql":
            return
        with schema_editor.connection.cursor() as cursor:
            cursor.execute(f"SELECT {SCHEMA}")
            (schema,) = cursor.fetchone()
        written = [self.sql] if isinstance(self.sql, str) else self.sql
        statements = [str(each).replace(PUBLIC_PATH, f"SET search_path = {schema}, pg_temp") for each in written]
        RunSQL(tuple(statements)).database_forwards(app_label, schema_editor, from_state, to_state)


class SquashedMigration(Migration):
    """Gives each operation the models as they are before and after the whole migration.

    So no operation may change a model or field that another one has added: each is written in its final form.
    """

    def __init__(self, name: str, app_label: str) -> None:
        super().__init__(name, app_label)
        self.operations = [  # type: ignore[misc]  # Django gives each instance its own list too
            CreateFunctions(**operation.deconstruct()[2])
            if isinstance(operation, RunSQL) and PUBLIC_PATH in str(operation.sql)
            else operation
            for operation in self.operations
        ]

    def apply(
        self, project_state: ProjectState, schema_editor: BaseDatabaseSchemaEditor, collect_sql: bool = False
    ) -> ProjectState:
        if collect_sql:  # `sqlmigrate` describes each operation, and runs no Python
            return super().apply(project_state, schema_editor, collect_sql)
        # Not `clone()`, which would copy the classes and keep them up to date.
        models = {key: model.clone() for key, model in project_state.models.items()}
        final_state = self.mutate_state(ProjectState(models, project_state.real_apps), preserve=False)
        for operation in self.operations:
            operation.database_forwards(self.app_label, schema_editor, project_state, final_state)
        return final_state
