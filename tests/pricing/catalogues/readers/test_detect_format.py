"""The format of a file is detected from its beginning."""

import pytest

from tests.fuzz.run import bounded
from tests.helpers.catalogues.reading import take

CSV = "id,name,price\n1,a,10\n"


@pytest.mark.parametrize(
    "page",
    [
        "<html><body>Please sign in</body></html>",
        "<!DOCTYPE html>\n<html lang='de'>",
        "\n<!-- cached -->\n<!doctype HTML PUBLIC '-//W3C//DTD HTML 4.01//EN'><HTML>",
        "<head><title>Login</title>",
    ],
)
@pytest.mark.parametrize("settings", [{}, {"format": "delimited"}, {"format": "google-xml"}])
def test_a_web_page_is_refused_with_any_settings(page, settings):
    fault = take(page, name="list.csv", **settings).fault
    assert fault.reason.startswith("This is a web page, perhaps a sign-in page.")


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ('{"products": []}', "JSON"),
        ('[{"id": 1}]', "JSON"),
        ("<rss version='2.0'><channel/></rss>", "RSS feed has no Google product elements"),
        ("<feed xmlns='http://www.w3.org/2005/Atom'/>", "Atom feed has no Google product elements"),
        ("<catalog><wine/></catalog>", "begins with <catalog>"),
        ("just a few words\n", "Missing columns: price, title"),
    ],
)
def test_other_formats_are_refused_by_name(text, why):
    taken = take(text)
    assert taken.rows == []
    assert why in taken.fault.reason


@pytest.mark.parametrize("name", ["", "list.csv", "list.xml", "list.json"])
def test_the_format_is_detected_from_the_content_not_from_the_name(name):
    assert take(CSV, name=name).format == "delimited"


def test_the_format_setting_overrides_detection():
    google = "id,title,price,image_link\n1,a,10,\n"
    assert take(google).format == "google-text"
    assert take(google, format="delimited").format == "delimited"


@pytest.mark.parametrize("before", ["<!-- a -->", "<?b c?>", "<!-- a -->\n<?b?>", "<!--", "<?b", "\n", "<!-- a --> "])
@pytest.mark.parametrize("then", ["", "<", "!", "?>", "< html>", "<catalog/>"])
def test_detection_is_fast_with_many_comments_before_the_root(before, then):
    with bounded():  # seconds of processor; found by fuzzing: thirty comments and no root took for ever
        assert take(before * 3_000 + then, name="list.xml").fault
