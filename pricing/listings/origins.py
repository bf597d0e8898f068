"""Finds the country, region and colour of a wine in the words that shops use. Pure.

>>> find_origin("chateau montrose saint estephe")
Origin(country='France', region='Saint-Estèphe, Bordeaux', colour='red')
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from pricing.listings.details import comparable


@dataclass(frozen=True, slots=True)
class Origin:
    """A place, with the Wine.Colour of most of its wines. Unknown parts are ""."""

    country: str
    region: str = ""
    colour: str = ""


NOWHERE = Origin("")


def find_origin(words: str) -> Origin:
    """Returns the smallest place that the words name. Normalize them with `comparable()` first.

    Among equals, the first one wins. If a country is named, places in other countries are ignored.
    """
    found = [origin for _, origin in _find_places(words.split())]
    countries = {origin.country for origin in found if not origin.region}
    if len(countries) == 1:
        found = [origin for origin in found if origin.country in countries]
    found.sort(key=lambda origin: -bool(origin.region) - origin.region.count(","))
    return found[0] if found else NOWHERE


def find_place(words: list[str]) -> int | None:
    """Returns where the first name of a place begins."""
    return next((start for start, _ in _find_places(words)), None)


def _find_places(words: list[str]) -> Iterator[tuple[int, Origin]]:
    at = 0
    while at < len(words):
        for length in range(min(_LONGEST, len(words) - at), 0, -1):
            if origin := _PLACES.get(" ".join(words[at : at + length])):
                yield at, origin
                at += length
                break
        else:
            at += 1


def _read_places(table: str) -> dict[str, Origin]:
    """Reads lines such as `France; Bordeaux; red: Margaux, Pomerol`. Other names of a place follow an equals sign."""
    places: dict[str, Origin] = {}
    for line in table.strip().splitlines():
        head, _, names = line.partition(":")
        country, larger, colour = (part.strip() for part in head.split(";"))
        for names_of_one in names.split(","):
            name, *others = (each.strip() for each in names_of_one.split("="))
            region = ", ".join(filter(None, (name, larger))) if name != country else ""
            for each in (name, *others):
                places[comparable(each)] = Origin(country, region, colour)
    return places


# Country; larger region; colour of most wines there: places. The catalogue writes a region as “Pauillac, Bordeaux”.
_PLACES = _read_places(
    """
