"""Reads the options of the commands for dead letters and tasks, and reports wrong ones."""

from argparse import ArgumentParser, ArgumentTypeError
from datetime import datetime
from functools import partial
from typing import Any, NoReturn

from django.core.management.base import CommandError, CommandParser

from jobs.dead_letters.filters import parse_time


def time_argument(text: str) -> datetime:
    try:
        return parse_time(text)
    except ValueError as error:
        raise ArgumentTypeError(str(error)) from None


def report_errors_in_one_line(*parsers: ArgumentParser) -> None:
    """Makes the parsers report an error in one line, without the list of options that argparse prints first."""
    for parser in parsers:
        parser.error = partial(_report_error, parser)  # type: ignore[method-assign]


def _report_error(parser: ArgumentParser, message: str) -> NoReturn:
    if isinstance(parser, CommandParser) and parser.called_from_command_line:
        parser.exit(2, f"{message[0].upper()}{message[1:]}. For help, run `{parser.prog} --help`.\n")
    raise CommandError(message)


def name_option(text: str, options: dict[str, Any]) -> str:
    """Writes the field at the start of an error as the option that people typed: “--note: give a reason.”"""
    name, separator, rest = text.partition(": ")
    return f"--{name.replace('_', '-')}: {rest}" if separator and name in options else text
