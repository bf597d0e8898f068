"""Runs the `winecellar` command of the installed package. manage.py uses `manage` too."""

from __future__ import annotations

import argparse
import os
import secrets
import sys
from collections.abc import Sequence

from jobs.lib.garbage_collection import loading_code
from winecellar import __version__, embedded_postgres

HELP = """\
usage: winecellar COMMAND [options]

A wine cellar with price alerts.

commands:
  serve     run the site: web server, worker, scheduler and monitor
  demo      run everything on this machine and watch prices become alert emails
  manage    run a management command, such as migrate, run_worker or status
  postgres  start or stop the embedded Postgres, or show its status or URL

options:
  --help     show this text; after a command, show its options
  --version  show the version

examples:
  winecellar demo --seconds 30
  winecellar manage status
"""
HELP_COMMANDS = {"help", "--help", "-h", "version", "--version"}
# These read code only, and must work where there is neither a database nor a secret, such as in an image build.
CODE_COMMANDS = {*HELP_COMMANDS, "makemessages", "collectstatic", "test"}
STARTS_POSTGRES = "serve"  # by itself, since it also stops the server


def main() -> int:
    match sys.argv[1:]:
        case [] | ["help" | "--help" | "-h", *_]:
            print(HELP, end="")
            return 0
        case ["--version"]:
            print(f"winecellar {__version__}")
            return 0
        case ["demo", *options]:
            from winecellar.demo.__main__ import main as demo

            return demo("winecellar demo", options)
        case ["serve", *_] as command:
            return manage("winecellar", command)
        case ["manage", *command]:
            return manage("winecellar manage", command)
        case ["postgres", *action]:
            return embedded_postgres.main(action) if _load_settings_file() else 2
        case [unknown, *_]:
            print(f"Unknown command “{unknown}”. Run winecellar --help to see the commands.", file=sys.stderr)
    return 2


def manage(program: str, command: Sequence[str]) -> int:
    """Runs a management command, after starting the embedded Postgres unless DATABASE_URL names another server.

    Wrong settings, a database that does not answer and missing tables are reported in a line each, without a traceback.
    """
    name = command[0] if command else "help"
    failed = 2 if name == "status" else 1  # 1 is only a warning of `status`
    if not _load_settings_file():
        return failed
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
    import django
    from django.core.exceptions import ImproperlyConfigured
    from django.core.management import execute_from_command_line
    from django.db import Error
    from django.utils.autoreload import DJANGO_AUTORELOAD_ENV

    _apply_settings_options(command)
    if name in CODE_COMMANDS and not os.environ.get("SECRET_KEY"):
        os.environ["SECRET_KEY"] = secrets.token_urlsafe(50)
    if name == "collectstatic":  # development serves static files from the code
        os.environ.setdefault("WINECELLAR_ENV", "production")
    # There Django loads the code itself, and after a mistake in it waits for the next change instead of exiting.
    is_reloading = name == "runserver" and DJANGO_AUTORELOAD_ENV in os.environ
    try:
        if is_reloading:
            from winecellar.deployment.reloader import keep_watching_after_mistakes

            keep_watching_after_mistakes()
        elif name not in HELP_COMMANDS:
            with loading_code():
                django.setup()
        if name not in {*CODE_COMMANDS, STARTS_POSTGRES}:
            embedded_postgres.start_unless_external()
        execute_from_command_line([program, *command])
    except (ImproperlyConfigured, embedded_postgres.NotInstalledError) as error:
        print(error, file=sys.stderr)
    except ModuleNotFoundError as error:
        module = os.environ["DJANGO_SETTINGS_MODULE"]
        if not f"{module}.".startswith(f"{error.name}."):
            raise
        print(f"There is no settings module {module}. If it is in another folder, add --pythonpath.", file=sys.stderr)
    except Error as error:
        from winecellar.deployment.pending_migrations import explain_database_error

        if "--traceback" in command or not (explanation := explain_database_error(error)):
            raise
        print(explanation, file=sys.stderr)
    else:
        return 0
    return failed


def _load_settings_file() -> bool:
    """Returns False after printing why the file cannot be used."""
    from winecellar.config import settings_file

    try:
        settings_file.load()
    except settings_file.SettingsFileError as error:
        print(error, file=sys.stderr)
        return False
    return True


def _apply_settings_options(command: Sequence[str]) -> None:
    """Applies --settings and --pythonpath. Django would do so only after `manage` has loaded the settings."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--settings")
    parser.add_argument("--pythonpath")
    options, _ = parser.parse_known_args(command[1:])
    if options.settings:
        os.environ["DJANGO_SETTINGS_MODULE"] = options.settings
    if options.pythonpath:
        sys.path.insert(0, options.pythonpath)


if __name__ == "__main__":
    sys.exit(main())
