"""Bottle sizes and packs, a row for each way they are written."""

import contextlib
import signal

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from pricing.names.bottle_sizes import (
    KNOWN_ML,
    MAX_PACK,
    Packing,
    UnclearSizeError,
    counts_only_original_case,
    find_packing,
    read_packing,
)
from pricing.names.listed import read_listing

SIZES = [
    # measured
    ("75cl", 1, 750),
    ("75 cl", 1, 750),
    ("75CL", 1, 750),
    ("75.0 cl", 1, 750),
    ("７５cl", 1, 750),
    ("75-cl", 1, 750),
    ("0.75 L", 1, 750),
    ("0,75 L", 1, 750),
    ("0,75l", 1, 750),
    ("7.5 dl", 1, 750),
    ("750 ml", 1, 750),
    ("750ml.", 1, 750),
    ("(750ml)", 1, 750),
    ("750 millilitres", 1, 750),
    ("37.5cl", 1, 375),
    ("37,5 cl", 1, 375),
    ("375ml", 1, 375),
    ("50cl", 1, 500),
    ("62cl", 1, 620),
    ("18.75cl", 1, 187),
    ("187ml", 1, 187),
    ("187.5 ml", 1, 187),
    ("20cl", 1, 200),
    ("1L", 1, 1000),
    ("1 Litre", 1, 1000),
    ("1 liter", 1, 1000),
    ("1 lt", 1, 1000),
    ("1.5L", 1, 1500),
    ("1,5 L", 1, 1500),
    ("1.500 L", 1, 1500),
    ("150cl", 1, 1500),
    ("1500 ml", 1, 1500),
    ("1,500 ml", 1, 1500),
    ("1.500 ml", 1, 1500),
    ("3.0L", 1, 3000),
    ("3,000ml", 1, 3000),
    ("12 L", 1, 12000),
    ("375 cc", 1, 375),
    ("1.500 c.c.", 1, 1500),
    ("750 cm³", 1, 750),
    ("750 mililitros", 1, 750),
    ("1,5 lts.", 1, 1500),
    ("1.125 lt", 1, 1125),
    ("0,5 л", 1, 500),
    ("1/2 litro", 1, 500),
    ("3/4 lt", 1, 750),
    ("x 750 ml", 1, 750),
    ("x 75 cl", 1, 750),
    ("x375ml", 1, 375),
    ("x1.5lt", 1, 1500),
    ("x 3 lt", 1, 3000),
    ("25.4 oz", 1, 750),
    ("12 fl. oz.", 1, 355),
    ("16.9 fl oz", 1, 500),
    # without a unit
    ("750", 1, 750),
    ("750.0", 1, 750),
    ("75", 1, 750),
    ("37,5", 1, 375),
    ("0.75", 1, 750),
    ("1500", 1, 1500),
    ("150", 1, 1500),
    ("1,5", 1, 1500),
    # named
    ("bottle", 1, 750),
    ("Bottle", 1, 750),
    ("Bouteille", 1, 750),
    ("Flasche", 1, 750),
    ("btl", 1, 750),
    ("1 bottle", 1, 750),
    ("bottle 75cl", 1, 750),
    ("375ml bottle", 1, 375),
    ("Half", 1, 375),
    ("Half bottle", 1, 375),
    ("half-bottle", 1, 375),
    ("1/2 bottle", 1, 375),
    ("½ bottle", 1, 375),
    ("½", 1, 375),
    ("Halbe Flasche", 1, 375),
    ("media botella", 1, 375),
    ("meia garrafa", 1, 375),
    ("halve fles", 1, 375),
    ("Demi", 1, 375),
    ("Demie", 1, 375),
    ("demi-bouteille", 1, 375),
    ("Demi (37.5cl)", 1, 375),
    ("Quarter bottle", 1, 187),
    ("Clavelin", 1, 620),
    ("Magnum", 1, 1500),
    ("Magnum (1.5L)", 1, 1500),
    ("magnum 150 cl", 1, 1500),
    ("Double Magnum", 1, 3000),
    ("double-magnum", 1, 3000),
    ("Jéroboam 3L", 1, 3000),
    ("Jeroboam (5 L)", 1, 5000),
    ("Réhoboam", 1, 4500),
    ("Mathusalem", 1, 6000),
    ("Methuselah", 1, 6000),
    ("Impériale", 1, 6000),
    ("Salmanazar", 1, 9000),
    ("Balthazar", 1, 12000),
    ("Nebuchadnezzar", 1, 15000),
    ("Piccolo 20cl", 1, 200),
    ("5L Box", 1, 5000),
    # packs
    ("6 x 75cl", 6, 750),
    ("6x75cl", 6, 750),
    ("6 X 75 CL", 6, 750),
    ("6×75cl", 6, 750),
    ("6*75cl", 6, 750),
    ("1 x 75cl", 1, 750),
    ("12 x 750ml bottles", 12, 750),
    ("12/750ml", 12, 750),
    ("75cl x 6", 6, 750),
    ("75cl (case of 6)", 6, 750),
    ("75cl, 6-pack", 6, 750),
    ("24 x 37,5 cl", 24, 375),
    ("6 x 1.5L", 6, 1500),
    ("3 x 1,5 L", 3, 1500),
    ("2 x 6 x 75cl", 12, 750),
    ("2 x 6 bottles", 12, 750),
    ("6 bottles", 6, 750),
    ("6 btls", 6, 750),
    ("6 bouteilles", 6, 750),
    ("6 Magnums", 6, 1500),
    ("6 x Magnum", 6, 1500),
    ("3 double magnums", 3, 3000),
    ("12 halves", 12, 375),
    ("12 half bottles", 12, 375),
    ("12 x half bottle", 12, 375),
    ("case of 6", 6, 750),
    ("case of 6 Magnums", 6, 1500),
    ("Case of 12 x 75cl", 12, 750),
    ("case of 12 75cl", 12, 750),
    ("6 bottle case", 6, 750),
    ("box of 3", 3, 750),
    ("caisse de 6 bouteilles", 6, 750),
    ("carton de 12", 12, 750),
    ("Karton 6 Flaschen", 6, 750),
    ("6er OHK", 6, 750),
    ("OWC6", 6, 750),
    ("OWC 6", 6, 750),
    ("6 OWC", 6, 750),
    ("OWC12x75cl", 12, 750),
    ("6x75cl OWC", 6, 750),
    ("OWC 6 x 75cl", 6, 750),
    ("6 x 75cl case of 6", 6, 750),
    ("6 pack", 6, 750),
    ("pack of 6", 6, 750),
    ("x6", 6, 750),
    ("x 6 x 750 ml", 6, 750),
    ("x 750 ml x 6", 6, 750),
    ("caja x 6 x 750 cc", 6, 750),
    ("x 4 und 187 ml", 4, 187),
    ("750 cc x 6u", 6, 750),
    ("6 unidades 750 cc", 6, 750),
    ("caixa 6 garrafas", 6, 750),
    ("dozen", 12, 750),
    ("half dozen", 6, 750),
    ("dozen magnums", 12, 1500),
]
REFUSED = [
    ("", "bottle size is missing"),
    ("6", "unit is missing"),
    ("300", "unit is missing"),
    ("2000", "unit is missing"),
    ("74", "unit is missing"),
    ("6 75cl", "more than a size"),
    ("Standard", "more than a size"),
    ("Default Title", "more than a size"),
    ("23 oz", "no bottle of this size"),
    ("1er", "more than a size"),
    ("75cl in bond", "more than a size"),
    ("75cl per bottle, case of 6", "more than a size"),
    ("٧٥cl", "more than a size"),
    ("Red", "more than a size"),
    ("case", "number of bottles in the case"),
    ("OWC", "number of bottles in the case"),
    ("1.5L Box", "number of bottles in the case"),
    ("Kiste", "number of bottles in the case"),
    ("Magnum OWC", "number of bottles in the case"),
    ("case of 75cl", "number of bottles in the case"),
    ("case 75cl", "number of bottles in the case"),
    ("Jéroboam", "3000 ml or 4500 ml or 5000 ml"),
    ("Piccolo", "187 ml or 200 ml"),
    ("Magnum 75cl", "two sizes"),
    ("75cl 150cl", "two sizes"),
    ("half magnum", "two sizes"),
    ("Jeroboam 6L", "two sizes"),
    ("750cl", "no bottle of this size"),
    ("75l", "no bottle of this size"),
    ("7.5cl", "no bottle of this size"),
    ("75.5cl", "no bottle of this size"),
    ("37.59cl", "no bottle of this size"),
    ("1 ml", "no bottle of this size"),
    ("6 x 75cl, case of 12", "different pack sizes"),
    ("12 bottles OWC6", "different pack sizes"),
    ("0 x 75cl", "1 to 144"),
    ("200 x 75cl", "1 to 144"),
    ("999 bottles", "1 to 144"),
    ("75cl" + " " * 500, "more than 500"),
]
IN_TITLES = [
    ("Ch. Montrose 2016", None, "ch. montrose 2016"),
    ("Ch. Montrose 2016 6x75cl OWC", (6, 750), "ch. montrose 2016"),
    ("Ch. Montrose 2016 OWC6", (6, 750), "ch. montrose 2016"),
    ("2016 Magnum Ch. Montrose", (1, 1500), "2016 ch. montrose"),
    ("Ch. Montrose, 2016, Half Bottle", (1, 375), "ch. montrose, 2016,"),
    ("Krug Grande Cuvée NV (Magnum)", (1, 1500), "krug grande cuvee nv ( )"),
    ("Tokaji Aszú 5 Puttonyos 50cl", (1, 500), "tokaji aszu 5 puttonyos"),
    ("Penfolds Bin 389", None, "penfolds bin 389"),
    ("Chablis 1er Cru Vaillons 2019", None, "chablis 1er cru vaillons 2019"),
    ("Ch. Léoville-Las Cases 2015", None, "ch. leoville las cases 2015"),
    ("Léoville Las Cases, case of 6", (6, 750), "leoville las cases,"),
    ("Soldera Case Basse 2012 75cl", (1, 750), "soldera case basse 2012"),
    ("Balthasar Ress Riesling 2022 Magnum", (1, 1500), "balthasar ress riesling 2022"),
    ("Chablis 1er Cru Vaillons 6er Karton", (6, 750), "chablis 1er cru vaillons"),
    ("Ch. Montrose * 2016", None, "ch. montrose * 2016"),
    ("Pol Roger Demi-Sec", None, "pol roger demi sec"),
    ("Moët Impérial Brut", None, "moet imperial brut"),
    ("Can Aldana Blanc 2022", None, "can aldana blanc 2022"),
    ("Duval-Aubert Non Dosé", None, "duval aubert non dose"),
    ("Hollin Pinot Noir Can 250ml", (1, 250), "hollin pinot noir can"),
    ("Half Moon Bay", None, "half moon bay"),
    ("Ch. Montrose 2016 Impériale", None, "ch. montrose 2016 imperiale"),
    ("Ch. Montrose 2016 - Case/6 Btl", (6, 750), "ch. montrose 2016"),
    ("Duval Collection 245 - Case of 6", (6, 750), "duval collection 245"),
    ("Ch. Montrose 2016, 6 bottles in original wooden case", (6, 750), "ch. montrose 2016,"),
    ("Duval Brut MEZZE", (1, 375), "duval brut"),
    ("Mezza Luna Rosso", None, "mezza luna rosso"),
    ("Rivetto Barolo 2018 MG", (1, 1500), "rivetto barolo 2018"),
    ("Rivetto Barolo '12 Magnum", (1, 1500), "rivetto barolo '12"),
    ("MG Cellars Merlot", None, "mg cellars merlot"),
    ("Rivetto Moscato 2021 0,375", (1, 375), "rivetto moscato 2021"),
    ("Rivetto Moscato 6 x 0,75", (6, 750), "rivetto moscato"),
    ("Rivetto Barolo LT 1,5", (1, 1500), "rivetto barolo"),
    ("Rivetto Vin Santo cl.50", (1, 500), "rivetto vin santo"),
    ("Rivetto Chianti Cl. 2019", None, "rivetto chianti cl. 2019"),
    ("Hollin Riesling 0,5% vol", None, "hollin riesling 0,5% vol"),
    ("2015 L’Enclos", None, "2015 l'enclos"),
    ("2015 L de Lestage", None, "2015 l de lestage"),
    ("Lestage (1.5 Liter Magnum - OWC) 2016", (1, 1500), "lestage ( ) 2016"),
    ("Lestage 2016 (2-bottle limit per customer)", None, "lestage 2016 ( )"),
    ("Lestage 2016 Magnum, max. 3 bottles per customer", (1, 1500), "lestage 2016 ,"),
    ("L'Oca Bianca", None, "l'oca bianca"),
    ("La Caja Alta 2019", None, "la caja alta 2019"),
    ("Rivetto Brut Demi-Long", None, "rivetto brut demi long"),
    ("Vino Aldana Malbec 2019 x 750 ml.", (1, 750), "vino aldana malbec 2019"),
    ("Ferrand Syrah Bag in Box 3 l", (1, 3000), "ferrand syrah bag in box"),
    ("Kit 3 Garrafas Aldana 750ml", (3, 750), "aldana"),
    ("Kit's Field Chardonnay", None, "kit's field chardonnay"),
    ("Vino Aldana Privada x1.5lt", (1, 1500), "vino aldana privada"),
    ("Vino Aldana 120 x 375 ml", (1, 375), "vino aldana 120"),
    ("Vino Aldana 12 x 375 ml", (12, 375), "vino aldana"),
    ("Solenne Tawny 12 x 750 ml", (12, 750), "solenne tawny"),
    ("Solenne Tawny 10 Years 6 x 750 ml", (6, 750), "solenne tawny 10 years"),
    ("Aldana Syrah375ml", (1, 375), "aldana syrah"),
    ("Aldana Syrah bot.37,5cl", (1, 375), "aldana syrah bot."),
    ("Aldana Syrah 2019/375ml", (1, 375), "aldana syrah 2019/"),
    ("Hollin Syrah .375L", (1, 375), "hollin syrah"),
    ("Rivetto Chianti 2019 CC", None, "rivetto chianti 2019 cc"),
    ("Lestage Cuvée 12 Un Jour", None, "lestage cuvee 12 un jour"),
    ("Clos Mogador 1999 12 bottles", (12, 750), "clos mogador 1999"),
]


