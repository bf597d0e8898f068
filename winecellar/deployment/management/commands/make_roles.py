from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError
from django.db import ProgrammingError

from jobs.lib.database import tables_are_missing
from winecellar.deployment.database_roles import Role, role_name
from winecellar.deployment.database_setup import find_search_path_problem
from winecellar.deployment.grants import find_other_site_of, make_roles


class Command(BaseCommand):
    help = "Create the database roles and set their rights (docs/hosting/database-roles.md). Running it again is safe."

    def handle(self, **_: Any) -> None:
        prefix = settings.DATABASE_ROLES
        if problem := find_search_path_problem():
            raise CommandError(str(problem))
        if schema := find_other_site_of(prefix):
            raise CommandError(
                f"The roles {prefix}_* belong to the site in the schema {schema}. Set DATABASE_ROLES to another prefix."
            )
        try:
            created = make_roles(prefix)
        except ProgrammingError as error:
            if tables_are_missing(error):
                raise
            raise CommandError(
                f"The database refused: {str(error).splitlines()[0]}. "
                "Run it as a superuser, or as the owner of the database with the right to create roles."
            ) from error
        for role in created:
            self.stdout.write(f"Created {role}. Set its password in psql with \\password {role}")
        roles = ", ".join(role_name(prefix, role) for role in Role)
        self.stdout.write(self.style.SUCCESS(f"The rights of {roles} are up to date."))
