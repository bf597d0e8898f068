"""Recognises that a shop has only corrected the spelling of a product's name. Pure."""

from rapidfuzz.distance import OSA

SHORTEST_WORD = 5  # in a shorter one, a letter often makes another wine: “VII” and “VIII”


def differ_by_typo(one: str, other: str) -> bool:
    """Returns whether two normalised names differ only by one slip in one word."""
    words, other_words = one.split(), other.split()
    if len(words) != len(other_words):
        return False
    changed = [(old, new) for old, new in zip(words, other_words, strict=True) if old != new]
    if len(changed) != 1:
        return False

    shorter, longer = sorted(changed[0], key=len)
    are_long_words = len(shorter) >= SHORTEST_WORD and shorter.isalpha() and longer.isalpha()
    return are_long_words and OSA.distance(shorter, longer) == 1