France;;: France = Frankreich = Francia = Französisch = French
Italy;;: Italy = Italien = Italia = Italie = Italian
Spain;;: Spain = Spanien = España = Espagne = Spagna = Spanish
Germany;;: Germany = Deutschland = Allemagne = Alemania = Germania = German
Austria;;: Austria = Österreich = Autriche
Switzerland;;: Switzerland = Schweiz = Suisse = Svizzera
Portugal;;: Portugal = Portogallo = Portuguese
Hungary;;: Hungary = Ungarn = Hongrie
Greece;;: Greece = Griechenland = Grèce = Grecia
United States;;: United States = USA = US = Vereinigte Staaten = États-Unis = Estados Unidos
Australia;;: Australia = Australien = Australie
New Zealand;;: New Zealand = Neuseeland = Nouvelle-Zélande = Nueva Zelanda
South Africa;;: South Africa = Südafrika = Afrique du Sud = Sudáfrica
Chile;;: Chile = Chili = Cile
Argentina;;: Argentina = Argentinien = Argentine
Lebanon;;: Lebanon = Libanon = Liban
Georgia;;: Georgia = Georgien = Géorgie
Slovenia;;: Slovenia = Slowenien = Slovénie
Croatia;;: Croatia = Kroatien = Croatie
England;;: England = English = Angleterre
Canada;;: Canada = Kanada
France;; red: Bordeaux
France;;: Burgundy = Bourgogne = Burgund = Borgogna, Loire = Loire Valley, Alsace = Elsass, Jura, Savoie
France;;: Languedoc, Roussillon, Corsica = Corse = Korsika, South West France = Sud-Ouest, Rhône = Rhone Valley
France;; red: Beaujolais, Northern Rhône, Southern Rhône = Côtes du Rhône = Côtes du Rhône Villages
France;; rose: Provence = Côtes de Provence
France;; sparkling: Champagne = Champagner, Crémant
France; Bordeaux; red: Saint-Estèphe, Pauillac, Saint-Julien, Margaux, Haut-Médoc, Médoc, Moulis, Listrac, Pomerol
France; Bordeaux; red: Saint-Émilion = Saint-Émilion Grand Cru, Lalande-de-Pomerol, Fronsac, Castillon, Côtes de Bourg
France; Bordeaux;: Pessac-Léognan, Graves, Entre-Deux-Mers
France; Bordeaux; sweet: Sauternes, Barsac, Sauternes-Barsac
France; Burgundy; red: Gevrey-Chambertin = Chambertin, Chambolle-Musigny = Musigny = Bonnes-Mares, Pommard, Volnay
France; Burgundy; red: Morey-Saint-Denis = Clos de Tart = Clos de la Roche = Clos Saint-Denis, Nuits-Saint-Georges
France; Burgundy; red: Vosne-Romanée = Échezeaux = Grands Échezeaux = Richebourg = La Tâche = Romanée-Conti
France; Burgundy; red: Vougeot = Clos de Vougeot = Clos Vougeot, Beaune, Mercurey, Givry, Marsannay, Fixin
France; Burgundy;: Savigny-lès-Beaune, Pernand-Vergelesses, Santenay, Monthélie, Auxey-Duresses
France; Burgundy; red: Aloxe-Corton = Corton
France; Burgundy; white: Aloxe-Corton = Corton-Charlemagne
France; Burgundy; white: Chablis = Petit Chablis, Meursault, Puligny-Montrachet = Montrachet, Chassagne-Montrachet
France; Burgundy; white: Saint-Aubin, Pouilly-Fuissé, Mâcon = Mâcon-Villages, Saint-Véran, Rully
France; Beaujolais; red: Morgon, Fleurie, Moulin-à-Vent, Brouilly = Côte de Brouilly, Chiroubles, Juliénas, Chénas
France; Northern Rhône; red: Côte-Rôtie, Hermitage, Cornas, Saint-Joseph, Crozes-Hermitage
France; Northern Rhône; white: Condrieu, Saint-Péray
France; Southern Rhône; red: Châteauneuf-du-Pape, Gigondas, Vacqueyras, Rasteau, Cairanne, Lirac, Vinsobres, Ventoux
France; Southern Rhône; rose: Tavel
France; Provence; red: Bandol
France; Loire; white: Sancerre, Pouilly-Fumé, Vouvray, Muscadet, Savennières, Quincy, Menetou-Salon, Montlouis
France; Loire; red: Chinon, Bourgueil, Saint-Nicolas-de-Bourgueil, Saumur-Champigny
France; Loire; sweet: Coteaux du Layon, Quarts de Chaume, Bonnezeaux
France; Languedoc; red: Minervois, Corbières, Faugères, Saint-Chinian, Pic Saint-Loup, Terrasses du Larzac, Fitou
France; Languedoc; white: Picpoul de Pinet
France; Roussillon; fortified: Banyuls, Maury, Rivesaltes
France; South West France; red: Cahors, Madiran
France; South West France; sweet: Monbazillac, Jurançon
Italy;;: Piedmont = Piemonte = Piemont, Tuscany = Toscana = Toskana, Veneto = Venetien, Sicily = Sicilia = Sizilien
Italy;;: Friuli = Friuli Venezia Giulia = Collio, Alto Adige = Südtirol, Trentino, Umbria, Marche, Abruzzo, Campania
Italy;;: Sardinia = Sardegna = Sardinien, Puglia = Apulien, Basilicata, Lombardy = Lombardia = Lombardei, Lazio
Italy; Piedmont; red: Barolo, Barbaresco, Langhe, Roero, Gattinara, Ghemme
Italy; Piedmont; white: Gavi
Italy; Piedmont; sparkling: Asti = Asti Spumante
Italy; Tuscany; red: Chianti Classico, Chianti, Montalcino = Brunello di Montalcino = Rosso di Montalcino, Bolgheri
Italy; Tuscany; red: Montepulciano = Vino Nobile di Montepulciano, Maremma, Morellino di Scansano
Italy; Veneto; red: Valpolicella = Amarone = Amarone della Valpolicella = Ripasso, Bardolino
Italy; Veneto; white: Soave
Italy; Veneto; sparkling: Prosecco = Valdobbiadene = Conegliano Valdobbiadene
Italy; Lombardy; sparkling: Franciacorta
Italy; Trentino; sparkling: Trentodoc
Italy; Emilia-Romagna; sparkling: Lambrusco
Italy; Abruzzo; red: Montepulciano d'Abruzzo
Italy; Puglia; red: Primitivo di Manduria = Primitivo, Salice Salentino
Italy; Campania; red: Taurasi
Italy; Sicily;: Etna = Etna Rosso = Etna Bianco
Italy; Sicily; fortified: Marsala
Spain;; red: Rioja = La Rioja Alta, Ribera del Duero = Vega Sicilia
Spain;; red: Priorat = Priorato, Toro, Bierzo, Jumilla, Navarra, Montsant, Somontano
Spain;; white: Rías Baixas, Rueda, Valdeorras
Spain;; sparkling: Cava, Corpinnat
Spain;; fortified: Jerez = Sherry = Xérès = Manzanilla, Montilla-Moriles
Spain;;: Catalonia = Catalunya = Cataluña = Katalonien, Penedès, Canary Islands = Canarias = Tenerife, Gredos
Portugal;;: Douro, Dão, Alentejo, Bairrada, Lisboa, Setúbal
Portugal;; white: Vinho Verde
Portugal; Douro; fortified: Porto = Port = Portwein = Tawny = Tawny Port = Vintage Port = Ruby Port = Late Bottled Port
Portugal;; fortified: Madeira
Germany;; white: Mosel = Saar = Ruwer, Rheingau, Nahe, Pfalz, Rheinhessen, Franken = Franconia, Mittelrhein
Germany;;: Baden, Württemberg, Ahr
Austria;; white: Wachau, Kamptal, Kremstal, Wagram, Weinviertel
Austria;;: Burgenland, Styria = Steiermark = Südsteiermark, Vienna = Wien
Hungary;; sweet: Tokaj = Tokaji = Tokaji Aszú = Tokay = Tokaj-Hegyalja
Hungary;; red: Eger, Villány, Szekszárd
Greece;; white: Santorini
Greece;; red: Naoussa, Nemea
Lebanon;; red: Bekaa Valley = Bekaa
United States;;: California = Kalifornien = Californie, Oregon, Washington = Washington State, New York, Finger Lakes
United States; California;: Napa Valley = Napa, Sonoma = Sonoma County = Sonoma Coast, Russian River Valley, Paso Robles
United States; California;: Santa Barbara = Santa Barbara County, Santa Cruz Mountains, Sta. Rita Hills, Central Coast
United States; California; red: Stags Leap District, Oakville, Rutherford, Howell Mountain, Dry Creek Valley, Lodi
United States; Oregon;: Willamette Valley, Dundee Hills
United States; Washington;: Columbia Valley, Walla Walla = Walla Walla Valley
Australia;;: South Australia, Western Australia, Victoria, New South Wales, Tasmania
Australia; South Australia; red: Barossa = Barossa Valley, McLaren Vale, Coonawarra
Australia; South Australia;: Eden Valley, Clare Valley, Adelaide Hills
Australia; Western Australia;: Margaret River
Australia; Victoria;: Yarra Valley, Mornington Peninsula
Australia; New South Wales;: Hunter Valley
New Zealand;;: Marlborough, Central Otago, Hawke's Bay, Martinborough, Waipara, Kumeu
South Africa;;: Stellenbosch, Swartland, Constantia, Franschhoek, Paarl, Hemel-en-Aarde, Walker Bay, Elgin
Chile;;: Maipo = Maipo Valley = Valle del Maipo, Colchagua, Casablanca, Aconcagua, Maule, Leyda, Puente Alto
Argentina;;: Mendoza, Patagonia, Salta, Uco Valley = Valle de Uco, Luján de Cuyo
England;; sparkling: Sussex, Kent, Hampshire
Canada;;: Niagara Peninsula = Niagara, Okanagan Valley = Okanagan
"""
)
_LONGEST = max(len(name.split()) for name in _PLACES)
