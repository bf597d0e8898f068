"""The manual agrees with the code: its settings, commands, files and links."""

import re
from pathlib import Path

import pytest
from django.core.management import get_commands

from tests import ROOT
from tests.repo import settings_page
from tests.repo.files import project_files
from tests.repo.settings_page import PAGE


def tracked(*patterns: str) -> list[Path]:
    return [ROOT / name for name in project_files(*patterns) if "/migrations/" not in name]


PAGES = tracked("*.md")
SOURCE = tracked(*(f"{app}/*.py" for app in ("winecellar", "alerts", "pricing", "security", "jobs")))
READS_VARIABLE = re.compile(r'(?:\benv\.(?!refuse|finish)\w+|os\.environ\.get|_number)\(\s*(?:#.*\s+)?"([A-Z_]+)"')


def test_each_constant_has_a_meaning():
    assert [constant.name for constant in settings_page.list_our_constants() if not constant.comment] == [], (
        "Write a comment above each of these settings."
    )


@pytest.mark.parametrize("page", settings_page.LISTED, ids=lambda page: page.name)
def test_the_listed_constants_are_those_of_the_code(page):
    assert page.read_text() == settings_page.render(page), "Run `python -m tests.repo.settings_page`."


def test_the_environment_variables_are_those_that_the_code_reads():
    ours = [path for path in SOURCE if path.is_relative_to(ROOT / "winecellar")]
    read = {name for path in ours for name in READS_VARIABLE.findall(path.read_text())}
    rows = re.findall(r"^\| (`.*?`) \|", PAGE.read_text().partition(settings_page.MARK)[0], re.MULTILINE)
    assert set(re.findall(r"`([A-Z_]+)`", " ".join(rows))) == read, (
        "Give each variable a row in docs/hosting/settings.md."
    )


def without_old_settings(text: str) -> str:
    """Drops the first column of the changelog's table of old settings, whose names are meant to be gone."""
    before, heading, rest = text.partition("\n### Old settings\n")
    section, next_heading, after = rest.partition("\n#")
    section = re.sub(r"^\| `[A-Z_]+` ", "", section, flags=re.MULTILINE)
    return before + heading + section + next_heading + after


@pytest.mark.slow
def test_pages_name_only_settings_and_commands_that_exist():
    code = " ".join(path.read_text() for path in tracked("*.py", "Makefile", "deploy", "Containerfile"))
    code += " COMPOSE_FILE"  # Docker's
    known = set(re.findall(r"\b[A-Z]+(?:_[A-Z]+)+\b", code))
    for page in PAGES:
        text = without_old_settings(page.read_text())
        assert set(re.findall(r"`(?:JOBS_)?([A-Z]+(?:_[A-Z]+)+)`", text)) <= known, (
            f"{page} names a constant that no code has."
        )
        assert set(re.findall(r"(?:manage\.py|winecellar manage) ([a-z_]+)", text)) <= {"help", *get_commands()}, (
            f"{page} names a command that does not exist."
        )


def anchors(page: Path) -> set[str]:
    text = re.sub(r"```.*?```", "", page.read_text(), flags=re.DOTALL)
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    named = set(re.findall(r'<a id="([\w-]+)">', text))  # these keep the links to a renamed heading working
    return named | {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_links_lead_to_a_file_and_a_heading(page):
    broken = []
    for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", page.read_text()):
        name, _, anchor = link.partition("#")
        target = page.parent / name if name else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_the_index_links_to_every_page():
    manual = ROOT / "docs"
    linked = {manual / link for link in re.findall(r"\]\(([^)#]+)\)", (manual / "README.md").read_text())}
    pages = [page for page in PAGES if page.is_relative_to(manual) and page != manual / "README.md"]
    assert pages
    assert [page for page in pages if page not in linked and page.parent not in linked] == [], (
        "Link these pages from docs/README.md."
    )


@pytest.mark.slow
def test_the_code_names_only_pages_that_exist():
    named = {
        (path.name, name, anchor)
        for path in [*SOURCE, *tracked("*.html", "*.txt", "deploy", "Containerfile")]
        for name, anchor in re.findall(r"\b(docs/[\w/-]+\.md)(?:#([\w-]+))?", path.read_text())
    }
    assert [
        each for each in named if not (ROOT / each[1]).exists() or each[2] not in {"", *anchors(ROOT / each[1])}
    ] == []
