"""Everything that people read is in British English. Identifiers, stored values and API fields keep their spelling."""

import ast
import re

import pytest

from tests import ROOT

APPS = ("alerts", "jobs", "pricing", "security", "winecellar")
AMERICAN = re.compile(
    r"""(?<![\w`/.=-])(?:
        (?:col|fav|flav|behavi|hon|neighb)or(?:s|ed|ing|ites?)? | catalogs? | (?:cancel|label|travel|model)(?:ed|ing)
      | licenses? | (?:cent|(?:milli|centi)?lit)ers? | gray | toward | analyz(?:e[sd]?|ing) | fulfill(?:s|ment)?
      | [a-z]{3,}(?<!s)iz(?:e[sd]?|ing|ations?)
    )(?![\w`=(-])""",
    re.VERBOSE | re.IGNORECASE,
)
# Names in HTTP, SQL and CSS.
TECHNICAL = re.compile(r"Authorization|\b[A-Z]{2,}\b|color:")
# Headers that we look for in other people's tables.
FOREIGN = {
    ROOT / "pricing/tables/kinds.py",
    ROOT / "winecellar/cellars/importing/read/column_kinds.py",
    ROOT / "winecellar/cellars/importing/read/programs.py",
}
MARKUP = re.compile(r"{%.*?%}|{{.*?}}|{#.*?#}|<(style|pre|code)\b.*?</\1>", re.DOTALL)
TAG = re.compile(r"<[^>]*>")
SHOWN_ATTRIBUTE = re.compile(r'(?:alt|title|label|placeholder)="([^"]*)"')


def american_words(text):
    return AMERICAN.findall(TECHNICAL.sub("", text))


def template_text(source):
    html = MARKUP.sub(" ", source)
    return " ".join([TAG.sub(" ", html), *SHOWN_ATTRIBUTE.findall(html)])


def python_text(source):
    """Returns the strings that are sentences or labels: with a space or a capital, and no docstrings or SQL."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    strings = (node.value for node in nodes if isinstance(node, ast.Constant) and node not in docstrings)
    texts = (text for text in strings if isinstance(text, str) and "SELECT " not in text)
    return "\n".join(text for text in texts if " " in text or text.istitle())


@pytest.mark.slow
def test_templates_and_labels_are_in_british_english():
    found = {}
    for path in {path for app in APPS for path in (ROOT / app).rglob("*.*")} - FOREIGN:
        if "templates" in path.parts:
            found[path] = american_words(template_text(path.read_text()))
        elif path.suffix == ".py" and "migrations" not in path.parts and AMERICAN.search(source := path.read_text()):
            found[path] = american_words(python_text(source))
    assert {str(path.relative_to(ROOT)): words for path, words in found.items() if words} == {}, (
        "Write these words in British English."
    )


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (template_text('<p style="color: red" title="Color">{{ n|pluralize }} canceled.</p>'), ["canceled", "Color"]),
        (python_text('STATE = "canceled"\nLABEL = "We don’t recognize this size."'), ["recognize"]),
    ],
)
def test_american_words_are_found_only_where_people_read_them(text, words):
    assert american_words(text) == words
