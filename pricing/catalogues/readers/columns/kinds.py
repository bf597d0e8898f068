"""Defines the kinds of columns of a price list: those of pricing/tables/kinds.py, and those that only shops have. Pure.

If a file has several names of a kind, the earliest counts. Those of Google's attributes come from its localized
specifications.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from pricing.catalogues.readers.cells.availability import BOTTLES_IN_EACH, is_sold_out, is_stock, is_stock_word
from pricing.catalogues.readers.cells.packs import is_pack_cell
from pricing.catalogues.readers.cells.tax import read_tax_cell
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.name_details import NameDetail
from pricing.names.stated_terms import NO_TERMS, split_terms
from pricing.tables import kinds
from pricing.tables.columns import Kind, most
from pricing.tables.kinds import split_names

ColumnNames = Mapping[ColumnKind, tuple[str, ...]]
# These make up the category, in this order.
SIDE_FIELDS = (ColumnKind.COLOUR, ColumnKind.CATEGORY, ColumnKind.APPELLATION, ColumnKind.REGION, ColumnKind.COUNTRY)
NAME_DETAILS = tuple(ColumnKind(detail) for detail in NameDetail)
PRODUCER_KINDS = (ColumnKind.PRODUCER, ColumnKind.PRODUCER_ABOVE)
STOCK_KINDS = (ColumnKind.AVAILABILITY, ColumnKind.QUANTITY, ColumnKind.CASES)
IDENTIFYING = (ColumnKind.TITLE, ColumnKind.WINE_ID, ColumnKind.LWIN, ColumnKind.GTIN)
PRICE_KINDS = (ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE, ColumnKind.CASE_PRICE)
NOT_STOCK = split_names(
    """min, minimum, mindest, max, maximum, per, pro, par, por, pack, size, order, sold, reorder, low, safety, incoming,
    reserved, value, price, code, id, no, nr, number, sku, date, from, ab, location, management, delivery, shipping,
    pickup, manage, policy"""
)
# Settings and remarks that shop systems export beside the stock. Their 0 or “no” does not mean sold out.
ABOUT_STOCK = split_names(
    """track inventory, track stock, stock track, tracking, tracker, stockable, laststock, enabled, config, alert,
    notify, threshold, increment, decimal, depends, only, type, note, notes, since, updated"""
)
# Words in the names of columns that describe a wine or its bottle, and change no offer.
PHOTOS = split_names("photo, foto, fotos, picture, pic, pics, image, imagen, immagine, bild, bilder, afbeelding")
FILL_LEVELS = split_names("level, fill, ullage, niveau, fullstand, fullhohe, livello, nivel, vulniveau")
SCORES = split_names(
    """score, points, pts, punkte, punti, punteggio, puntos, puntuacion, punten, poang, rating, bewertung, notation,
    cote, critic, parker, vinous, suckling, decanter, falstaff, robinson, rp, wa, ws, js, jr"""
)
NOT_THE_PRICE = (
    kinds.COST.words
    + kinds.ROW_PRICE.words
    + split_names(
        """old, was, previous, former, compare, alter, ancien, glass, glas, verre, copa, calice, shipping, delivery,
        versand, deposit, pfand, change, date, code, group, level, kg, jamforpris, estimate, bid, hammer"""
    )
)
RANKS = ("cru", "bottling")  # may as well hold “Grand Cru Classé”, which belongs to no name
VINEYARDS = tuple(name for name in kinds.VINEYARD.names if name not in RANKS)


def _is_terms(cell: str) -> bool:
    terms, rest = split_terms(cell)
    return terms != NO_TERMS and not re.search(r"\w", rest)


def _changes_stock(words: str) -> bool:
    return kinds.names_size_or_case(words) or is_sold_out(words) or words.startswith("<")


def _fills_cases(words: str) -> bool:
    return bool(BOTTLES_IN_EACH.search(f"1 {words}"))


TAX = Kind(
    ColumnKind.TAX,
    "Tax or duty status",
    split_names("tax, vat, mwst, ust, tva, iva, btw, moms, mva, alv, gst, duty, tax status, duty status"),
    split_names("tax, vat, mwst, steuer, tva, iva, btw, moms, mva, alv, gst, duty, bond"),
    lambda cell: read_tax_cell(cell, NO_TERMS) != NO_TERMS,
    by_cells=True,
    proves=lambda cells: most(cells, _is_terms),
)
KINDS: tuple[Kind, ...] = (
    Kind(
        ColumnKind.SOURCE_ID,
        "Product ID",
        split_names(
            """id, sku, item id, product id, offer id, variant sku, article id, item number, item no, item code, product
            code, product number, article number, article no, artikelnummer, artikelnr, artikel id, art nr,
            bestellnummer, produktnummer, reference, ref, reference produit, code article, numero article, code produit,
            no article, identifiant, identificador, referencia, codigo, codice, codice articolo, code, iwine, stock
            code, wine code, artikelcode, varenummer, varenr, varunummer, tuotenumero, numero"""
        ),
        ("sku",),
        lambda cell: len(cell) < 40,
        unless=split_names("name, description, parent, type, status, count"),
        words_matter=kinds.never,
    ),
    replace(kinds.NAME, key=ColumnKind.TITLE),
    replace(kinds.CUVEE.plus(*VINEYARDS), key=ColumnKind.TITLE_REST),
    kinds.PRODUCER,
    Kind(ColumnKind.PRODUCER_ABOVE, "Producer, also of the rows below"),
    kinds.BRAND,
    replace(kinds.GRAPES, several=True),
    replace(kinds.PRADIKAT.plus(*kinds.SWEETNESS.names, *RANKS), key=ColumnKind.STYLE, label="Prädikat or style"),
    kinds.VINTAGE,
    replace(
        kinds.PACK.plus(
            "bottle quantity", "bottles", "case", "case qty", "carton", "karton", "caisse", "caja", "cartone", "doos"
        ),
        words=split_names(
            """case, cs, pack, packing, packaging, carton, karton, kiste, caisse, caja, cassa, cartone, doos, kasse,
            kartong, kolli, verpackung, verpakking, imballo, embalaje, emballage, sell unit"""
        ),
        fits=is_pack_cell,
        unless=split_names(
            """price, preis, prix, prezzo, precio, prijs, pris, cost, stock, available, hand, weight, gewicht, height,
            width, length, upc, ean, barcode, pallet, palette, layer, min, minimum, discount, type, material, typ,
            dimension, location"""
        ),
    ),
    replace(kinds.SIZE, unless=kinds.SIZE.unless + split_names("stock, inventory, inventaire, inventario, bestand")),
    Kind(
        ColumnKind.SALE_PRICE,
        "Sale price",
        split_names(
            """sale price, special price, offer price, sonderpreis, angebotspreis, aktionspreis, prix promo, prix
            promotionnel, prix solde, precio de oferta, prezzo scontato, promo price, discounted price, tarif promo,
            precio rebajado, prezzo offerta, actieprijs, aanbiedingsprijs, reapris, tilbudspris, kampanjpris,
            tarjoushinta, current price, our price"""
        ),
        several=True,  # in several currencies; price_choice.py chooses
    ),
    replace(
        kinds.PRICE,
        label="Price",
        names=kinds.PRICE.names
        + kinds.UNIT_PRICE.names
        + split_names(
            """retail price, regular price, verkaufspreis, prix de vente, gross price, bruttopreis, brutto, ttc,
            nettopreis, netto, ht"""
        ),
        words=kinds.PRICE.words
        + split_names(
            "fob, pvp, vk, evp, uvp, rrp, msrp, retail, pu, salgspris, utpris, normalpris, listepris, listino"
        ),
        unless=NOT_THE_PRICE,
        several=True,
    ),
    Kind(ColumnKind.BOTTLE_PRICE, "Price per bottle"),
    Kind(ColumnKind.CASE_PRICE, "Price per case"),
    Kind(ColumnKind.PRICE_PER, "What the price is for"),
    kinds.CURRENCY,
    TAX,
    Kind(
        ColumnKind.AVAILABILITY,
        "Availability",
        split_names(
            """availability, available, stock status, in stock, verfugbarkeit, verfugbar, disponibilite, disponible, en
            stock, disponibilidad, disponibilita, disponibilidade, beschikbaarheid, lieferbar, auf lager, lieferstatus,
            disponibile, op voorraad, leverbaar, lagerstatus, i lager, pa lager, saatavuus"""
        ),
        split_names("availab, avail, verfugbar, lieferbar, dispo, beschikbaar, tillganglig, tilgjengelig"),
        is_stock,
        by_cells=True,
        unless=NOT_STOCK + ABOUT_STOCK + PHOTOS,
        proves=lambda cells: most(cells, is_stock_word),
        words_matter=_changes_stock,
    ),
    replace(
        kinds.STOCK,
        key=ColumnKind.QUANTITY,
        fits=is_stock,
        unless=NOT_STOCK
        + ABOUT_STOCK
        + PHOTOS
        + kinds.NOT_BOTTLES
        + split_names("fullmenge, lagerung, lagerfahig, lagerort, lagerplatz, lagerpoten"),
        words_matter=_changes_stock,
    ),
    Kind(ColumnKind.CASES, "Cases in stock", words_matter=_fills_cases),
    Kind(
        ColumnKind.PUBLISHED,
        "Published or status",
        split_names(
            """published, veroffentlicht, publie, publicado, pubblicato, gepubliceerd, publicerad, publisert, udgivet,
            julkaistu, active, aktiv, actif, activo, attivo, actief, enabled"""
        ),
        several=True,
    ),
    kinds.COLOUR,
    kinds.CATEGORY,
    kinds.APPELLATION,
    kinds.REGION,
    kinds.COUNTRY,
    Kind(ColumnKind.SEARCH_TAGS, "Tags, only for search", ("search tags",), several=True),
    kinds.GTIN,
    kinds.LWIN,
    Kind(ColumnKind.WINE_ID, "Our wine ID", split_names("wine id, winecellar id")),
    Kind(
        ColumnKind.URL,
        "Link",
        split_names("link, url, product url, product link, deep link, produktlink, lien, enlace, permalink, lank"),
    ),
    Kind(
        ColumnKind.IMAGE_URL,
        "Picture",
        split_names(
            """image link, image url, image src, image, picture url, picture, photo, bild url, bildlink, bild, lien
            image, url image, imagen, immagine, afbeelding"""
        ),
    ),
    Kind(ColumnKind.SALE_DATES, "Dates of the sale", ("sale price effective date",)),
    Kind(ColumnKind.SALE_BEGINS, "Start of the sale", ("date sale price starts",)),
    Kind(ColumnKind.SALE_ENDS, "End of the sale", ("date sale price ends",)),
    Kind(ColumnKind.MEASURE, "Total volume", ("unit pricing measure",)),
    Kind(ColumnKind.OFFER_TYPE, "Auction or retail", ("offer type", "sale type", "listing type")),
    Kind(ColumnKind.BUNDLE, "Bundle", ("is bundle", "bundle")),
    Kind(ColumnKind.EXPIRY, "End of the offer", ("expiration date",)),
    Kind(ColumnKind.CONDITION, "Remarks on damage"),
    Kind(ColumnKind.MINIMUM, "Minimum order in bottles"),
)
LABELS = {kind.key: kind.label for kind in KINDS}
# A person may choose these for several columns.
SEVERAL_KINDS = frozenset(
    {ColumnKind.PUBLISHED, ColumnKind.TITLE_REST, ColumnKind.CATEGORY, ColumnKind.SEARCH_TAGS, *NAME_DETAILS}
)


def kind_chosen_for(name: str, key: str) -> Kind:
    """Returns a kind for the normalized name of a column that a person has chosen. `key` is "" for an unused one."""
    words_matter = next((kind.words_matter for kind in KINDS if kind.key == key), None)
    return Kind("", "", (name,), words_matter=words_matter or kinds.always)


def kinds_named(names: ColumnNames) -> Sequence[Kind]:
    """Returns the kinds of a format whose columns have fixed names."""
    return [kind.named(*names.get(ColumnKind(kind.key), ())) for kind in KINDS]
