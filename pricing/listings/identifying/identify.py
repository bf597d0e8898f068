"""Finds the wine of each product of one merchant, adds the wines that are missing, and lets wines remember listings.

The rules are in matching.py. `Identifier.identify` only reads, so previews use it too.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from decimal import Decimal
from typing import NamedTuple

from jobs.lib.database.schemas import take_lock
from pricing import labels
from pricing.constants import PRICE_CURRENCY
from pricing.currencies import exchange_rates
from pricing.listings import state
from pricing.listings.identifying import wine_store
from pricing.listings.identifying.known_producers import is_by_known_producer
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.original_cases import ClearPrices, is_case_by_title
from pricing.listings.identifying.same_rows import Alias, AliasSource, ListedRow, RowName
from pricing.listings.identifying.shop_listings import FindInFile, ShopListings, assume_all_listed
from pricing.listings.identifying.wines import follow_merges
from pricing.models import Listing, Merchant, Wine
from pricing.names import matching, rewording
from pricing.names.bottle_sizes import KNOWN_ML, Packing, counts_only_original_case
from pricing.names.details import NON_VINTAGE
from pricing.names.families import Family, NewFamilies, find_family
from pricing.names.listed import ListedPrice, ListingDetails, MatchedBy
from pricing.names.matching import Description, KnownWine, SoughtWine
from pricing.names.new_wines import WineProfile
from pricing.names.products import is_mixed_case, is_wine, names_one_wine
from pricing.names.vocabulary import COLOURS

MAX_ALIASES = 10  # of one listing: some shops change their titles every day
FindEarlier = Callable[[SoughtWine, Collection[KnownWine]], KnownWine | None]


class Item(NamedTuple):
    """A product of the merchant. `before` is what it was when it was matched to the wine `wine_id`, if it was.

    A row of a price list has a `row_name`, by which it finds the wine that it had in earlier lists.
    """

    source_id: str
    listed: ListingDetails
    price: Decimal | None = None
    currency: str = ""
    before: Item | None = None
    wine_id: str = ""
    matched_by: str = ""
    row_name: RowName | None = None
    is_case_stated: bool = False  # a field or a person has said that the price is for the whole case, if it is one
    is_said_to_be_wine: bool = False  # by a person, so its words need not show that it is a wine, and only one

    @property
    def may_be_bottle_from_case(self) -> bool:
        """Returns whether only other prices can tell what its price under “OWC 6” is for."""
        if self.is_case_stated or self.listed.wine_id:
            return False
        return is_case_by_title(self.listed.title, self.listed.terms.bottles)


@dataclass(frozen=True, slots=True)
class Identified:
    """The wine of a product. Without one, the product is either `unlisted` or `unmatched`, for that reason."""

    wine: KnownWine | None = None
    by: str = ""
    unlisted: str = ""
    unmatched: str = ""


@dataclass(slots=True, eq=False)
class _ItemSearch:
    """An item, as the matcher compares it with wines and with the rows of earlier lists."""

    item: Item
    product: SoughtWine
    row: ListedRow | None


class Identifier:
    """Identifies products in turn: a new wine is known to the following ones.

    To store the results, call `lock` before `identify`, and pass `changes` to the functions of wine_store.py.
    """

    def __init__(
        self,
        merchant: Merchant,
        *,
        now: datetime,
        in_file: FindInFile | None = None,
        is_whole_list: bool = False,
        known: KnownWines | None = None,
    ) -> None:
        self.merchant, self.now, self._is_whole_list = merchant, now, is_whole_list
        self.known = known or KnownWines()
        self.changes = wine_store.WineChanges()
        self._new_families = NewFamilies(self.known.near)
        self._shop = ShopListings(merchant, self.known, in_file)
        self._clear_prices = ClearPrices(misread_merchant=self.known.misread_merchant)
        self._merged: dict[str, str] = {}  # the wines that replace merged ones whose IDs the merchant sent
        self._shared_barcodes: set[str] = set()

    def identify(self, items: Sequence[Item]) -> list[Identified]:
        """Returns the wine of each item, or why it has none. Each pass takes the items that are left."""
        searches = []
        for item, product in zip(items, self._make_products(items), strict=True):
            searches.append(_ItemSearch(item, product, self._make_row(item, product)))
        self._load_candidates(searches)
        found: dict[_ItemSearch, Identified] = {}

        # Listings that keep their wine come first, so that a new product of the shop cannot take it.
        for search in searches:
            if kept := self._keep(search.item, search.product, search.row):
                found[search] = kept

        # Then the products that the shop has sold under another ID.
        for find_earlier in (self._shop.find_by_title, self._find_by_replaced_row):
            for search in searches:
                if search in found:
                    continue
                if inherited := self._inherit(find_earlier, search.item, search.product, search.row):
                    found[search] = inherited

        # Of the rest, single bottles come first: their prices tell whether those of cases and boxes are plausible.
        rest = [search for search in searches if search not in found]
        for search in sorted(rest, key=lambda each: each.item.listed.terms.key):  # empty for a plain bottle
            found[search] = self._find(search.item, search.product)

        self._new_families.join_others()
        return [found[search] for search in searches]

    def find_doubtful_cases(self, items: Sequence[Item]) -> list[Item]:
        """Returns those of some matched items whose wine's other prices do not show that theirs is for the case."""
        wine_ids = {item.wine_id for item in items}
        self.known.load(wine_ids)
        self._clear_prices.load(wine_ids)
        products = zip(items, self._make_products(items), strict=True)
        return [item for item, each in products if self._doubt_case(item, each, self.known.by_id.get(item.wine_id))]

    def _doubt_case(self, item: Item, product: SoughtWine, wine: KnownWine | None) -> str | None:
        if not item.may_be_bottle_from_case:
            return None
        return self._clear_prices.find_doubt(product, item.listed.terms, wine)

    def _load_candidates(self, searches: Sequence[_ItemSearch]) -> None:
        """Loads the wines that the items may be, and what else the shop lists as these."""
        items = [search.item for search in searches]
        sought = [search.product.description for search in searches if _is_sought(search.item)]
        sought += [search.row.short for search in searches if search.row]

        sent_ids = {item.listed.wine_id for item in items if item.listed.wine_id}
        self._merged = follow_merges(sent_ids) if sent_ids else {}
        earlier_ids = [item.wine_id for item in items]
        self.known.load_near(sought, wine_ids={*sent_ids, *self._merged.values(), *earlier_ids})

        if any(item.may_be_bottle_from_case for item in items):
            self._clear_prices.load(self.known.by_id)
        self._shop.load({item.source_id for item in items})
        barcodes = {_kept_barcode(item) for item in items} - {""}
        self._shared_barcodes = self._shop.find_shared_barcodes(barcodes)

    def find_family(self, product: SoughtWine) -> Family | None:
        return find_family(product, self.known.near(product.description))

    def find_besides(self, item: Item, wine_id: str | None) -> KnownWine | None:
        """Returns the listed wine that a product would get if there were no wine with this ID."""
        [product] = self._make_products([item])
        self.known.load_near([product.description])
        self._shop.load({item.source_id})
        others = (wine for wine in self.known.near(product.description) if wine.id != wine_id and not wine.is_retired)
        return matching.find_wine(product, others).wine

    def add_wine(
        self, product: SoughtWine, finding: matching.FoundWine, family: Family | None, facts: WineProfile | None = None
    ) -> KnownWine:
        """Plans a new wine, in the family and with the name of its other vintages if we know them."""
        described = product.description
        facts = facts or name_new_wine(described, family)
        year = described.vintage.year if described.vintage else None
        wine_id = wine_store.make_id(described, self.merchant.pk or "")
        wine = KnownWine(wine_id, facts, year, described.vintage is None, described.size_ml)
        self._new_families.place(wine, product, family)
        wine.descriptions.append(matching.describe_facts(facts, wine))
        self.known.index(wine, described.keys.stored)
        self.changes.new_wines[wine] = described
        self.changes.near_names += wine_store.list_near_names(wine, finding)
        return wine

    def note(self, wine: KnownWine, product: SoughtWine) -> None:
        """Lets a wine remember a product that is this wine."""
        described, source = product.description, AliasSource(self.merchant.pk or "", product.source_id)
        if wine.vintage_unknown and described.vintage == NON_VINTAGE:
            self.changes.non_vintage.add(wine)
        if not counts_only_original_case(described.title):
            self._clear_prices.note(wine, product)
        own = wine.descriptions[0]
        if (described.vintage, described.size_ml) != (own.vintage, own.size_ml):
            described = replace(described, vintage=own.vintage, size_ml=own.size_ml)
        wine.shop_names[product.source_id] = described.name
        for currency, price in product.prices.items():
            wine.prices.setdefault(currency, []).append(price)
        aliases = self.known.list_aliases(wine, source)
        if len(aliases) < MAX_ALIASES and all(_alias(each) != _alias(described) for each in aliases):
            self.known.aliases[wine].append(Alias(source, described))
            wine.add_alias(described)
            self.known.index(wine, described.keys.stored)
            self.changes.aliases.append((wine, source, described))

    def make_product(self, item: Item) -> SoughtWine:
        default_size_ml = self.merchant.default_size_ml
        return SoughtWine(
            matching.describe_listing(item.listed, shop=self.merchant.name, default_size_ml=default_size_ml),
            item.source_id,
            has_size=bool(item.listed.packing or default_size_ml),
            prices={item.currency: float(item.price) / item.listed.terms.bottles} if item.price else {},
            is_untaxed=bool(item.listed.terms.basis),
        )

    def _make_products(self, items: Sequence[Item]) -> list[SoughtWine]:
        """Adds the prices in dollars, however old the rate is: they only tell cheap wines from costly ones."""
        products = [self.make_product(item) for item in items]
        day = self.now.astimezone(UTC).date()
        if wanted := {(item.currency, day) for item in items if item.price and item.currency != PRICE_CURRENCY}:
            rates = exchange_rates.find_rates(wanted)
            for item, product in zip(items, products, strict=True):
                if item.price and (rate := rates.get((item.currency, day))) and (usd := rate.to_usd(item.price)):
                    product.prices[PRICE_CURRENCY] = float(usd) / item.listed.terms.bottles
        return products

    def _make_row(self, item: Item, product: SoughtWine) -> ListedRow | None:
        return ListedRow(item.row_name, product, self.merchant.pk) if item.row_name and _is_sought(item) else None

    def _keep(self, item: Item, product: SoughtWine, row: ListedRow | None) -> Identified | None:
        """Returns the wine that a changed listing, or its row under another ID, had before, if it still is that."""
        wine = (row and self._find_wine_of_row(item, product, row)) or self._find_wine_of_listing(item, product)
        if wine is None:
            return None
        matched_by = item.matched_by if wine.id == item.wine_id else MatchedBy.NAME.value
        if item.price and matched_by != MatchedBy.PERSON and self._doubt_case(item, product, wine):
            return None
        if row and matched_by != MatchedBy.PERSON:
            aliases = self.known.aliases[wine]
            if row.is_misplaced(wine, aliases):
                return None
            self.changes.misplaced += [(wine, alias) for alias in row.find_misplaced_others(aliases)]
        self._correct_colour(wine, product.description)
        self.note(wine, product)
        return Identified(wine, matched_by)

    def _inherit(self, find: FindEarlier, item: Item, product: SoughtWine, row: ListedRow | None) -> Identified | None:
        """Returns the wine that the shop has sold this product as under another ID."""
        if not _is_sought(item) or (item.listed.terms.is_case and is_mixed_case(item.listed)):
            return None
        described = product.description
        wines = self._list_possible(item, product, self.known.near(described))
        wine = find(product, [each for each in wines if each.id != item.wine_id])
        if wine is None or (row and row.is_misplaced(wine, self.known.aliases[wine])):
            return None
        if item.price and self._doubt_case(item, product, wine):
            return None
        self._correct_colour(wine, described)
        self.note(wine, product)
        return Identified(wine, MatchedBy.NAME.value)

    def _find_by_replaced_row(self, product: SoughtWine, wines: Collection[KnownWine]) -> KnownWine | None:
        """Returns the wine of the row that this product rewords, if there is just one and no name matches.

        In a list without IDs, a row gets another ID whenever it is reworded.
        """
        if not self._is_whole_list:
            return None
        found = {
            wine
            for wine in wines
            for old in self._shop.list_replaced(product, wine)
            if not matching.has_other_name_in_shop(product, wine)
            and rewording.is_still_same_wine(product, old, wine, fixed_colour=self._find_fixed_colour(wine))
        }
        by_name = matching.find_wine(product, wines).wine if found else None
        return found.pop() if len(found) == 1 and by_name is None else None

    def _find_fixed_colour(self, wine: KnownWine) -> str:
        """Returns the colour of a wine that no listing has added."""
        first = self.known.aliases[wine][:1]
        is_from_listing = any(wine_store.was_added_by(wine, alias.source.merchant_id) for alias in first)
        return wine.facts.colour if wine.facts.colour in COLOURS and not is_from_listing else ""

    def _correct_colour(self, wine: KnownWine, described: Description) -> None:
        """Replaces a colour that we have guessed by the one that the wine's listing states now."""
        colour, guessed = described.name.stated_colour, wine.facts.colour
        if not colour or guessed not in COLOURS - {colour} or self._find_fixed_colour(wine):
            return
        names = [alias.description.name for alias in self.known.aliases[wine]]
        if any(name.colour == guessed for name in names) and not any(name.stated_colour for name in names):
            wine.facts = replace(wine.facts, colour=colour)
            own = wine.descriptions[0]
            wine.descriptions[0] = matching.describe_facts(wine.facts, wine, gtin=own.gtin, lwin=own.lwin)
            self.changes.recoloured.add(wine)

    def _find_wine_of_row(self, item: Item, product: SoughtWine, row: ListedRow) -> KnownWine | None:
        """Returns the wine that these cells had, whatever name and ID we made of them."""
        wine, before = self.known.by_id.get(item.wine_id), item.before
        wines = self._list_remembering(item, product, row, exactly=True)
        if wine and before and self._is_same_row(item, before, row):
            if item.matched_by == MatchedBy.PERSON:
                return wine
            if wines and wine not in wines and item.listed.title != before.listed.title:
                return row.choose_by_price(wines)  # it has not gained a cell, but taken the ID of a row without one
            return row.choose_by_price([wine, *wines]) if row.may_be_other_lot_than(wine) else wine
        if before is None:
            wines = wines or self._list_remembering(item, product, row, exactly=False)
            wines = [each for each in wines if not each.shop_names]  # a further lot is checked like any new listing
        return row.choose_by_price(wines)

    def _is_same_row(self, item: Item, before: Item, row: ListedRow) -> bool:
        new, old = item.listed, before.listed
        if (new.vintage, new.packing, new.wine_id) != (old.vintage, old.packing, old.wine_id):
            return False
        return row.may_have_given(self.make_product(before).description)

    def _list_remembering(self, item: Item, product: SoughtWine, row: ListedRow, *, exactly: bool) -> list[KnownWine]:
        near = dict.fromkeys((*self.known.near(product.description), *self.known.near(row.short)))
        wines = self._list_possible(item, product, near)
        return [wine for wine in wines if row.is_remembered(self.known.aliases[wine], exactly=exactly)]

    def _list_possible(self, item: Item, product: SoughtWine, wines: Iterable[KnownWine]) -> list[KnownWine]:
        """Returns the wines that the shop has listed before, and that the product may be, whatever their names."""
        described, terms = product.description, item.listed.terms
        return [
            wine
            for wine in wines
            if not wine.is_retired
            and matching.is_same_bottling(described, wine)
            and any(alias.source.merchant_id == self.merchant.pk for alias in self.known.aliases[wine])
            and is_wine(item.listed) is not False
            and not (terms.key and matching.doubt_price(product, terms, wine))
        ]

    def _find_wine_of_listing(self, item: Item, product: SoughtWine) -> KnownWine | None:
        """Returns the wine of a listing that has only been reworded."""
        wine = self.known.by_id.get(item.wine_id)
        if wine is None or item.before is None or item.listed.unclear or matching.find_mismatch(item.listed, wine):
            return None
        if item.listed.terms.is_case and item.listed.packing != item.before.listed.packing:
            is_kept = False  # a new case is checked like a new listing
        elif item.listed.wine_id:
            is_kept = item.listed.wine_id == item.before.listed.wine_id
        elif item.before.listed.packing and product.description.size_ml != wine.size_ml:
            is_kept = False  # “Magnum” has left the title
        elif (barcode := _kept_barcode(item)) and barcode not in self._shared_barcodes:
            is_kept = True
        else:
            is_kept = rewording.is_still_same_wine(
                product,
                self.make_product(item.before),
                wine,
                by_person=item.matched_by == MatchedBy.PERSON,
                fixed_colour=self._find_fixed_colour(wine),
            )
        return wine if is_kept else None

    def _find(self, item: Item, product: SoughtWine) -> Identified:
        listed = item.listed
        is_case = listed.terms.is_case
        if is_case and is_mixed_case(listed):
            return self._refuse(labels.MIXED_CASE)
        if listed.wine_id:
            return self._find_by_id(item, product)
        is_a_wine = item.is_said_to_be_wine or is_wine(listed)
        if is_a_wine is False:
            return self._refuse(labels.NOT_A_WINE)
        if listed.unclear:
            return Identified(unmatched=listed.unclear)
        finding = matching.find_wine(product, self.known.near(product.description))
        if finding.wine and finding.wine.is_retired:
            return self._refuse(labels.WINE_RETIRED)
        if listed.terms.key:
            for candidate in [finding.wine] if finding.wine else finding.doubtful:
                if doubt := matching.doubt_price(product, listed.terms, candidate):
                    return Identified(unmatched=doubt)
        if doubt := self._doubt_case(item, product, finding.wine):
            return Identified(unmatched=doubt)
        wine = finding.wine
        if wine is None:
            family = self.find_family(product)
            is_a_wine = bool(is_a_wine or finding.doubtful or family or is_by_known_producer(listed))
            if refusal := self._refuse_to_add(item, product, family, is_a_wine=is_a_wine):
                return refusal
            wine = self.add_wine(product, finding, family)
        self.note(wine, product)
        return Identified(wine, finding.by.value)

    def _refuse_to_add(
        self, item: Item, product: SoughtWine, family: Family | None, *, is_a_wine: bool
    ) -> Identified | None:
        listed = item.listed
        if not self.merchant.adds_wines:
            return Identified(unmatched=labels.ADDING_WINES_OFF)
        if not product.description.clean_title:
            return Identified(unmatched=labels.NAME_MISSING)
        if not min(KNOWN_ML) <= product.description.size_ml <= max(KNOWN_ML):
            return Identified(unmatched=labels.DEFAULT_SIZE_INVALID)
        if not is_a_wine:
            return Identified(unlisted=labels.MAYBE_NOT_A_WINE)
        if listed.terms.is_case and not (
            item.is_said_to_be_wine or family or names_one_wine(listed, product.description)
        ):
            return Identified(unmatched=labels.MAYBE_MIXED_CASE)
        return None

    def _find_by_id(self, item: Item, product: SoughtWine) -> Identified:
        """Takes the merchant's word for which of our wines it is, unless the size or vintage is another."""
        wine = self.known.by_id.get(self._merged.get(item.listed.wine_id, item.listed.wine_id))
        if wine is None or wine.is_retired:
            return Identified(unmatched=labels.UNKNOWN_WINE_ID)
        if problem := self._find_problem(item.listed, wine):
            return Identified(unmatched=problem)
        self.note(wine, product)
        return Identified(wine, MatchedBy.WINE_ID.value)

    def _find_problem(self, listed: ListingDetails, wine: KnownWine) -> str | None:
        if listed.packing is None and self.merchant.default_size_ml:
            listed = replace(listed, packing=Packing(1, self.merchant.default_size_ml))
        return listed.unclear or matching.find_mismatch(listed, wine)

    def _refuse(self, reason: str) -> Identified:
        """Returns the result for a product that gets no wine.

        If we do not add the merchant's wines, the product waits for an operator.
        """
        return Identified(unlisted=reason) if self.merchant.adds_wines else Identified(unmatched=reason)


