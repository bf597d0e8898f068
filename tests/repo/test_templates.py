"""The rules for the lines of templates, which `make check` applies."""

import pytest

from tests.tools.templates import find_faults

TOO_LONG = "2: Break this line. It has more than 120 characters."
CROWDED = "2: Give each block element a line of its own."


@pytest.mark.parametrize(
    ("line", "faults"),
    [
        ("x" * 120, []),
        ("x" * 121, [TOO_LONG]),
        ('  {% include "' + "x" * 120 + '" %}', []),
        ("{% if wine %}" + "x" * 120 + "{% endif %}", [TOO_LONG]),
        ('<li{% if is_new %} class="new"{% endif %}><a href="/">Rioja</a></li>', []),
        ("<tr><td>Rioja</td></tr>", [CROWDED]),
        ("{% if wine %}<p>Rioja</p>{% endif %}", [CROWDED]),
    ],
)
def test_a_long_or_crowded_line_is_reported_with_its_number(line: str, faults: list[str]) -> None:
    assert list(find_faults(f"<div>\n{line}\n</div>")) == faults
