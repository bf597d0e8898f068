"""The titles above each rule in likeness.py get the verdict that is written there, and get it because of that rule."""

import ast
import re
from pathlib import Path

import pytest

from pricing.names import likeness
from pricing.names.wine_names import read_wine

SOURCE = Path(likeness.__file__).read_text()
LINES = SOURCE.splitlines()
EXAMPLE = re.compile(r" *# (?P<verdict>[A-Z]+): (?P<one>.+) / (?P<other>.+)")
NAME = re.compile(r"“(?P<title>[^”]+)”(?: by “(?P<producer>[^”]+)”)?(?: in “(?P<category>[^”]+)”)?")
# By the number of the line below the comment.
EXAMPLES = {number + 1: line for number, line in enumerate(LINES, 1) if re.match(r" *# [A-Z]+:", line)}


def read_name(text):
    name = NAME.fullmatch(text)
    return read_wine(name["title"], producer=name["producer"] or "", category=name["category"] or "")


def compare_without_rule(line):
    """Returns `compare` of a copy of the module, in which the `if` or `return` on this line has no effect."""
    tree = ast.parse(SOURCE)
    [rule] = [node for node in ast.walk(tree) if isinstance(node, (ast.If, ast.Return)) and node.lineno == line]
    if isinstance(rule, ast.If):
        rule.test = ast.Constant(value=False)
    elif isinstance(rule.value, ast.Attribute):  # a verdict
        rule.value.attr = "DIFFERENT" if rule.value.attr == "SAME" else "SAME"
    else:
        rule.value = ast.Constant(value=False)
    module = {}
    exec(compile(ast.fix_missing_locations(tree), "likeness", "exec"), module)
    return module["compare"]


@pytest.mark.parametrize("line", EXAMPLES, ids=lambda line: EXAMPLES[line].strip(" #"))
def test_a_rule_decides_the_titles_above_it(line):
    example = EXAMPLE.fullmatch(EXAMPLES[line])
    one, other = read_name(example["one"]), read_name(example["other"])
    assert likeness.compare(one, other).name == example["verdict"]
    assert likeness.compare(other, one).name == example["verdict"]
    assert compare_without_rule(line)(one, other).name != example["verdict"]
