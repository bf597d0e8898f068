"""Lists what shops write beside prices and on buttons, in the languages of wine shops.

The patterns are for folded text: lower case, without accents, and with spaces for hyphens.
"""

from __future__ import annotations

import re


def _any_of(*lines: str) -> re.Pattern[str]:
    return re.compile(rf"(?<!\w)(?:{'|'.join(lines)})(?!\w)")


FORMER_PRICE = _any_of(
    r"was|instead of|rrp|srp|msrp|list price|compare at|previously|originally|retail value|elsewhere",
    r"uvp|(?:an)?statt|vorher|bisher|fruher|au lieu de|avant|ancien prix|prix (?:conseille|public|barre)",
    r"invece di|anziche|prima|listino|antes|precio anterior|adviesprijs|tidigare|ord\.? ?pris|forpris",
)
_DELIVERY = (
    r"shipping|deliver(?:y|ed)|postage|p&p|\w*versand\w*|liefer\w+|porto(?:frei)?|livraison|frais de port|franco"
    r"|spedizion[ei]|consegna|envios?|portes|verzend\w*|bezorg\w+|fra[kg]t\w*|lever(?:ans|ing)|toimitus\w*"
    r"|dostaw\w+|doprav\w+"
)
_SAVING = r"sav(?:e|ings?)|discount|\w*spar(?:en|st|nis|a)?|rabatt|econom\w+|remise|risparmi\w*|ahorr\w+|bespaar"
SAVING = _any_of(_SAVING)
_LITRE_PRICE = r"(?:lit(?:er|re)|grund|jamfor\w*|enhe[dt]s)(?:preis|prijs|pris)|(?:per|pro|au|al|por) lit(?:re|er|ro)"
CHARGE = _any_of(_DELIVERY, _LITRE_PRICE)
NO_CHARGE = _any_of(r"free|\w*frei|\w+fri(?:tt)?|franco|delivered|lieferbar", rf"in[ck]l\.? (?:{_DELIVERY})")
# Before an amount, these say that it is not the product's price.
OTHER_AMOUNT = _any_of(
    _DELIVERY,
    _SAVING,
    r"orders?|over|above|spend|bestellwert|commande|ordin[ei]|pedidos?|deposit|pfand|consigne|statiegeld",
    _LITRE_PRICE,
    r"unit price|lowest|niedrigste\w*|plus bas",
    r"payments? of|instal+ments? of|raten|parcelas? de|cuotas? de|(?:monatlich|mtl|monthly|mensuel|mensual)\w*",
    r"gift (?:wrap\w*|box|card)|geschenk\w+|cadeau|regalo|total|subtotal",
)
# What shops count besides bottles. counts.py makes phrases of these.
NUMBER_WORDS = r"two|three|four|six|twelve|zwei|drei|vier|deux|trois|quatre|due|tre|quattro|dos|tres|cuatro|seis|drie"
TIMES = r"x|fois|mal|keer|veces|vezes|volte|ganger?"
INSTALMENTS = (
    r"instal+ments?|payments|\w*raten?|\w*zahlungen|mensualites|versements|echeances|paiements|pagamenti|cuotas|plazos"
    r"|pagos|mensualidades|msi|parcelas|prestacoes|termijnen|delen|\w*betal+n?ing[ae][nr]|rater|a[fv]drag|\w*eraa|erassa"
)
CREDIT = (
    r"interest free|zinsfrei\w*|sans frais|senza interessi|tasso zero|sin interes(?:es)?|(?:sem|com) juros|rentevrij\w*"
    r"|r[ae]ntefri\w*|instal+ments|raten(?:kauf|zahlung)?|cuotas|a plazos|parcelado|a rate|delbetal\w+"
    r"|klarna|afterpay|clearpay|scalapay|sezzle|affirm|cofidis|oney|sequra|aplazame|riverty|in3"
)
POINTS = r"(?:\w*(?:points?|punkte?n?|punt(?:i|os|en)|pontos|po[ae]ng|pistetta)|pts|miles)(?: (?:d[ei] )?f[ie]del\w+)?"
PAY = r"pay|(?:be)?zahlen?|paye[rz]|paga|pague|parcele|betaal|betala?|maksa"
EARN = r"(?:members )?(?:earn|collect|get)|sammel\w+|erhalten|gagne[rz]|guadagna|ottieni|gana|ganhe|spaar|\w*tj[ae]na?"
BEFORE_COUNT = (
    rf"{PAY}|split|into|or|oder|ou|o|of|eller|tai|in|en|em|i|up to|bis zu|jusqu'a|fino a|hasta|ate"
    r"|with|mit|avec|con|com|met|med|from|ab|des|desde|vanaf|fran?"
)
PER_MONTH = (
    r"(?:(?:per|pro|par|por|pr|im|al?|ao|i|om)\W+|(?<=/) ?)"
    r"(?:month|mo|monat|mois|mes|mese|maand|mnd|man[ae]d(?:en)?|man|md|kk)\b|(?:monthly|monatlich|mensuales|mensili)\b"
)
# Beside these, a number is one of bottles whatever follows it: “if 6 are ordered”.
PURCHASE = _any_of(
    r"buy\w*|bought|order\w*|\w*kauf\w*|bestel\w+|ach[ae]t\w*|acquist\w+|compr[ae]\w*|kj?o[pb]\w*|zakup\w*"
)
# After a number, these leave it a number of bottles: “6 or more”, “6 for €40 each”.
AFTER_BOTTLE_COUNT = (
    r"x|er|or|oder|ou|o|of|eller|tai|lub|and|und|et|for|fur|pour|per|por|voor|at|a|to|bis|mixed|assort\w+"
)
PER_UNIT = re.compile(
    r"(?:/|(?:per|pro|par|por|je|al|le|a)\b) ?(?:1 ?|100 ?)?(?:l|lt|ltr|lit(?:er|re|ro)|ml|month|mo|monat|mois)\b"
)
# Right after an amount, these say so too.
OTHER_AMOUNT_AFTER = re.compile(
    rf"[^\w+(,.|]*(?:(?:for|de|di|frais|spese|gastos) )*(?:{_DELIVERY}|off|rabatt|gespart|reduction|remise|sconto"
    r"|descuento|korting|deposit|pfand|voucher|gutschein|achats?|d'achats?|bestellwert|mtl)\b"
    rf"|[^\w(]*{PER_UNIT.pattern}"
)
_DAYS = r"day|tag|jour|giorn|dia|dien|dag|dan|dn|paiv|paev|nap|zil|ημερ|дн"
# In the EU, a reduced price comes with the lowest price of the last 30 days.
THIRTY_DAYS = re.compile(rf"(?<![0-9.,])30\.? ?(?:\w+ )?(?:{_DAYS})")
_MONTHS = r"jan|fe[bv]|ma[riy]|a[pv]r|ju[nli]|aug|sep|o[ck]t|nov|de[cz]"
TIME = rf"{_DAYS}|time|zeit|year|jahr|ans?\b|h\b|hour|heure|stunde|week|woche|{_MONTHS}"
# Not every buyer of one bottle gets a price with one of the next three.
MEMBERS = _any_of(
    r"(?!remem)\w*(?:member|membr[eo]|miembr|mitglied|medlem|jasen|czlonk|[ck]lub)\w*",
    r"subscri\w+|loyalty|(?<!fair )trade|angels?|vip|(?:new|registered) customers?|first order",
    r"(?:when|if) you (?!like|love)\w+",
    r"(?:stamm|neu)kunde\w*|abo|adherents?|abonn\w+|fidelite|nouveaux clients|soci[oe]?s?|leden\w*|clen[ysu]\w*",
)
CODE = _any_of(r"\w*code|codice|codigo|kod\w*|coupon|voucher|gutschein\w*|card|carte|\w*karte|tesser\w+|tarjeta|mix\w*")
_SEVERAL = rf"(?:[2-9]|[1-9][0-9]|three|six|twelve)(?![0-9]|[.,/:][0-9]|\.? ?(?:%|[€$£]|[cm]?l\b|{TIME}))"
AT_LEAST = _any_of(
    rf"(?:from|buy|any|mix|ab|des|a partire? d[ea]|desde|vanaf|fran?|od|par) {_SEVERAL}",
    r"(?:[2-9]|12|24) ?\+|or more|multi ?buy|staffel\w*|abnahme|mixed (?:case|dozen|six)",
)
_BOTTLES = (
    r"(?:bo[tu]|btl|but|fl|garraf|lahv|pull|palack|sticl|stuc?k|stk|pcs|piece|pezz|szt|unit|unid)\w*"
    r"|wines|weine?n?|vins|vin(?:i|os|hos|er)|wijnen|st|kpl|ks|kus\w*"
    r"|uveg|boc[ae]|steklen\w+|pudel\w*|sise|φιαλ\w+|бутыл\w+"
)
BOTTLES = _any_of(rf"{_SEVERAL} ?(?:{_BOTTLES})")
COUNTED = rf"{_BOTTLES}|bts?|un?ds?|un|pz\w*|magnums|cases|boxes|packs|[ck]artons|caisses|coffrets|kisten|cajas|caixas"
# Right before or behind a number of bottles, these say that so many are left.
LEFT_BEFORE = (
    r"only|last|nur|noch|letzten?|plus que|(?:il )?(?:ne )?reste(?: que)?|dernier\w*|seulement|solo|apenas"
    r"|kun|endast|slechts|ultim[aeio]s?|quedan?|resta(?:m|no)?"
    r"|rimangono|laatste|nog(?: maar)?|si[sd]+t[ae]|ostatnie|(?:[ie]n )?stock|\w*bestand|voorraad"
)
LEFT_BEHIND = (
    r"left|remaining|[ie]n stock|(?:auf|i|pa) lager|ubrig|restant\w*|rimast\w|op voorraad|kvar|tilbage|igjen"
    r"|available|verfugbar|disponi?bi?l[ei]s?"
)
CASE = _any_of(
    r"cases?|\w*box|\w*pack\w*|\w*[ck]arton\w*|caisses?|cass[ae]|cajas?|caixas?|\w*kist(?:en?)?|coffret|doos|kasser?",
    r"\w*lada|laatikko|owc|ohk|cbo|lote?|set|kit|bundle|\w*paket|colis|conditionnement|confezione|estuche",
    r"inhalt|contenu|formato?|size",
)
MINIMUM = _any_of(r"min|minim\w+|mindest\w+|(?:sold|vend\w+|verkauf\w*|abgabe|saljs)(?=.*[0-9])")
NOT_MEMBERS = re.compile(r"\b(?:non|nicht|niet|no\b|ikke|icke) ?\w+")
# Followed by words that we do not know, these say for whom a price is, or with what.
FOR_OR_WITH = _any_of(r"for|fur|pour|para|voor|dla|gli|with|use|mit|avec|con|com|met|med|bei|bij|vid|ved|przy|ab")
# “With 25% off” and “con sconto del 25%” name the reduction itself.
_DISCOUNT_OF = rf"(?:{_SAVING}|sconto|descuento|desconto) (?:del?|of|von) "
WITH_REDUCTION = re.compile(rf"{FOR_OR_WITH.pattern} (?=(?:{_DISCOUNT_OF})?[0-9.,]+ ?%)")
# Numbers and members in such a text have nothing to do with the price beside it.
ASIDE = _any_of(
    _DELIVERY,
    r"stock|left|lager|voorraad|dostepn\w+|max\w*|also|auch|aussi|extra|points?|\w*punkte|punt\w+|newsletter|pay\w*",
)
# Words that say no more than that an amount is the price.
PRICE_LABEL = _any_of(
    r"\w*(?:price|preis|prijs|pris)e?|prix|prezzo|precio|preco|cena|hinta|our|your|unser|ihr|notre|votre|sale|regular",
    r"normaler|current|is|now|only|nur|jetzt|online|each|single|einzel\w+",
    r"per|pro|je|par|por|a|la|al|le|de|unit\w*|stuck|stk?",
    rf"{_DELIVERY}|free|plus|in[ck]l|ex[ck]l?|zzgl|hors",
)
# Words that bring in a reduced price, as in “De R$ 120 por R$ 72”.
NOW = r"now|jetzt|nur|maintenant|ahora|ora|adesso|agora|por|voor|nu|na|nå|nyt"
SALE_LABEL = _any_of(
    NOW,
    r"seulement|solo|apenas|slechts|kun|endast|vain|promo\w*|offer|special|\w*angebot|aktion|soldes?|off?erta|aanbieding",
    r"actie|tilbud|rea|tarjous",
)
# A line with these offers a case beside the bottle, or is about something else.
ANOTHER_OFFER = _any_of(
    _DELIVERY,
    r"also|or|available|save|discount|free|stock|left|produc\w+|max\w*|limit\w*|auch|oder|erhaltlich|verfugbar|lager|noch",
    r"rabatt|aussi|egalement|ou|disponibles?|remise|offerte?s?|anche|disponibil[ei]|sconto|tambien|descuento|ook|gratis",
)
SOLD_BY = _any_of(r"sold|only|minimum|nur|verkauf\w*|abgabe|vendue?s?|uniquement|solo|vendut[oi]|vende|alleen|saljs")
PER_CASE = _any_of(
    r"(?:per|pro|je|la|le|par|por|al?|for (?:a|one|the)) "
    r"(?:case|box|[ck]artone?|kiste|caisse|cassa|caja|caixa|doos|lada|kasse)",
)
TAX_ADDED = _any_of(r"(?:vat|gst) (?:will be|is) (?:added|charged)")
ALL_PRICES = re.compile(
    r"^\*|\b(?:prices|preise|preisangaben|(?:les|nos) (?:prix|tarifs)|prezzi|precios|precos|prijzen|priser|hinnat)\b"
)
BUY = _any_of(
    r"add to (?:\w+ )?(?:cart|basket|bag|case|order)|buy|pre ?order",
    r"\w*warenkorb|kaufen|\w*bestellen|panier|acheter|carrello|acquista|carrito|cesta|comprar",
    r"carrinho|winkel\w+|\w*korg(?:en)?|\w*kurv(?:en)?|kop|\w*koriin|koszyka|kosiku",
)
SOLD_OUT = _any_of(
    r"sold ?out|out of stock|unavailable|(?:not|no longer) (?:available|in stock)|(?:notify|email) me when",
    r"ausverkauft|vergriffen|ausgetrunken|nicht (?:mehr )?(?:verfugbar|lieferbar|vorratig|auf lager)",
    r"epuisee?s?|rupture|indisponi(?:ble|vel)|(?:non|no|plus) (?:disponi?bi?le|en stock)|esaurit[oa]|agotado|esgotado",
    r"sin (?:stock|existencias)|uitverkocht|niet (?:op voorraad|leverbaar|beschikbaar)|slutsald|slut i lager",
    r"(?:fora de|sem) (?:estoque|stock)|nao disponivel|[ae]s?gotada|fuera de stock|hors stock|fuori stock|non in stock",
    r"niet meer (?:op voorraad|leverbaar|beschikbaar)|(?:ikke|inte|ej) (?:pa|i) lager|tillfalligt slut|slut pa lager",
    r"ei (?:varastossa|saatavilla)|loppu varastosta|tilapaisesti loppu|brak w magazynie|discontinued",
    r"u[dt]solgt|loppuunmyyty|wyprzedan[eoy]|niedostepny|vyprodano|elfogyott",
)
NOT_YET_SOLD_OUT = re.compile(
    r"\b(?:almost|nearly|until|fast|bald|bijna|bientot|presque|jusqu.a|sauf|quasi|casi|quase|snart|nastan|nesten)"
    rf" (?:en |la )?{SOLD_OUT.pattern}"
)
# What can be unavailable while the bottle is for sale. “Collection” alone is also in the names of wines.
SERVICE = _any_of(
    r"pick ?up|collect|(?:for|store) collection|^\W*collection(?=\W+(?:is|currently|not|unavailable))|in stores?",
    r"\w*abholung|filiale|retrait|en magasin|ritiro|retirada|recogida|afhalen|with (?:any )?other (?:discount|offer)s?",
)
BY_POST = _any_of(_DELIVERY, r"online|en ligne")
IN_STOCK = _any_of(
    r"in stock|auf lager|lieferbar|vorratig|en stock|disponibile|disponible|op voorraad|i lager|pa lager",
)
STOCK_LABEL = _any_of(r"availability|verfugbarkeit|disponibilit[ea]|disponibilidade?|beschikbaarheid")
OTHER_PRODUCTS = _any_of(
    r"related|similar\w*|also (?:like|bought|viewed)|recommend\w*|recently viewed|more from",
    r"ahnliche\w*|empfehl\w+|kauften auch|gefallen|aimerez|similaires",
    r"correlati|simili|piacer\w+|relacionados|gustar\w*|gerelateerde",
)
# Magento marks up the cheapest variant as the price, and only the text says so. This one is for text as it is written.
FROM_PRICE = re.compile(
    r"\W*(?:as low as|(?:price[sd]? |starting )?from|starting at"
    r"|ab|[aà] partir de|d[eè]s|a partire da|da|desde|vanaf)\b\W*(?:[a-z]{1,3}\W*)?[0-9]",
    re.IGNORECASE,
)
