"""Splits a page into the lines of text that visitors see, and notes how each piece of text looks."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Flag, auto
from functools import lru_cache
from typing import NamedTuple

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages.document import attribute
from pricing.money.amount_text import NUMBER, SIGN_IN_TEXT, amount_of, currencies_around

MAX_PIECES_OF_AMOUNT = 4  # with a label and its sign
ADD_TO_CART = re.compile(r"add[-_ ]?to[-_ ]?(?:cart|basket|bag)|button-cart", re.IGNORECASE)
_UNSEEN = frozenset({"script", "style", "template", "noscript", "svg"})
_INLINE = frozenset(
    {"a", "b", "bdi", "del", "em", "font", "i", "ins", "s", "small", "span", "strike", "strong", "sup", "td", "th"}
    | {"abbr", "data", "mark", "meta", "sub", "u"}
)
_FORMER = "old|was|compare|rrp|uvp|msrp|strike|crossed|non-sale"
_STRUCK = re.compile(rf"(?<![a-z])(?:{_FORMER})[-_]*(?:at[-_]*)?price|price[-_]*(?:old|was|compare)|line-through")
_LIST_PRICE = re.compile(r"(?<![a-z])(?:list|original)[-_]*price|price[-_]*original")
_FOR_MEMBERS = re.compile(r"(?:members?|club|loyalty)[-_]*price|price[-_]*(?:member|club|loyalty)")
# A class such as `with-list-price` or `non-member-price` names another price than its element's.
_ABOUT_OTHER_PRICE = re.compile(r"(?<![a-z])(?:with|without|has|no|non(?!-sale))[-_][\w-]*")
_HIDDEN = re.compile(r"display:\s*none|(?<!\S)(?:hidden|hide|d-none|is-hidden|modal)(?!\S)")
OTHER_PRODUCTS = re.compile(r"related|up-?sell|cross-?sell|recommend|recently|mini-?cart|cart-drawer|product-card")
_RAISED = re.compile(r"(?<![a-z])(?:cents?|decimals?|fraction)(?![a-z])")
_BUY_BUTTON = re.compile(rf"{ADD_TO_CART.pattern}|tocart|btn-buy|buy-?button|product-form__submit|^add\b")
_WHOLE_AT_END = re.compile(r"(?<![0-9.,])[0-9]+(?:[.,][0-9]{3})*[.,]?$")
_WHOLE = re.compile(r"[0-9]{1,3}(?:[., ][0-9]{3})*")
_CENTS = re.compile(r"[.,]?[0-9]{2}(?![0-9.,]| ?%)")
_SIGN_AS_MARK = re.compile(r"(?<![0-9.,])([0-9]+)\n?€\n?([0-9]{2})(?![0-9.,]| ?(?:%|cl))")  # 44€90
_COLON_AS_MARK = re.compile(r"(?<![0-9.,:])([0-9]+):(-|[0-9]{2})(?= ?(?:kr|SEK)\b)")  # 129:90 kr
_SIGN = re.compile(rf"(?:{SIGN_IN_TEXT})\.?", re.IGNORECASE)


class Looks(Flag):
    PLAIN = 0
    STRUCK = auto()
    LIST_PRICE = auto()  # themes strike it out only beside a lower price
    FOR_MEMBERS = auto()
    RAISED = auto()  # as cents are
    HIDDEN = auto()
    MARGIN = auto()  # in the navigation, a sidebar or the footer
    OTHER_PRODUCTS = auto()
    TITLE = auto()
    HEADING = auto()
    LINK = auto()
    CHOICE = auto()  # one of the options that a visitor chooses from
    BUTTON = auto()
    BUYS = auto()  # its attributes say that it adds to the cart
    DISABLED = auto()
    FORMER = STRUCK | LIST_PRICE


_LOOKS_OF_TAGS = {
    **dict.fromkeys(("del", "s", "strike"), Looks.STRUCK),
    **dict.fromkeys(("aside", "nav", "footer"), Looks.MARGIN),
    **dict.fromkeys(("h2", "h3"), Looks.HEADING),
    **dict.fromkeys(("option", "label"), Looks.CHOICE),
    "dialog": Looks.HIDDEN,
    "h1": Looks.TITLE,
    "sup": Looks.RAISED,
    "button": Looks.BUTTON,
}
_LOOKS_OF_PRICES = ((_STRUCK, Looks.STRUCK), (_LIST_PRICE, Looks.LIST_PRICE), (_FOR_MEMBERS, Looks.FOR_MEMBERS))
_LOOKS_OF_CLASSES = (
    (_HIDDEN, Looks.HIDDEN),
    (OTHER_PRODUCTS, Looks.OTHER_PRODUCTS),
    (_RAISED, Looks.RAISED),
)


class Piece(NamedTuple):
    text: str
    looks: Looks
    touches: bool = False  # no white space is between it and the piece before


@dataclass(slots=True)
class Line:
    pieces: list[Piece] = field(default_factory=list)

    @property
    def text(self) -> str:
        return " ".join(piece.text for piece in self.pieces)

    def looks(self, looks: Looks) -> bool:
        """Returns whether each piece has one of these looks."""
        return all(piece.looks & looks for piece in self.pieces)

    def add(self, piece: Piece) -> None:
        """Joins cents to their amount: shops write them smaller, in an element of their own."""
        before = self.pieces[-1].text if self.pieces else ""
        if self._ends_with_sign_as_mark(piece):
            if before == "€":
                self.pieces.pop()
            self._rewrite_last(f"{self.pieces[-1].text.rstrip(' €')},{piece.text} €")
        elif _WHOLE_AT_END.search(before[-20:]) and (mark := self._find_missing_mark(piece)) is not None:
            self._rewrite_last(before + mark + piece.text)
        else:
            text = _COLON_AS_MARK.sub(r"\1,\2", _SIGN_AS_MARK.sub(r"\1,\2 €", piece.text))
            self.pieces.append(piece._replace(text=text))

    def is_continued_by(self, piece: Piece) -> bool:
        """Returns whether the next block has the rest of an amount. Style sheets put such blocks side by side."""
        last = self.pieces[-1]
        if (last.looks ^ piece.looks) & (Looks.FORMER | Looks.HIDDEN) or len(self.pieces) > MAX_PIECES_OF_AMOUNT:
            return False
        if _SIGN.fullmatch(self.text):
            return NUMBER.fullmatch(piece.text.rstrip(".,")) is not None
        if _SIGN.fullmatch(piece.text):
            number = NUMBER.fullmatch(self.text)
            return bool(number and number["cents"]) and piece.text not in "$£"  # these come before their amounts
        rest = _SIGN.sub("", piece.text).strip()
        if not (_WHOLE_AT_END.search(last.text[-20:]) and (rest in (".", ",") or _CENTS.fullmatch(rest))):
            return False
        has_mark = rest.startswith((".", ",")) or (last.text.endswith((".", ",")) and self._is_whole_amount())
        return has_mark or bool(piece.looks & Looks.RAISED)

    def _is_whole_amount(self) -> bool:
        return _WHOLE.fullmatch(_SIGN.sub("", self.text).strip(" .,")) is not None

    def _find_missing_mark(self, piece: Piece) -> str | None:
        """Returns what belongs between the whole number at the line's end and the piece. None if they are two."""
        before = self.pieces[-1].text
        if piece.text in (".", ","):
            return ""
        if not _CENTS.match(piece.text):
            return None
        if before.endswith((".", ",")) or piece.text.startswith((".", ",")):
            return ""
        is_unspaced = piece.touches and len(piece.text) == 2 and _WHOLE.fullmatch(_SIGN.sub("", before).strip())
        return "." if is_unspaced or piece.looks & Looks.RAISED else None

    def _ends_with_sign_as_mark(self, cents: Piece) -> bool:
        """Returns True for “24”, “€” and “90”, but not for “6”, a space, “€” and “90”."""
        if not (self.pieces and len(cents.text) == 2 and cents.text.isdecimal()):
            return False
        last, is_raised = self.pieces[-1], bool(cents.looks & Looks.RAISED)
        if last.text == "€" and len(self.pieces) > 1 and (last.touches or is_raised):
            whole = self.pieces[-2].text
        else:
            whole = last.text[:-1].rstrip() if last.text.endswith("€") else ""
        return (cents.touches or is_raised) and _WHOLE.fullmatch(whole) is not None

    def _rewrite_last(self, text: str) -> None:
        self.pieces[-1] = self.pieces[-1]._replace(text=text)


