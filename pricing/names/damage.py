"""Knows the words with which shops say that a bottle is damaged. Pure."""

import re

DAMAGED = re.compile(
    r"(?<!un)damaged|(torn|stained|soiled|scuffed|nicked) (label|capsule)"
    r"|(label|capsule) (torn|stained|soiled|scuffed|nicked|damage)|bin.soiled|low (fill|level(?!s? of))"
    r"|b-ware|(?<!un)besch[aä]digt|ab[iî]m[eé]|endommag|danneggiat|rovinat|da[ñn]ad[ao]",
    re.IGNORECASE,
)
