"""Knows the words with which shops say that a bottle is damaged. Pure."""

import re

DAMAGED = re.compile(
    r"(?<!un)damaged|(torn|stained|soiled|scuffed|nicked) (label|capsule)"
    r"|(label|capsule) (torn|stained|soiled|scuffed|nicked|damage)|bin[ -]soiled|low (fill|level(?!s? of))"
    r"|b-ware|(?<!un)besch[aä]digt|ab[iî]m(?:é|e(?!s\b))|endommag|danneggiat|rovinat|da[ñn]ad[ao]",
    re.IGNORECASE,
)
_IN_VINEYARD = re.compile(
    r"\b(?:frosts?|hail\w*|crops?|vines|buds|berries|grapes|hagel|trauben|reben|gel[eé]e?s?|gr[eê]le|vignes|raisins"
    r"|gelat[ae]|grandine|uve|heladas?|granizo|uvas)\b",
    re.IGNORECASE,
)
_ON_BOTTLE = re.compile(r"label|capsul|bottle|cork|fill|level|etikett|[eé]tiquet|etichett|flasche|bouteille", re.I)


def describes_damage(description: str) -> bool:
    """Returns whether a longer text says so. “Frost damaged the crop” is about the vineyard."""
    if not DAMAGED.search(description):
        return False
    damaged = filter(DAMAGED.search, re.split(r"[.;!\[\]()]", description))
    return any(_ON_BOTTLE.search(sentence) or not _IN_VINEYARD.search(sentence) for sentence in damaged)