@pytest.mark.parametrize("title", ["Solenne Tawny 10 x 750 ml", "Solenne Tawny 40 x75cl"])
def test_the_age_of_a_tawny_is_no_case(title):
    with pytest.raises(UnclearSizeError, match="one bottle or for several"):
        find_packing(title)


def test_the_examples_are_unique():
    texts = [row[0] for row in SIZES + REFUSED]
    assert len(texts) >= 150
    assert len(set(texts)) == len(texts)


@pytest.mark.parametrize(("text", "pack", "size_ml"), SIZES)
def test_sizes_and_packs_are_read(text, pack, size_ml):
    assert read_packing(text) == Packing(pack, size_ml)
    assert read_packing(f"  {text.upper()} ") == Packing(pack, size_ml)


@pytest.mark.parametrize(("text", "why"), REFUSED)
def test_unclear_sizes_are_refused_with_the_reason(text, why):
    with pytest.raises(UnclearSizeError, match=why):
        read_packing(text)


@pytest.mark.parametrize(("title", "packing", "rest"), IN_TITLES)
def test_a_size_is_found_in_a_title(title, packing, rest):
    assert find_packing(title) == (packing and Packing(*packing), rest)


@pytest.mark.parametrize(
    "title",
    [
        "Ch. Montrose 2016 OWC",
        "Ch. Montrose 2016 (2, 1.5 Liter Magnum in OWC)",
        "Ch. Montrose 2016, la caisse bois",
        "Krug Jéroboam",
        "Combo Aldana 750ml",
        "Kit Chardonnay 750ml",
        "Krug Magnum 75cl",
        "Krug case 6x75cl 12 pk",
    ],
)
def test_a_title_with_an_unclear_size_is_not_read(title):
    with pytest.raises(UnclearSizeError):
        find_packing(title)


