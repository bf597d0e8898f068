"""Makes the two tags of every search document that say which rules and data it was built with.

Documents with other tags are rebuilt. Changes of the data files count by themselves; for code, raise a number here.
"""

from __future__ import annotations

from hashlib import blake2s
from pathlib import Path

from pricing.names import vocabulary
from pricing.origins import producers
from pricing.search.keywords import TAG_MARK

WORD_RULES = 3  # raise it when documents or queries get other words or tags
ORIGIN_RULES = 2  # raise it after a change to the code of pricing/origins
# Documents and saved searches of this vocabulary are stored without its hash. Under a second tag for the same words,
# two releases that run side by side would keep rewriting each other's.
UNTAGGED_VOCABULARY = "08b2e6a5"


def make_version_tag(names: Path) -> str:
    """Returns the tag that stands for how words are read.

    When it changes, saved searches get new keys and are checked again.
    """
    digest = _hash_data(names)
    suffix = "" if digest == UNTAGGED_VOCABULARY else f"_{digest}"
    return f"{TAG_MARK * 3}{WORD_RULES}{suffix}"


def make_knowledge_tag(names: Path, origins: Path) -> str:
    """Returns the tag that stands for what we know about wines.

    When it changes, saved searches keep their keys, and report only the wines that now fit at their price. A new price
    rebuilds a document with another such tag at once. The vocabulary counts here too, so that a search with new keys
    does not miss that price.
    """
    return f"{TAG_MARK * 3}k{ORIGIN_RULES}_{_hash_data(names, origins)}"


def _hash_data(*folders: Path) -> str:
    """Leaves out comments and empty lines."""
    texts = [path.read_text(encoding="utf-8") for folder in folders for path in sorted(folder.glob("*.txt"))]
    lines = [line for text in texts for line in text.splitlines() if line and not line.startswith("#")]
    return blake2s("\n".join(lines).encode(), digest_size=4).hexdigest()


VERSION_TAG = make_version_tag(vocabulary.DATA)
KNOWLEDGE_TAG = make_knowledge_tag(vocabulary.DATA, producers.DATA)
