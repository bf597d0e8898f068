"""Chooses the links of a page that may lead to products, and gives each page one address. Pure.

Filters and sorting are known by their form in any language: they add parameters to the address of a list. The lists of
words only save requests. What slips through meets the limits in walk.py.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from hashlib import blake2b
from urllib.parse import urlsplit

from pricing.fetching.addresses import to_ascii, without_tracking
from pricing.following.product_pages.addresses import is_script, split_address, without_combination
from pricing.following.product_pages.links import PageLink

_FILE = re.compile(
    r"\.(?:jpe?g|png|gif|webp|avif|svg|pdf|zip|docx?|xlsx?|csv|txt|xml|rss|atom|json|css|js|ics|mp[34])$"
)
_NUMBER = re.compile("[0-9]{1,4}")
# A whole part of the path, or of a parameter's value.
_NO_CATALOGUE = re.compile(
    r"(?:shopping|add-?to|my|mon|mein)?-?(?:cart|basket|account|wishlist|compte|konto)|checkout|customer|log-?(?:in|out)"
    r"|sign-?(?:in|up)|register|(?:product-)?compare|(?:catalog)?search|sendfriend|feed|cdn-cgi|wp-(?:admin|login)"
    r"|warenkorb|kasse|panier|commande|connexion|carrello|carrito|carrinho|winkelwagen|add|buy-now|filter|shopby"
)
# The other patterns are for the names of parameters.
_ACTION = re.compile(r"(?:add|remove|delete|buy|submit).*|.*(?:token|nonce|currency)|form_key|uenc|back|print", re.I)
_VIEW = re.compile(r"(?:.*_)?(?:sort(?:by|ing)?|order(?:by|way)?|dir|limit|mode|filter|per_page)(?:[_.\[].*)?", re.I)
_VISIT = re.compile(r"\w*sess(?:ion)?_?id|(?:osc|xtc|mod|force_)sid|zenid", re.IGNORECASE)
_PAGING = re.compile(r"p|pg|paged?|product-page|pagina|seite", re.IGNORECASE)
_MARKET = re.compile(r"(?:id_)?lang(?:uage)?|locale|country|market|___store", re.IGNORECASE)
_PRODUCT_OR_CATEGORY = re.compile(
    r"(?:id_?)?(?:produ[ck]ts?|article|artikel|item|[ck]at(?:egor\w+)?)(?:_?id)?|p?id", re.I
)


def choose_links(links: Sequence[PageLink], url: str) -> list[PageLink]:
    """Returns those that we follow from the page at `url`, each once.

    A link with `rel="nofollow"` counts only if it may lead to a product, or to the next page of a list.
    """
    # Without friendly URLs, PrestaShop has a second, broken link to each next page: ?id_category=4?page=2
    cleaned = _join(_clean(link, url) for link in links if "?" not in urlsplit(link.url).query)
    neighbours = _Neighbours([link.url for link in cleaned], url)
    chosen = []
    for link in cleaned:
        if link.url == url or _is_no_catalogue(link.url) or neighbours.is_other_market(link.url):
            continue
        is_discouraged = link.is_nofollow and not link.may_be_product
        if link.is_paging or neighbours.is_next_page(link):
            chosen.append(link._replace(is_paging=True))
        elif not (is_discouraged or neighbours.is_view(link)):
            chosen.append(link)
    return chosen


def digest_links(links: Sequence[PageLink], url: str) -> str:
    """Returns the same for two pages of one list if they show the same, as the pages after its end do."""
    targets = sorted(link.url for link in links if not link.is_paging)
    return blake2b(" ".join([re.sub("[0-9]+", "", url), *targets]).encode(), digest_size=8).hexdigest()


def _clean(link: PageLink, page_url: str) -> PageLink:
    """Removes the session, the chosen combination, and a page number of 1."""
    parts = urlsplit(to_ascii(without_combination(link.url)))
    path = parts.path.partition(";")[0]
    is_same_list = path == urlsplit(page_url).path and not link.may_be_product
    kept, is_paging = [], link.is_paging
    for parameter in filter(None, without_tracking(parts.query)):
        name, _, value = parameter.partition("=")
        is_page_number = is_same_list and _PAGING.fullmatch(name) and value.isdigit()
        if _VISIT.fullmatch(name) or (is_page_number and value == "1"):
            continue
        kept.append(parameter)
        if is_page_number and _parameters(link.url) == _parameters(page_url):
            is_paging = True
    url = parts._replace(path=path, query="&".join(kept), fragment="").geturl()
    return link._replace(url=url, is_paging=is_paging)


def _join(links: Iterable[PageLink]) -> list[PageLink]:
    by_url: dict[str, PageLink] = {}
    for link in links:
        first = by_url.get(link.url, link)
        by_url[link.url] = PageLink(
            link.url,
            may_be_product=first.may_be_product or link.may_be_product,
            is_paging=first.is_paging or link.is_paging,
            is_nofollow=first.is_nofollow and link.is_nofollow,
        )
    return list(by_url.values())


def _is_no_catalogue(url: str) -> bool:
    path, parameters = split_address(url)
    parts = "/".join([path, *parameters.values()]).lower().replace("_", "-").split("/")
    if _FILE.search(path) or any(_NO_CATALOGUE.fullmatch(part.partition(".")[0]) for part in parts):
        return True
    return any(map(_ACTION.fullmatch, parameters))


def _parameters(url: str) -> frozenset[tuple[str, str]]:
    """Returns them without the page number and the language."""
    parameters = split_address(url)[1].items()
    return frozenset(
        (name, value)
        for name, value in parameters
        if not (_MARKET.fullmatch(name) or (_PAGING.fullmatch(name) and value.isdigit()))
    )


class _Neighbours:
    """Judges a link by the page's own address and its other links."""

    def __init__(self, links: Sequence[str], url: str) -> None:
        self._own_path, self._own_parameters = split_address(url)
        self._uses = Counter(parameter for link in links for parameter in split_address(link)[1].items())
        self._queries: dict[str, set[frozenset[tuple[str, str]]]] = defaultdict(set)
        for link in (url, *links):
            self._queries[split_address(link)[0]].add(_parameters(link))

    def is_other_market(self, url: str) -> bool:
        """Returns whether a link switches to another language or market.

        A page has one link for each other language, and many in its own.
        """
        return any(
            _MARKET.fullmatch(name) and self._own_parameters.get(name) != value and self._uses[name, value] == 1
            for name, value in split_address(url)[1].items()
        )

    def is_next_page(self, link: PageLink) -> bool:
        """Returns whether a link adds 1 to a number in the page's address. A filter would offer the first value too."""
        path, parameters = split_address(link.url)
        changed = parameters.items() - self._own_parameters.items()
        if path != self._own_path or len(changed) != 1 or link.may_be_product:
            return False
        [(name, value)] = changed
        own = self._own_parameters.get(name, "1")
        is_next = _NUMBER.fullmatch(own) is not None and value == str(int(own) + 1)
        return is_next and (name in self._own_parameters or not self._uses[name, own])

    def is_view(self, link: PageLink) -> bool:
        """Returns whether a link filters or sorts a list that we read anyway."""
        path, parameters = split_address(link.url)[0], _parameters(link.url)
        plainer = self._find_plainer(path, parameters)
        if plainer is None:
            return False
        added = [name for name, _ in parameters - plainer]
        if any(map(_VIEW.fullmatch, added)):
            return True
        if link.may_be_product or any(map(_PRODUCT_OR_CATEGORY.fullmatch, added)):
            return False
        return bool(plainer) or not is_script(path)  # a script's first parameters say which page it is

    def _find_plainer(self, path: str, parameters: frozenset[tuple[str, str]]) -> frozenset[tuple[str, str]] | None:
        """Returns the parameters of a known address that has only some of these."""
        own = parameters.intersection(self._own_parameters.items())
        candidates = [*(parameters - {each} for each in sorted(parameters)), own, frozenset()]
        return next((each for each in candidates if each != parameters and each in self._queries[path]), None)