@pytest.mark.parametrize(
    "title", ["Pinot Noir Can", "Rosé (can) 2022", "Rosé Cans 4 pack", "Rosé en canette", "Shiraz Pouch"]
)
def test_a_can_or_pouch_without_a_size_is_no_standard_bottle(title):
    with pytest.raises(UnclearSizeError, match="can, pouch or keg"):
        find_packing(title)


@pytest.mark.parametrize(
    "size",
    [
        *("690 cc", "x 375", "375", "3/8", "375 mll", "1500 cmc", "500毫升", "6bx75cl", "2019,375ml", "1 gallon"),
        *("Liter", "medio litro", "Bag in Box", "botellón", "mini bottle", "sixpack", "700 grs", "1 kg"),
    ],
)
def test_a_listing_with_a_size_that_we_cannot_read_gets_no_default(size):
    assert read_listing(f"Aldana Syrah {size}").unclear.startswith("size: ")


@pytest.mark.parametrize(
    "words",
    ["Bin 375", "1500 Acres", "No. 500", "2015 L’Enclos", "2019 G. Morel", "14 gr", "45 g/l", "Litrozzo", "Brick Kiln"],
)
def test_other_numbers_and_words_are_no_size(words):
    listed = read_listing(f"Hollin Syrah {words}")
    assert (listed.packing, listed.unclear) == (None, "")