def read_lines(page: LexborHTMLParser) -> Iterator[Line]:
    line, has_ended = Line(), False
    for piece in _read_pieces(page):
        if piece is None:
            has_ended = bool(line.pieces)
            continue
        if has_ended and not line.is_continued_by(piece):
            yield line
            line = Line()
        line.add(piece)
        has_ended = False
    if line.pieces:
        yield line


def _read_pieces(page: LexborHTMLParser) -> Iterator[Piece | None]:
    """Yields the page's texts in their order, and None where a block begins or ends."""
    touches = False
    waiting: list[tuple[LexborNode | None, Looks]] = [(page.body, Looks.PLAIN)]
    while waiting:
        node, looks = waiting.pop()
        if node is None:
            touches = False
            yield None
        elif node.is_text_node:
            written = node.text_content or ""
            if text := " ".join(written.split()):
                yield Piece(text, looks, touches and not written[0].isspace())
            touches = bool(text) and not written[-1].isspace()
        elif node.is_element_node:
            if node.tag not in _INLINE:
                waiting.append((None, Looks.PLAIN))
                yield None
            touches = touches and node.tag in _INLINE and node.tag not in ("td", "th")
            if node.tag in _UNSEEN or _repeats_for_screen_readers(node):
                continue
            looks |= _looks_of(node)
            if node.tag == "input" and looks & Looks.BUTTON and attribute(node, "value"):
                yield Piece(attribute(node, "value"), looks)
            waiting += [(child, looks) for child in reversed(list(node.iter(include_text=True)))]


