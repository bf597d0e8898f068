"""Splits a page into the lines of text that visitors see, and notes how each piece of text looks."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Flag, auto
from functools import lru_cache
from typing import NamedTuple

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages.document import attribute
from pricing.money.amount_text import NUMBER, amount_of, currencies_around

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
_HIDDEN = re.compile(r"display:\s*none|(?<!\S)(?:hidden|hide|d-none|is-hidden)(?!\S)")
OTHER_PRODUCTS = re.compile(r"related|up-?sell|cross-?sell|recommend|recently|mini-?cart|cart-drawer|product-card")
_RAISED = re.compile(r"(?<![a-z])(?:cents?|decimals?|fraction)(?![a-z])")
_BUY_BUTTON = re.compile(rf"{ADD_TO_CART.pattern}|tocart|btn-buy|buy-?button|product-form__submit|^add\b")
_WHOLE_AT_END = re.compile(r"(?<![0-9.,])[0-9]+(?:[.,][0-9]{3})*[.,]?$")
_CENTS = re.compile(r"[.,]?[0-9]{2}(?![0-9.,]| ?%)")
_SIGN_AS_MARK = re.compile(r"(?<![0-9.,])([0-9]+)\n?€\n?([0-9]{2})(?![0-9.,]| ?(?:%|cl))")  # 44€90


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


@dataclass(slots=True)
class Line:
    pieces: list[Piece] = field(default_factory=list)

    @property
    def text(self) -> str:
        return " ".join(piece.text for piece in self.pieces)

    def looks(self, looks: Looks) -> bool:
        """Returns whether each piece has one of these looks."""
        return all(piece.looks & looks for piece in self.pieces)

    def add(self, text: str, looks: Looks) -> None:
        """Joins cents to their amount: shops write them smaller, in an element of their own."""
        before = self.pieces[-1].text if self.pieces else ""
        has_mark = before.endswith((".", ",")) or text.startswith((".", ","))
        if (has_mark or looks & Looks.RAISED) and _CENTS.match(text) and _WHOLE_AT_END.search(before[-20:]):
            self.pieces[-1] = self.pieces[-1]._replace(text=before + text if has_mark else f"{before}.{text}")
        else:
            self.pieces.append(Piece(_SIGN_AS_MARK.sub(r"\1,\2 €", text), looks))


def read_lines(page: LexborHTMLParser) -> Iterator[Line]:
    line = Line()
    waiting: list[tuple[LexborNode | None, Looks]] = [(None, Looks.PLAIN), (page.body, Looks.PLAIN)]  # None ends a line
    while waiting:
        node, looks = waiting.pop()
        if node is not None and node.is_text_node:
            if text := " ".join((node.text_content or "").split()):
                line.add(text, looks)
            continue
        if line.pieces and (node is None or node.tag not in _INLINE):
            yield line
            line = Line()
        if node is not None and node.is_element_node and node.tag not in _UNSEEN:
            if node.tag not in _INLINE:
                waiting.append((None, Looks.PLAIN))
            looks |= _looks_of(node)
            if node.tag == "input" and looks & Looks.BUTTON and attribute(node, "value"):
                line.add(attribute(node, "value"), looks)
            waiting += [(child, looks) for child in reversed(list(node.iter(include_text=True)))]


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
    """A wrapper may be named after the former price. Then a child is struck itself, and another has a lower price."""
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
    # Magento disables its button until its scripts have loaded.
    if is_disabled and attribute(control, "id") != "product-addtocart-button":
        looks |= Looks.DISABLED
    return looks