def lock() -> None:
    """Keeps others from adding wines until the transaction ends: two shops may list the same new wine."""
    take_lock("new wines")


def item_of(listing: Listing) -> Item:
    return Item(listing.source_id, state.listing_details(listing), listing.price, listing.currency)


def item_of_price(new: ListedPrice, *, is_asked: bool = False) -> Item:
    """Describes a product that is not stored yet. `is_asked`: we ask its merchant what the price of a case is for."""
    is_case_stated = is_asked or new.listed.has_case_field
    return Item(new.source_id, new.listed, new.price, new.currency, is_case_stated=is_case_stated)


def name_new_wine(described: Description, family: Family | None) -> WineProfile:
    return family.facts if family and family.facts else described.facts


def add_wine_for(listing: Listing, *, now: datetime) -> Wine:
    """Adds a wine with the listing's name, whichever wines exist. Changes nothing else. Call it in a transaction.

    It does not join the family of the wine that the listing has now.
    """
    identifier = Identifier(listing.merchant, now=now)
    product = identifier.make_product(item_of(listing))
    identifier.known.load_near([product.description])
    old_family_id = listing.wine.family_id if listing.wine else None
    others = (wine for wine in identifier.known.near(product.description) if wine.family_id != old_family_id)
    wine = identifier.add_wine(product, matching.FoundWine(), find_family(product, others))
    wine_store.save_wines(identifier.changes)
    wine_store.remember(identifier.changes, now=now)
    return Wine.objects.get(pk=wine.id)


