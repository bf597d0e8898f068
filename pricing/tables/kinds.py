"""Lists the headers of price lists, wine tables and cellars, in the languages of Europe's wine trade. Pure.

A header that means the same in all of them belongs here. A reader picks its kinds, gives them its own keys, and adds
only what no other table has. If a table has several names of a kind, the earliest counts.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from pricing.money.amount_text import split_amount
from pricing.money.currency_marks import currencies_of
from pricing.names.bottle_sizes import Packing, UnclearSizeError, read_packing
from pricing.names.details import UnclearVintageError, read_vintage
from pricing.tables.columns import Kind, most, normalize_name
from pricing.tables.headers import BOTTLE, CASE_AFTER_COUNT
from pricing.tables.price_words import drop_price_words
from pricing.text import is_text

MAX_AMOUNT_LENGTH = 40
ONE_MAGNUM = Packing(1, 1500)
_COUNT = re.compile(r"[<>]?\s*-?[0-9]{1,6}(?:[.,]0+|[.,' ][0-9]{3})?\s*\+?")
_STANDARD_BOTTLE = re.compile(r"750(?:[.,]0+)?|0?[.,]750*")
_MAGNUMS = re.compile(r"([0-9]{1,6}) ?magnums?", re.IGNORECASE)
_SIZE_WORD = re.compile(r"[0-9]|\b(?:[cm]?l\b|lt|lit|mag)")
_CASE_WORD = re.compile(rf"\b(?:{CASE_AFTER_COUNT})\b")
_WINE = r"(?:wines?|weine?|vins?|vin[oi]s?|wijn(?:en)?|viner|viinit?)"
_COLOURS = (
    r"red|white|rose|orange|rot|weiss|rouge|blanc|ross[oi]|bianco|bianchi|rosat[oi]|tinto|blanco|rosado|branco|rood"
    r"|rode|wit|witte|rott|roda|vitt|vita|rod|hvid|hvit|puna|valko|rosee"
)
COLOUR_WORD = re.compile(rf"\b(?:{_COLOURS})s?(?:{_WINE})?\b")
_STYLE = re.compile(
    rf"(?:{_WINE} )?(?:(?:{_COLOURS})s? ?{_WINE}?|sparkling|champagne|dessert|fortified|sweet|port)(?: [a-z]+){{0,1}}"
)
# What shops call one bottle, beside a case. The first is clear within a name, the others only as an option.
SINGLE_BOTTLE = re.compile(
    rf"\b(?:(?:single|individual|by the|einzelne|losse|enkele?) (?:{BOTTLE})|einzelflaschen?"
    rf"|(?:{BOTTLE}) (?:seule|singola|suelta|individual)|(?:(?:{BOTTLE}) )?a l['’]unite)\b"
)
SINGLE = re.compile(rf"{SINGLE_BOTTLE.pattern}|\b(?:singles?|each|einzeln|unite|unidad|singola|per (?:{BOTTLE}))\b")
# Words that say that a size is not the standard one, but not which it is.
OTHER_SIZE = re.compile(r"\b(?:small|large|big|mini|x+l|kleine?|gross|grosse|groot|grande?|petite?|pequen[oa])\b")
STANDARD_SIZE = re.compile(rf"(?:standard|regular|normale?|estandar)(?: ?(?:{BOTTLE}|size))?")


def split_names(text: str) -> tuple[str, ...]:
    """Splits a list of names with commas between them."""
    return tuple(" ".join(name.split()) for name in text.split(","))


def is_amount(cell: str) -> bool:
    """Returns whether a cell is a number, with or without a currency."""
    parts = split_amount(cell) if len(cell) <= MAX_AMOUNT_LENGTH else None
    return parts is not None and parts.is_money


def is_price(cell: str) -> bool:
    """Returns whether a cell is an amount, also one with words such as “IB”."""
    return is_amount(drop_price_words(cell))


def is_count(cell: str) -> bool:
    return bool(_COUNT.fullmatch(cell))


def count_magnums(text: str) -> str:
    """Returns the number of “3 Magnums”, or "". It counts only in a row whose size is ONE_MAGNUM."""
    found = _MAGNUMS.fullmatch(text)
    return found[1] if found else ""


def is_size(cell: str) -> bool:
    try:
        read_packing(cell)
    except UnclearSizeError:
        return cell in ("1", "3", "5", "6", "100", "300", "600")  # with a unit in the name
    return True


def is_vintage(cell: str) -> bool:
    try:
        return read_vintage(cell) is not None and len(cell) != len("2030-01-01")
    except UnclearVintageError:
        return False


def is_colour(cell: str) -> bool:
    return len(cell) < 40 and bool(_STYLE.fullmatch(normalize_name(cell)))


def always(_words: str) -> bool:
    return True


def never(_words: str) -> bool:
    """Says that no words in a number format change an ID, a year or a rating."""
    return False


def names_size(words: str) -> bool:
    """Returns whether the words beside a number of bottles may give their size: “x 75cl”, “Magnums”."""
    return bool(_SIZE_WORD.search(normalize_name(words))) or is_size(words)


def names_size_or_case(words: str) -> bool:
    return names_size(words) or bool(_CASE_WORD.search(normalize_name(words)))


def _are_sizes(cells: Sequence[str]) -> bool:
    """Returns whether cells that can be read as sizes really are sizes.

    Bare numbers may be anything, unless many of them are the standard bottle.
    """
    standard = sum(bool(_STANDARD_BOTTLE.fullmatch(cell)) for cell in cells)
    return most(cells, lambda cell: not is_amount(cell)) or (len(cells) > 1 and standard * 3 >= len(cells))


def _are_colours(cells: Sequence[str]) -> bool:
    return any(COLOUR_WORD.fullmatch(re.sub(rf"^{_WINE} | {_WINE}$", "", normalize_name(cell))) for cell in cells)


NAME = Kind(
    "name",
    "Wine name",
    split_names(
        """title, name, wine name, product name, product title, wine, product, titel, produkttitel, weinname,
        produktname, artikelname, artikelbezeichnung, bezeichnung, wein, produkt, artikel, titre, nom du vin, nom, nom
        du produit, vin, designation, libelle, produit, article, titulo, nombre, vino, producto, titolo, nome, nome
        vino, prodotto, vinho, wijn, naam, description, beschreibung, descripcion, descrizione, item name, item
        description, product description, wine description, display name, full name, wines, weine, vins, vini, vinos,
        wijnen, weinbezeichnung, wijnnaam, productnaam, artikelnaam, omschrijving, namn, produktnamn, navn, varenavn,
        produktnavn, nimi, tuotenimi, viini, tuote, benamning, varetekst, articolo, articulo, item"""
    ),
    split_names(
        """name, title, description, bezeichnung, nom, libelle, nombre, nome, naam, namn, navn, nimi, wines, vins,
        vinos, vini"""
    ),
    is_text,
    unless=split_names(
        """category, class, type, country, origin, region, producer, winery, brand, supplier, vendor, store, shop, file,
        grape, user, customer, cellar, location, attribute, option, meta, seo, image, agent, importer, taster"""
    ),
)
PRODUCER = Kind(
    "producer",
    "Producer",
    split_names(
        """producer, winery, producer name, weingut, produzent, erzeuger, winzer, producteur, domaine, productor,
        bodega, produttore, cantina, produtor, estate, grower, chateau, domaine chateau, chateau domaine, hersteller,
        vigneron, maison, azienda, producent, wijnhuis, produsent, valmistaja, tuottaja"""
    ),
    split_names("producer, winery, weingut, produzent, erzeuger, producteur, productor, produttore, producent"),
    is_text,
    unless=split_names("id, code, url, link, description, notes, country, region"),
)
# Names the producer only in a table without a better column.
BRAND = Kind(
    "brand",
    "Brand",
    split_names(
        """manufacturer, manufacturer name, maker, domain, house, proprietaire, recoltant, fabricant, fabricante, brand,
        brand name, marke, marque, marca, merk, varumarke, winemaker"""
    ),
    fits=is_text,
)
CUVEE = Kind(
    "cuvee",
    "Rest of the name",
    split_names("cuvee, name 2, namn 2, navn 2, naam 2, bezeichnung 2, subtitle, untertitel, underrubrik, vineyard"),
    several=True,
)
VINEYARD = Kind(
    "vineyard",
    "Vineyard",
    split_names("cru, climat, lieu dit, lage, einzellage, weinlage, ried, vigna, vigneto, vinedo, bottling"),
    fits=is_text,
    several=True,
)
PRADIKAT = Kind(
    "pradikat",
    "Prädikat",
    split_names("pradikat, praedikat, pradikatsstufe, qualitatsstufe, qualitaetsstufe"),
    fits=is_text,
    several=True,
)
SWEETNESS = Kind(
    "sweetness",
    "Sweetness",
    split_names("sweetness, geschmack, geschmacksrichtung, dosage, sucrosite, dolcezza, dulzor"),
    fits=is_text,
    several=True,
)
# Words that give a column of years another meaning than the vintage.
OTHER_YEARS = split_names(
    """drink, from, to, until, by, begin, end, start, peak, window, maturity, ready, best, since, founded, bought,
    purchase, date, bottled, disgorged, release, award, trink, ab, bis, reife, gekauft, boire, garde, apogee, achat,
    beber, bere, tot, drick, drikk"""
)
VINTAGE = Kind(
    "vintage",
    "Vintage",
    split_names(
        """vintage, year, jahrgang, jahr, millesime, annee, anada, ano, annata, jaargang, vint, vtg, vntg, yr, jg,
        jahrg, jhg, mill, mil, cosecha, anno, vendemmia, colheita, jaar, oogstjaar, argang, aargang, ar, vuosikerta,
        vuosi"""
    ),
    split_names("vintage, jahrgang, millesime, anada, annata, jaargang, oogst, argang, vuosikerta"),
    is_vintage,
    by_cells=True,
    unless=OTHER_YEARS + split_names("id, sku, code, no, nr, bin, price, stock, qty, quantity"),
    words_matter=never,
)
SIZE = Kind(
    "size",
    "Bottle size",
    split_names(
        """size, bottle size, unit size, bottle format, format, volume, flaschengrosse, flascheninhalt, inhalt, grosse,
        volumen, gebinde, contenance, taille, conditionnement, flaconnage, formato, tamano, capacidad, contenido,
        capacita, inhoud, capacity, fullmenge, fuellmenge, flaschengroesse, groesse, centilisation, formaat,
        flesgrootte, volym, storlek, volum, storrelse, indhold, pullokoko, koko, tilavuus, ml, cl, l, liter, liters,
        litre, litres"""
    ),
    split_names(
        "size, format, volume, vol, inhalt, grosse, contenance, inhoud, volym, volum, ml, cl, litre, liter, litros"
    ),
    is_size,
    by_cells=True,
    unless=split_names(
        """alcohol, alc, alk, abv, kcal, 100, price, preis, prix, sugar, acid, weight, gewicht, poids, total, base,
        serving, barrel, cask, production, sales volume, shipping"""
    ),
    proves=_are_sizes,
)
COLOUR = Kind(
    "colour",
    "Colour",
    split_names(
        """colour, color, wine colour, wine color, farbe, weinfarbe, couleur, colore, cor, kleur, farg, farve, farge,
        vari"""
    ),
    split_names("colour, color, farbe, couleur, kleur"),
    is_colour,
    by_cells=True,
    unless=split_names("label, capsule, glass, background, text, cap, intensity, food, pairing"),
    proves=_are_colours,
)
CATEGORY = Kind(
    "category",
    "Category",
    split_names(
        """wine type, weinart, product type, google product category, category, kategorie, categorie, categoria, type,
        categories, kategorien, typ, tipo, tipologia, soort, kategori, varugrupp, varetype, tyyppi"""
    ),
    split_names("category, kategorie, warengruppe"),
    is_text,
)
COUNTRY = Kind(
    "country",
    "Country",
    split_names("country, country of origin, land, herkunftsland, pays, pais, paese, nazione, maa, valmistusmaa"),
    split_names("country, ursprungsland, herkunftsland"),
    is_text,
)
REGION = Kind(
    "region",
    "Region",
    split_names(
        """region, subregion, anbaugebiet, weinregion, gebiet, regione, wine region, regio, streek, distrikt, district,
        omrade, alue, zona"""
    ),
)
APPELLATION = Kind(
    "appellation",
    "Appellation",
    split_names("appellation, denominacion, denominazione, aoc, aop, appellatie, doc, docg, do, ava"),
)
GRAPES = Kind(
    "grapes",
    "Grapes",
    split_names(
        """grapes, grape, variety, varietal, grape variety, rebsorte, rebsorten, cepage, cepages, vitigno, vitigni, uva,
        uvas, variedad, druif, druiven, druva, druvor, drue, druer, rypaleet, varietals, varieties, master varietal"""
    ),
)
# Words that make a column the stock as a volume or as money.
NOT_BOTTLES = split_names("ml, cl, hl, litre, liter, litri, litros, cents, eur, usd, gbp, chf, valeur, wert, valor")
STOCK = Kind(
    "stock",
    "Bottles in stock",
    split_names(
        """stock, stock level, stock quantity, inventory, quantity, qty, lagerbestand, bestand, quantite, existencias,
        giacenza, voorraad, on hand, qoh, soh, lager, vorrat, scorte, inventario, lagersaldo, saldo, beholdning,
        varasto, inventaire"""
    ),
    split_names(
        """stock, inventory, quantity, qty, on hand, remaining, left, bestand, lager, anzahl, menge, quantit, qte, qta,
        cantidad, unidades, existencia, giacenz, voorraad, aantal, antal, beholdning, varasto"""
    ),
    is_count,
    words_matter=names_size_or_case,
)
# These do not say which bottles they count: those in stock, in a case, or bought.
QUANTITY = Kind(
    "quantity",
    "Number of bottles",
    split_names(
        """bottles, number of bottles, no of bottles, quantity in bottles, btls, bouteilles, nombre de bouteilles,
        flaschen, anzahl flaschen, bottiglie, botellas, flessen, flaskor, flasker, pullot, quantity, qty, quantite, qte,
        anzahl, menge, stuck, stk, quantita, qta, cantidad, unidades, aantal, antal, antall, maara, kpl, count"""
    ),
    split_names(
        "bottles, btls, bouteilles, flaschen, bottiglie, botellas, flessen, flask, quantit, qty, anzahl, aantal, antal"
    ),
    is_count,
    unless=split_names("per, pro, par, por, min, max, case, sold, ratings, price, size"),
    words_matter=names_size_or_case,
)
CASES = Kind(
    "cases",
    "Cases",
    split_names("cases, number of cases, caisses, cartons, kisten, casse, cajas, dozen"),
    fits=is_count,
    words_matter=names_size,
)
PACK = Kind(
    "pack",
    "Bottles in a case",
    split_names(
        """pack, pack size, case size, bottles per case, units per case, multipack, flaschen pro karton, flaschen je
        karton, bouteilles par caisse, botellas por caja, bottiglie per cartone, case pack, btls per case, btl cs, bpc,
        vpe, ve, verpackungseinheit, colisage, pcb, flessen per doos, kolli, kollistorlek, pakkauskoko"""
    ),
    fits=is_count,
    words_matter=names_size,
)
PRICE = Kind(
    "price",
    "Price",
    split_names("price, preis, prix, precio, prezzo, preco, prijs, pris, hinta"),
    split_names("price, preis, prix, precio, prezzo, preco, prijs, pris, hinta, tarif"),
    is_price,
    is_money=True,
)
# Its words say of any amount that it is for one item. headers.py reads “per bottle” and “per case”.
UNIT_PRICE = Kind(
    "unit_price",
    "Price of one",
    split_names("unit price, stuckpreis, prix unitaire"),
    split_names("unit, each, ea, einzel, stuck, stk, unitaire, unite, pu, unitario, unidad, cad, stuk, styck"),
    is_price,
)
# Its words say of any amount that it is for all bottles of the row.
ROW_PRICE = Kind(
    "row_price",
    "Price of the row",
    split_names(
        """total price, line total, prix total, gesamtpreis, prezzo totale, precio total, totaalprijs, totalpris"""
    ),
    split_names("total, gesamt"),
    is_amount,
)
# What the owner of the table paid. In a price list, that is never the price.
COST = Kind(
    "cost",
    "Price paid",
    split_names(
        """price paid, paid, purchase price, average purchase price, cost, bottle cost, unit cost, cost per unit, prix d
        achat, prix achat, prix paye, kaufpreis, einkaufspreis, ek, prezzo di acquisto, prezzo d acquisto, prezzo
        pagato, precio de compra, precio pagado, aankoopprijs, inkoopprijs, inkopspris, kjopspris, innkjopspris,
        kobspris, ostohinta, costo, coste"""
    ),
    split_names("cost, purchase, paid, buy, einkauf, ek, achat, compra, acquisto, inkoop, inkop, innkjop, indkob"),
    is_amount,
)
CURRENCY = Kind(
    "currency",
    "Currency",
    split_names(
        """currency, currency code, price currency, wahrung, devise, monnaie, moneda, divisa, valuta, moeda, valuutta,
        ccy"""
    ),
    split_names("currency, wahrung, valuta"),
    lambda cell: bool(currencies_of(cell)),
)
GTIN = Kind(
    "gtin",
    "Bar code",
    split_names(
        """gtin, ean, ean13, ean code, gtin ean, barcode, upc, jan, code barre, code barres, strichcode, streckkod,
        strekkode, stregkode, codigo de barras, codice a barre"""
    ),
    split_names("gtin, ean, upc, barcode"),
    lambda cell: cell.isdigit() and 8 <= len(cell) <= 14,
    unless=split_names("case, carton, karton, outer"),
    words_matter=never,
)
LWIN = Kind("lwin", "LWIN", split_names("lwin, lwin18, lwin16, lwin11, lwin7, lwin code"), words_matter=never)
