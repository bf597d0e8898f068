"""Applies the squashed migration of a release quickly.

Django builds the classes of all related models again after each operation, which is most of the time of a first
`migrate`. This builds them once for each migration.
"""

from django.db.backends.base.schema import BaseDatabaseSchemaEditor
from django.db.migrations import Migration
from django.db.migrations.state import ProjectState


class SquashedMigration(Migration):
    """Gives each operation the models as they are before and after the whole migration.

    So no operation may change a model or field that another one has added: each is written in its final form.
    """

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
