"""Tests how the terms of a price are read from titles, headers, cells and variants."""

import pytest

from pricing.names.details import sort_options
from pricing.names.listed import read_listing
from pricing.names.stated_terms import NO_TERMS, StatedTerms, split_terms, split_title
from pricing.terms import Basis

IN_BOND = StatedTerms(Basis.IN_BOND, "excluded")
EN_PRIMEUR = StatedTerms(Basis.EN_PRIMEUR)
WITH_TAX, WITHOUT_TAX, GIFT_BOX = StatedTerms(tax="included"), StatedTerms(tax="excluded"), StatedTerms(gift_box=True)
PHRASES = {
    IN_BOND: "In Bond; in-bond; Under Bond; IB; ex duty & VAT; sous douane; unverzollt",
    EN_PRIMEUR: "En Primeur; Primeur; Subskription; in Subskription; Futures; Futures Pre-Sale;"
    " venta en primeur; voorinschrijving",
    StatedTerms(Basis.EN_PRIMEUR, "excluded"): "En Primeur, In Bond; Primeur (HT)",
    StatedTerms(Basis.EN_PRIMEUR, "included"): "Subskription inkl. MwSt.",
    WITH_TAX: "Duty Paid; DP; inc VAT; incl. duty and VAT; Duty & VAT paid; VAT included; inkl. 19% MwSt.; TTC;"
    " TVA comprise; IVA inclusa; IVA incluido; con IVA; incl. btw; inkl. moms; inkl. mva; sis. alv; brutto",
    WITHOUT_TAX: "ex VAT; ex-VAT; excl. V.A.T.; +VAT; plus VAT; Duty Paid ex VAT; VAT not included; zzgl. MwSt.; netto;"
    " HT; hors taxes; HTVA; IVA esclusa; + IVA; sin IVA; IVA no incluido; excl. BTW; exkl. moms; ekskl. mva; alv 0%",
    GIFT_BOX: "Gift Box; in a gift box; Gift Boxed; w/Giftbox; mit Geschenkverpackung; sous étui; Coffret; astucciato;"
    " con estuche; in geschenkdoos; i presentförpackning; gaveæske; gaveeske; lahjapakkaus",
    NO_TERMS: "no gift box; ohne Geschenkkarton; sans étui",
}
CASES = [(phrase.strip(), terms) for terms, phrases in PHRASES.items() for phrase in phrases.split(";")]


@pytest.mark.parametrize(("phrase", "terms"), CASES)
def test_terms_are_read_from_variants_and_titles(phrase, terms):
    assert split_terms(phrase) == (terms, "")
    for title in (f"Clos Fourtet 2016 {phrase}", f"Clos Fourtet 2016 - {phrase}", f"Clos Fourtet 2016 [{phrase}]"):
        assert split_title(title) == (terms, "Clos Fourtet 2016")


@pytest.mark.parametrize(
    ("label", "terms", "rest"),
    [
        ("Price IB", IN_BOND, "Price"),
        ("Bond price (£)", IN_BOND, "price (£)"),
        ("Prix HT", WITHOUT_TAX, "Prix"),
        ("Nettopreis", WITHOUT_TAX, ""),
        ("Ex. tax", WITHOUT_TAX, ""),
        ("Inc. tax", WITH_TAX, ""),
        ("6 x 75cl / Duty Paid", WITH_TAX, "6 x 75cl"),
        ("Magnum", NO_TERMS, "Magnum"),
    ],
)
def test_the_rest_of_a_label_stays(label, terms, rest):
    assert split_terms(label) == (terms, rest)


@pytest.mark.parametrize(
    "title",
    [
        "Bond Quella 2016",
        "2016 Bond St. Eden",
        "Bond - Vecina - 2018",
        "DP Rosé 2008",
        "2012 DP Vintage Brut",
        "Beaujolais Primeur 2025",
        "Beaujolais Nouveau 2025 (en primeur)",
        "Côtes Catalanes Primeur Syrah",
        "Tyrrell's Vat 1 Semillon 2017",
        "Weingut Gross Sauvignon 2021",
        "Coffret de 3 Rieslings",
        "Rye Whiskey Bottled in Bond",
        "Hollin Barossa Futures 2019",
        "Ivan Dolac 2019",
    ],
)
def test_names_are_not_terms(title):
    assert split_title(title) == (NO_TERMS, title)