def _repeats_for_screen_readers(element: LexborNode) -> bool:
    """Returns whether it is a sentence with which WordPress repeats the amounts beside it for screen readers.

    Other texts for them stay, since they may be all that we can read of an icon or a button.
    """
    if "screen-reader-text" not in attribute(element, "class").split() or element.parent is None:
        return False
    own = _count_numbers(element)
    beside = _count_numbers(element.parent) - own
    return bool(own) and own.keys() <= beside.keys()


def _count_numbers(element: LexborNode) -> Counter[str]:
    return Counter(number[0] for number in NUMBER.finditer(element.text(separator="\n")))


def _looks_of(element: LexborNode) -> Looks:
    looks = _styled_looks(element)
    if looks & Looks.FORMER and _holds_both_prices(element):
        looks &= ~Looks.FORMER
    if "hidden" in element.attrs:
        looks |= Looks.HIDDEN
    if element.tag == "fieldset" and "disabled" in element.attrs:
        looks |= Looks.DISABLED
    if element.tag in ("a", "button", "input"):
        looks |= _looks_of_control(element)
    return looks


def _styled_looks(element: LexborNode) -> Looks:
    return _looks_of_style(element.tag or "", f"{attribute(element, 'class')} {attribute(element, 'style')}")


def _holds_both_prices(element: LexborNode) -> bool:
    """Returns whether an element contains both the former price and the current one.

    A wrapper may be named after the former price. Then a child is struck itself, and another has a lower price.
    """
    struck, plain = [], []
    for child in element.iter(include_text=True):
        numbers = NUMBER.finditer(child.text() or "")
        amounts = [amount_of(number) for number in numbers if currencies_around(number)]
        if child.is_element_node and _styled_looks(child) & Looks.FORMER:
            struck += amounts
        else:
            plain += amounts
    return bool(struck and plain) and min(plain) < max(struck)


@lru_cache(maxsize=2_000)  # a page repeats its classes
def _looks_of_style(tag: str, style: str) -> Looks:
    looks = _LOOKS_OF_TAGS.get(tag, Looks.PLAIN)
    for pattern, more in _LOOKS_OF_CLASSES:
        if pattern.search(style.lower()):
            looks |= more
    for pattern, more in _LOOKS_OF_PRICES:
        if pattern.search(_ABOUT_OTHER_PRICE.sub("", style.lower())):
            looks |= more
    return looks


def _looks_of_control(control: LexborNode) -> Looks:
    if control.tag == "input" and attribute(control, "type").lower() not in ("submit", "button"):
        return Looks.PLAIN
    classes = attribute(control, "class").lower()
    buys = _BUY_BUTTON.search(f"{attribute(control, 'name')} {attribute(control, 'id')} {classes}".lower())
    if control.tag == "a" and not buys:
        return Looks.PLAIN if attribute(control, "href")[:1] in ("", "#") else Looks.LINK
    looks = Looks.BUTTON | Looks.BUYS if buys else Looks.BUTTON
    is_disabled = (
        "disabled" in control.attrs or attribute(control, "aria-disabled") == "true" or "disabled" in classes.split()
    )
    return looks | Looks.DISABLED if is_disabled else looks
