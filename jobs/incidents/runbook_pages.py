"""Renders runbooks for the admin, and takes the first commands out of them for emails.

They are Markdown files in jobs/runbooks/ and in settings.RUNBOOKS. Their commands are adapted, so that they can be
pasted as they are: `manage.py` becomes settings.MANAGE_COMMAND, and a block that opens with “```sh NAME” becomes that
entry of settings.RUNBOOK_COMMANDS, if there is one.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from django.urls import reverse
from django.utils.safestring import SafeString, mark_safe
from markdown_it import MarkdownIt
from markdown_it.token import Token

from jobs.conf import settings

QUEUE_RUNBOOKS = Path(__file__).resolve().parent.parent / "runbooks"
_COMMAND = re.compile(r"^( *)manage\.py(?= )", re.MULTILINE)
_INCLUDE = re.compile(r"^\[[^]]+\]\(\S*jobs/runbooks/(?P<file>[\w-]+\.md)\)\.?$", re.MULTILINE)
_MOVED = re.compile(r"This runbook is now \[[^]]+\]\((?P<name>[\w-]+)\.md\)\.\s*")  # the whole of a page
_NAMED_BLOCK = re.compile(r"^```sh (?P<name>[\w-]+)\n(?P<general>.*?)\n```", re.MULTILINE | re.DOTALL)
_COMPLETE_COMMAND = re.compile(r"manage\.py [a-z0-9_ -]+")
_RUNBOOK_LINK = re.compile(r"(?P<name>[\w-]+)\.md(?P<anchor>#[\w-]+)?")


@dataclass(frozen=True)
class RunbookPage:
    """A rendered runbook. `sections`: the anchor and the heading of each."""

    title: str
    html: SafeString
    sections: Sequence[tuple[str, str]]


def list_titles() -> dict[str, str]:
    """Returns the title of each runbook by its name."""
    names = sorted({path.stem for folder in _folders() for path in folder.glob("*.md")} - {"README"})
    return {name: _title(read(name).partition("\n")[0].lstrip("# ")) for name in names if not moved_to(name)}


def moved_to(name: str) -> str | None:
    """Returns the runbook that has replaced this one, whose address old emails have. Raises OSError."""
    moved = _MOVED.fullmatch(read(name))
    return moved["name"] if moved else None


def read(name: str) -> str:
    """Returns the text of a runbook with the commands of this installation. Raises OSError if there is none.

    In a project's runbook, a line that is only a link to one of the queue's stands for that one's text.
    """
    text = find_file(name).read_text(encoding="utf-8")
    text = _INCLUDE.sub(lambda link: _without_title(QUEUE_RUNBOOKS / link["file"]), text)
    text = _NAMED_BLOCK.sub(
        lambda block: f"```sh\n{settings.RUNBOOK_COMMANDS.get(block['name'], block['general'])}\n```", text
    )
    return _runnable(text)


def find_file(name: str) -> Path:
    """Returns the project's runbook of this name, or else the queue's, which may not exist either."""
    paths = [folder / f"{name}.md" for folder in _folders()]
    return next((path for path in paths if path.is_file()), paths[-1])


def _folders() -> list[Path]:
    return [Path(settings.RUNBOOKS), QUEUE_RUNBOOKS] if settings.RUNBOOKS else [QUEUE_RUNBOOKS]


def _without_title(path: Path) -> str:
    return path.read_text(encoding="utf-8").partition("\n")[2].strip()


def render(name: str) -> RunbookPage:
    """Renders a runbook as HTML. Raises OSError if it does not exist."""
    tokens = _parse(read(name))
    for token in tokens:
        _adapt_links(token.children or ())
    (title, *_), *sections = [(inline.content, heading) for heading, inline in _headings(tokens)]
    html = _MARKDOWN.renderer.render(tokens[3:], _MARKDOWN.options, {})  # without the title, which the page shows
    return RunbookPage(
        _title(title),
        mark_safe(html),  # noqa: S308  (our own files, and HTML in them is escaped)
        [(str(heading.attrGet("id")), _plain(text)) for text, heading in sections if heading.tag == "h2"],
    )


def first_commands(name: str, section: str = "") -> str:
    """Returns the first commands of a section, or of the page up to the end of its first section.

    They are a block, or a command that a paragraph names. Those in tables and lists are for certain cases or for later,
    and those with placeholders need more reading.
    """
    headings, is_inside = 0, not section
    for token in _parse(read(name)) if find_file(name).is_file() else ():
        if token.type == "heading_open" and token.tag == "h2":
            headings += 1
            is_inside = token.attrGet("id") == section if section else headings == 1
        if not is_inside:
            continue
        if token.type == "fence" and token.info == "sh" and token.level == 0:
            return token.content.rstrip()
        for part in (token.children or ()) if token.level == 1 else ():
            if part.type == "code_inline" and _COMPLETE_COMMAND.fullmatch(part.content):
                return _runnable(part.content)
    return _runnable("manage.py status")


def _runnable(commands: str) -> str:
    return _COMMAND.sub(lambda line: line[1] + settings.MANAGE_COMMAND, commands)


def _title(heading: str) -> str:
    text = _plain(heading).removeprefix("Runbook: ")
    return text[:1].upper() + text[1:]


def _plain(text: str) -> str:
    return text.replace("`", "")


def _parse(text: str) -> list[Token]:
    """Parses Markdown, and gives the headings the anchors that GitHub gives them."""
    tokens = _MARKDOWN.parse(text)
    for heading, inline in _headings(tokens):
        words = re.sub(r"[^\w\- ]", "", inline.content.lower())
        heading.attrSet("id", words.replace(" ", "-"))
    return tokens


def _headings(tokens: Sequence[Token]) -> Iterator[tuple[Token, Token]]:
    return ((token, tokens[i + 1]) for i, token in enumerate(tokens) if token.type == "heading_open")


def _adapt_links(tokens: Sequence[Token]) -> None:
    """Makes links between runbooks lead to their pages. Names other documents, which do not come with the product."""
    document = ""
    for token in tokens:
        if token.type == "link_open":
            address = str(token.attrGet("href"))
            if runbook := _RUNBOOK_LINK.fullmatch(address):
                token.attrSet("href", reverse("admin:jobs_runbook", args=[runbook["name"]]) + (runbook["anchor"] or ""))
            elif address.startswith("../"):
                document, token.type, token.content = f" (docs/{address[3:]})", "text", ""
        elif token.type == "link_close" and document:
            token.type, token.content, document = "text", document, ""


def _end_heading(_: Any, tokens: Sequence[Token], index: int, *__: Any) -> str:
    heading = tokens[index - 2]
    anchor = heading.attrGet("id")
    return f' <a class="op-anchor" href="#{anchor}" aria-label="Link to this section">#</a></{heading.tag}>\n'


_MARKDOWN = MarkdownIt("commonmark", {"html": False}).enable("table")
_MARKDOWN.add_render_rule("heading_close", _end_heading)
