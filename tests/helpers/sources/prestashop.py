"""A product with combinations that answers as PrestaShop 8 does."""

import re
from itertools import product as cross
from urllib.parse import parse_qsl, urlencode, urlsplit

from tests.helpers.sources.sitemap_shops import offer, page

BOTTLE, MAGNUM, HALF = "Bouteille 75 cl", "Magnum 1,5 L", "Demi-bouteille 37,5 cl"
GROUPS = {
    "Contenance": (BOTTLE, MAGNUM, HALF),
    "Millésime": ("2016", "2018", "2020"),
    "Conditionnement": ("Bouteille", "Caisse de 6"),
    "Couleur": ("Blanc", "Rouge", "Étiquette abîmée"),
}
LABELS = {text: label for label, texts in GROUPS.items() for text in texts}
IDS = {text: str(number) for number, text in enumerate(LABELS, 1)}
FIELDS = {text: f"group[{list(GROUPS).index(label) + 1}]" for text, label in LABELS.items()}
PATH = "/7-cuvee.html"


def query_for(*options):
    return urlencode({FIELDS[text]: IDS[text] for text in options})


class CombinedWine:
    """`prices` are by options joined with “|”. The first is the default. Without its form, only links name them."""

    def __init__(self, prices, *, name="Domaine Essai Cuvée 1 2019", sold_out=(), minimum=1, has_form=True, note=""):
        self.prices = {tuple(options.split("|")): price for options, price in prices.items()}
        self.name, self.sold_out, self.minimum, self.has_form, self.note = name, sold_out, minimum, has_form, note

    def show(self, site):
        """Answers at all its addresses, and returns the plain one."""
        groups = [GROUPS[LABELS[text]] for text in next(iter(self.prices))]
        for length in range(1, len(groups) + 1):
            for options in cross(*groups[:length]):
                path = f"{PATH}?{query_for(*options)}"
                site.shows(path, self.answer(path))
        return site.shows(PATH, self.answer(PATH), headers={"ETag": '"same"'})

    def answer(self, url):
        """Drops the last options until a combination has the rest."""
        asked = [value for _, value in parse_qsl(urlsplit(url).query)]
        while not (found := [each for each in self.prices if set(asked) <= set(map(IDS.get, each))]):
            asked.pop()
        return self._page(found[0])

    def link(self, options):
        words = (re.sub("[ -]", "_", text.lower().replace(",", "")) for text in options)
        fragment = "".join(f"/{IDS[text]}-option-{word}" for text, word in zip(options, words, strict=True))
        return f"/7-{''.join(map(IDS.get, options))}-cuvee.html#{fragment}"

    def _page(self, chosen):
        price, stock = self.prices[chosen], "OutOfStock" if chosen[0] in self.sold_out else "InStock"
        markup = {"@type": "Product", "name": self.name, "sku": "7", "gtin13": "3760123456784"}
        if price:
            markup["offers"] = offer(price, stock, url=self.link(chosen))
        fields = "".join(self._field(chosen, place) for place in range(len(chosen))) if self.has_form else ""
        form = f'<form>{fields}<input name="qty" min="{self.minimum}"></form>'
        return page(self.name, f'<link rel="canonical" href="{PATH}"><p>€{price}</p>{self.note}{form}', markup)

    def _field(self, chosen, place):
        own = chosen[place]
        texts = dict.fromkeys(each[place] for each in self.prices if each[:place] == chosen[:place])
        if LABELS[own] == "Contenance":
            options = "".join(f'<option value="{IDS[text]}" {"selected" * (text == own)}>{text}' for text in texts)
            field = f'<select name="{FIELDS[own]}">{options}</select>'
        else:
            radio = '<li><label><input type="radio" name="{}" value="{}" {}><span>{}</span></label></li>'
            field = "".join(radio.format(FIELDS[own], IDS[text], "checked" * (text == own), text) for text in texts)
        return f'<div><span class="control-label">{LABELS[own]}: {own}</span><ul>{field}</ul></div>'