@pytest.mark.parametrize("size", ["", "75cl"])
@pytest.mark.parametrize("title", ["Seleção 3 Vinhos Tintos", "Our 4 Italian Reds 750ml", "Herbstfreude 6 Rotweine"])
def test_a_set_is_no_bottle_whatever_the_shop_calls_it(title, size):
    assert read_listing(title, size=size).unclear == "size: This may be a set of several wines."


@pytest.mark.parametrize(
    "title",
    [
        "Hollin Wines Syrah 2012",
        "Bin 2 Hollin Wines",
        "Syrah 2012 Hollin Wines",
        "Cuvée N°7 Aubert Vins",
        "No. 5 Hollin Wines",
        "Solenne 7 Les Vins de Ferrand",
        "Pinto 10 Anos Vinhos do Porto",
    ],
)
def test_a_producer_named_wines_is_no_set(title):
    assert read_listing(title).unclear == ""


@pytest.mark.parametrize(
    ("case", "is_only_sign"),
    [
        *(("(OWC 6)", True), ("OWC6", True), ("75cl CBO 12", True)),
        *(("6-Pack OWC", False), ("OWC 6 x 75cl", False), ("OWC 3 bottles", False), ("6x75cl (OWC 6)", False)),
        ("Case of 6", False),
    ],
)
def test_an_original_case_alone_does_not_say_what_is_sold(case, is_only_sign):
    assert counts_only_original_case(f"Lestage 2016 {case}") is is_only_sign


