"""Reads the options in the form of a PrestaShop page, whose markup has only the chosen combination.

Each list of options has those that exist together with the choices in the lists above it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice

from selectolax.lexbor import LexborNode

from pricing.following.product_pages.addresses import OPTION_FIELD, Parameters, options_in, with_options
from pricing.following.product_pages.document import attribute, clean_text
from pricing.following.product_pages.markup.offers import MAX_VARIANTS
from pricing.following.product_pages.product import ATTRIBUTES, Variant
from pricing.following.product_pages.variants.attributes import Attribute, read_attributes
from pricing.following.product_pages.variants.names import name_variation
from pricing.following.product_pages.variants.sizes import UNCLEAR, states_volume
from pricing.following.product_pages.visible.own_part import OwnPart
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording.captions import read_caption
from pricing.names.listed import read_listing

MAX_GROUPS = 10
LABEL_LEVELS = 5  # between a field and the element that also has the name of its group
_FIELDS = 'select[name^="group["], input[type="radio"][name^="group["]'
_LABEL = ".control-label, .form-label, legend"


@dataclass(slots=True)
class _OptionGroup:
    label: str
    texts: dict[str, str] = field(default_factory=dict)  # by the IDs of the options
    chosen: str = ""


class CombinationForm:
    def __init__(self, groups: dict[str, _OptionGroup], url: str, facts: Sequence[Attribute]) -> None:
        self._groups, self._url, self._facts = groups, url, facts
        self._chosen = {name: group.chosen for name, group in groups.items()}

    def without_options(self, area: ProductArea) -> ProductArea:
        """Removes the lines that are options, since “Case of 6” below a price would seem to be about that price."""
        texts = {text for group in self._groups.values() for text in group.texts.values()}
        lines = {
            number: line
            for number, line in area.lines.items()
            if clean_text(line.text.rpartition(":")[2]) not in texts  # a group's label repeats its chosen option
        }
        return replace(area, lines=lines, amounts=[amount for amount in area.amounts if amount.line_number in lines])

    def name_chosen(self, variant: Variant) -> Variant:
        """Gives the markup's offer the chosen options. It loses its price if its link names other ones."""
        if options_in(variant.url) - set(self._chosen.values()):
            variant = Variant(variant.name, None, variant.currency, in_stock=True)
        name = self._name(variant, self._chosen)
        is_named_case = read_listing(name).terms.bottles == variant.quantity
        url = with_options(variant.url or self._url, self._chosen)
        return replace(variant, name=name, url=url, quantity=1 if is_named_case else variant.quantity)

    def list_others(self, name: str) -> tuple[Variant, ...]:
        """Returns a variant without a price for each other option. Its link leaves the lists below that one open."""
        others = []
        for choices in islice(self._other_choices(), MAX_VARIANTS):
            variant = Variant(name, None, "", in_stock=True, url=with_options(self._url, choices))
            if len(choices) == len(self._groups):
                others.append(replace(variant, name=self._name(variant, choices)))
            else:
                texts = ", ".join(option.values[0] for option in self._options(choices))
                others.append(replace(variant, name=f"{name}{ATTRIBUTES}{UNCLEAR}{texts}"))
        return tuple(others)

    def _other_choices(self) -> Iterator[Parameters]:
        above: Parameters = {}
        for name, group in self._groups.items():
            yield from (above | {name: option} for option in group.texts if option != group.chosen)
            above[name] = group.chosen

    def _options(self, choices: Parameters) -> list[Attribute]:
        groups = ((self._groups[name], option) for name, option in choices.items())
        return [Attribute(group.label, (group.texts[option],)) for group, option in groups]

    def _name(self, variant: Variant, choices: Parameters) -> str:
        caption, facts = read_caption(variant), list(self._facts)
        if not caption.is_case and states_volume(caption.terms):
            facts.append(Attribute("Size", (caption.size,)))
        options = self._options(choices)
        described = read_attributes(variant.name, options=options, facts=facts, price_words=variant.shown_as)
        return name_variation(variant.name, described)


def find_form(own_part: OwnPart, url: str, facts: Sequence[Attribute]) -> CombinationForm | None:
    """Returns None unless the product's form says which option of each group is chosen."""
    forms = [*own_part.select("form"), *own_part.page.css("form#add-to-cart-or-refresh")[:1]]
    fields = next(filter(None, (form.css(_FIELDS) for form in forms)), [])
    groups: dict[str, _OptionGroup] = {}
    for element in fields:
        name = attribute(element, "name")
        if OPTION_FIELD.fullmatch(name):
            if name not in groups:
                groups[name] = _OptionGroup(_find_label(element))
            _add_options(groups[name], element, own_part)
    is_complete = 0 < len(groups) <= MAX_GROUPS and all(group.chosen for group in groups.values())
    return CombinationForm(groups, url, facts) if is_complete else None


def _add_options(group: _OptionGroup, element: LexborNode, own_part: OwnPart) -> None:
    for option in element.css("option") if element.tag == "select" else [element]:
        option_id = attribute(option, "value")
        if option_id.isascii() and option_id.isdigit():
            group.texts[option_id] = clean_text(attribute(option, "title") or _find_text(option, own_part))
            if "selected" in option.attrs or "checked" in option.attrs:
                group.chosen = option_id


def _find_text(option: LexborNode, own_part: OwnPart) -> str:
    """Returns the text of an option. The text of a radio button is in a label for it, or around it."""
    if option.tag == "option" or option.parent is None:
        return option.text()
    own_id = attribute(option, "id")
    labels = (label for label in own_part.page.css("label[for]") if own_id and attribute(label, "for") == own_id)
    return next(labels, option.parent).text(separator=" ")


def _find_label(element: LexborNode) -> str:
    """Returns “Size” of “Size: Magnum”, or "" if the next label may be another group's."""
    if element.tag == "select" and (label := attribute(element, "aria-label")):
        return clean_text(label)
    around = element.parent
    for _ in range(LABEL_LEVELS):
        if around is None or around.tag == "form" or len({attribute(each, "name") for each in around.css(_FIELDS)}) > 1:
            break
        if found := around.css_first(_LABEL):
            return clean_text(found.text().partition(":")[0])
        around = around.parent
    return ""
