"""Provides the commands of an installation, one in each module.

`dbshell`, `makemigrations`, `migrate`, `runserver` and `sendtestemail` take the place of Django's own.
"""
