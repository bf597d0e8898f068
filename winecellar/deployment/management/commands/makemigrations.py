from django.core.management.commands import makemigrations

from winecellar.deployment.autodetector import SchemaAutodetector


class Command(makemigrations.Command):
    autodetector = SchemaAutodetector