def test_a_field_settles_a_size_that_we_cannot_read():
    listed = read_listing("Hollin Riesling Liter 2021", size="1 l")
    assert (listed.packing, listed.unclear) == (Packing(1, 1000), "")


@pytest.mark.parametrize("template", ["{}", "Ch. Montrose 2016 {}", "{} Ch. Montrose"])
def test_a_case_or_another_size_never_passes_for_a_bottle(template):
    """Also where the words are not understood: then they stay in the name, which is then another one."""
    name = find_packing(template.format(""))[1]

    def passes_for_a_bottle(text):
        try:
            packing, rest = find_packing(template.format(text))
        except UnclearSizeError:
            return False
        return packing in (None, Packing(1, 750)) and rest == name

    others = [text for text, pack, size in SIZES if (pack, size) != (1, 750)]
    assert [text for text in others if passes_for_a_bottle(text)] == []


@pytest.mark.slow
@settings(deadline=None)
@given(
    st.text(alphabet="0123456789 .,x/×*½clmdt()-caseofbottlemagnumhalfowc\n\u00e9", max_size=80) | st.text(max_size=80)
)
def test_any_text_gives_a_known_size_or_is_refused(text):
    for read in (read_packing, lambda text: find_packing(text)[0] or Packing(1, 750)):
        try:
            found = read(text)
        except UnclearSizeError:
            continue
        assert found.size_ml in KNOWN_ML
        assert 1 <= found.pack <= MAX_PACK


@pytest.fixture
def deadline():
    def expired(*_):
        raise TimeoutError("the pattern looks at letters again and again")

    before = signal.signal(signal.SIGALRM, expired)
    signal.alarm(60)
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, before)


@pytest.mark.usefixtures("deadline")
@pytest.mark.parametrize("piece", ["1 x ", "1x", "6 ", "case of ", "1/", "75cl x ", "half ", "1 1 1 "])
def test_reading_is_fast_for_malicious_texts(piece):
    for read in (read_packing, find_packing):
        with contextlib.suppress(UnclearSizeError):
            read((piece * 500)[:500])
