"""The tags of search documents follow the data files."""

import shutil

import pytest

from pricing.names import vocabulary
from pricing.origins import producers
from pricing.search import versions


@pytest.mark.parametrize(
    ("file", "line", "renews_searches", "renews_documents"),
    [
        ("names/words.txt", "hollinrebe", True, True),
        ("names/estates.txt", "Hollin", True, True),
        ("origins/producers.txt", "Hollin", False, True),
        ("names/words.txt", "# a comment", False, False),
        ("names/starter_wines.csv", "Hollin", False, False),
    ],
)
def test_a_new_line_renews_only_what_depends_on_it(tmp_path, file, line, renews_searches, renews_documents):
    names = shutil.copytree(vocabulary.DATA, tmp_path / "names")
    origins = shutil.copytree(producers.DATA, tmp_path / "origins")
    with (tmp_path / file).open("a") as data:
        data.write(f"\n{line}\n")
    assert (versions.make_version_tag(names) != versions.VERSION_TAG) == renews_searches
    assert (versions.make_knowledge_tag(names, origins) != versions.KNOWLEDGE_TAG) == renews_documents


def test_the_vocabulary_that_is_stored_without_a_hash_keeps_its_tag(tmp_path, monkeypatch):
    (tmp_path / "words.txt").write_text("merlot\n")
    stored_tag, digest = versions.make_version_tag(tmp_path).split("_")
    monkeypatch.setattr(versions, "UNTAGGED_VOCABULARY", digest)
    assert versions.make_version_tag(tmp_path) == stored_tag == f"###{versions.WORD_RULES}"