@pytest.mark.parametrize(
    ("title", "fields", "terms", "tax"),
    [
        ("Clos Fourtet 2016 ex VAT", {}, "ex_vat", "excluded"),
        ("Clos Fourtet IB", {"vintage": "2016"}, "in_bond", "excluded"),
        ("Clos Fourtet 2016 Case of 6 DP", {}, "case_6", "included"),
        ("Clos Fourtet 2016", {"size": "6 x 75cl IB"}, "in_bond,case_6", "excluded"),
        ("Clos Fourtet 2016", {"terms": "Price ex VAT"}, "", "excluded"),
        ("Clos Fourtet 2016", {"tax": "excluded"}, "", "excluded"),
        ("Clos Fourtet 2016", {"terms": "Price In Bond"}, "in_bond", "excluded"),
        ("Clos Fourtet 2016 Duty Paid", {"terms": "Price In Bond"}, "", "included"),
        ("Clos Fourtet 2016 Duty Paid", {"tax": "excluded"}, "", "excluded"),
        ("Clos Fourtet 2016 inkl. MwSt.", {"terms": "Subskription"}, "en_primeur", "included"),
        ("Clos Fourtet 2016", {"category": "En Primeur, Red"}, "en_primeur", ""),
        ("Clos Fourtet 2016", {"category": "Red, En Primeur"}, "", ""),  # tags outlive the campaign
        ("Clos Fourtet 2016 (12x75cl)", {"is_per_bottle": True}, "", ""),
        ("Clos Fourtet 2016 6er OHK", {"size": "0,75 l"}, "case_6", ""),
        ("Clos Fourtet 2016, caisse bois de 6", {}, "case_6", ""),
        ("Clos Fourtet 2016, cartone da 6 bottiglie", {}, "case_6", ""),
        ("Clos Fourtet 2016, doos van 6 flessen", {}, "case_6", ""),
        ("Clos Fourtet 2016, kasse med 12 flasker", {}, "case_12", ""),
        ("Clos Fourtet 2016 caja de 3 botellas con estuche", {}, "case_3,gift_box", ""),
    ],
)
def test_terms_are_never_part_of_the_name(title, fields, terms, tax):
    listed = read_listing(title, **fields)
    assert (listed.name, listed.terms.key, listed.tax, listed.unclear) == ("clos fourtet", terms, tax, "")


@pytest.mark.parametrize(
    ("option", "terms", "size_ml"),
    [("IB", "in_bond", None), ("Bond", "in_bond", None), ("Magnum DP", "", 1500), ("750 (HT)", "ex_vat", 750)],
)
def test_a_variant_may_abbreviate_its_terms(option, terms, size_ml):
    size, vintage, rest = sort_options([option, "2016"])
    listed = read_listing(" ".join(["Clos Fourtet", *rest]), size=size, vintage=vintage)
    assert (listed.name, listed.terms.key) == ("clos fourtet", terms)
    assert (listed.packing and listed.packing.size_ml) == size_ml


@pytest.mark.parametrize(
    "title",
    [
        "Domaine Sorel Syrah Pays d'Oc 2022",
        "Château du Casse 2019",
        "Verlana Barolo Case Bianche 2018",
        "Podere Le Case 2020",
        "Hollin Bin 2 Magnum 2019",
        "Hollin Block 42 Magnum",
        "Solenne Tawny 10 Half Bottle",
        "Hollin 20X Pinot Noir",
        "Hollin 19er Riesling",
    ],
)
def test_names_are_not_cases(title):
    listed = read_listing(title)
    assert (listed.terms.bottles, listed.unclear) == (1, "")


@pytest.mark.parametrize(
    ("title", "size"),
    [
        ("Clos Fourtet 2016 (min. 6 bottles)", ""),
        ("Clos Fourtet 2016, only 3 bottles left", ""),
        ("Clos Fourtet 2016 ab 6 Flaschen", ""),
        ("Clos Fourtet 2016 10+2 bottles", ""),
        ("Clos Fourtet 2016 case of 6, price per bottle", ""),
        ("Clos Fourtet 2016 OWC 6 Single Bottle", ""),
        ("Clos Fourtet 2016 (6 x 75cl)", "Bottle"),
        ("Clos Fourtet 2016 (6 x 75cl)", "1 x 75cl"),
        ("Hollin Reserva 04 05 6 Magnum", "150cl"),
        ("Clos Fourtet 2016 Case Deal", ""),
    ],
)
def test_a_price_that_may_be_for_one_bottle_is_never_divided(title, size):
    assert read_listing(title, size=size).unclear