def find_other_wine(listing: Listing, *, now: datetime) -> KnownWine | None:
    """Returns the wine that a listing is, apart from the one that it has. Changes nothing."""
    identifier = Identifier(listing.merchant, now=now, in_file=assume_all_listed if listing.in_file else None)
    return identifier.find_besides(item_of(listing), listing.wine_id)


def find_new_aliases(listings: Iterable[Listing], *, now: datetime) -> wine_store.WineChanges:
    """Returns the aliases that the wines of these matched listings lack, for `wine_store.remember`."""
    matched = [each for each in listings if each.wine_id]
    known, changes = KnownWines(), wine_store.WineChanges()
    known.load({each.wine_id for each in matched if each.wine_id})
    for listing in matched:
        identifier = Identifier(listing.merchant, now=now, known=known)
        identifier.changes = changes
        if wine := known.by_id.get(listing.wine_id or ""):
            identifier.note(wine, identifier.make_product(item_of(listing)))
    return changes


def _kept_barcode(item: Item) -> str:
    """Returns the barcode of a changed listing if that and its vintage have stayed, or else ""."""
    new, old = item.listed, item.before and item.before.listed
    return new.gtin if old and (new.gtin, new.vintage) == (old.gtin, old.vintage) else ""


def _is_sought(item: Item) -> bool:
    return not (item.listed.unclear or item.listed.wine_id)


def _alias(description: Description) -> tuple[str, ...]:
    return description.title, description.producer, description.gtin, description.lwin, description.name.stated_colour
