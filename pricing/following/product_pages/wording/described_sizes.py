"""Notices a description that may be of a magnum or a half bottle. Pure.

Running text is too loose to give a size. It can only show that the standard bottle would be a guess.
"""

from __future__ import annotations

import re

from pricing.text import fold

MAX_LENGTH = 10_000
_STANDARD_SIZE = re.compile(r"(?<![\w.,])(?:75 ?cl|750 ?ml|0[.,]750? ?l)")
_OTHER_SIZE = re.compile(
    r"\b(?:(?:doppel)?magnum(?:flasche)?(?! opus)|jeroboam"
    r"|half bottle|demi bouteille|halben? flasche|mezza bottiglia|media botella)\b"
    r"|(?<![\w.,])(?:(?:37[.,]5|50|150|300) ?cl|(?:375|500|1500|3000) ?ml"
    r"|(?:0[.,]375|0[.,]50?|1[.,]50?|3) ?(?:l|lt|ltr|lit(?:er|re|ri|ro)s?))\b"
)
# “Also available as a magnum”, “Tasted from magnum”
_OF_OTHER_BOTTLES = re.compile(
    r"\b(?:also|too|auch|aussi|egalement|anche|tambien|tambem|ook|aven|ocksa|ogsa"
    r"|tasted|verkostet|deguste|degustato|catado)\b"
)
_END_OF_SENTENCE = re.compile(r"[.!?;](?:\s|$)")


def names_other_size(description: str) -> bool:
    text = fold(description[:MAX_LENGTH])
    if _STANDARD_SIZE.search(text):
        return False
    for sentence in _END_OF_SENTENCE.split(text):
        if _OTHER_SIZE.search(sentence) and not _OF_OTHER_BOTTLES.search(sentence):
            return True
    return False
