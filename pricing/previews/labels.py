"""Has the texts of previews and their questions."""

from pricing.labels import BOTTLE_OR_WHOLE_CASE, MAYBE_NOT_A_WINE, NOT_A_WINE

NEW_SHEET = "Should this new sheet be imported? You left out “{left_out}”, which this file no longer has."
WHICH_COLUMNS = "Which columns have the wine’s name and its price?"
QUESTIONS = {  # by the setting that has the answer
    "currency": "Which currency are the prices in?",
    "tax": "Do the prices include VAT or sales tax?",
    "decimal_sign": "How are the prices written?",
    "short_files": "If a file lacks many wines of the last one, what is it?",
}
NEWER_LIST = "A newer list of {shop} has arrived meanwhile, so this one was not published."
LIST_WAITS = "The new list “{name}” of {shop} is not published until you have checked its preview."
WHICH_LINK = "We can no longer tell which file on the page of {shop} is its price list."
TAX_UNKNOWN = "The price list of {shop} doesn’t say whether its prices include VAT or sales tax."
ANSWER_ON_PAGE = "Answer our question about the price list of {shop}"

UNREADABLE_ROW = "We cannot read the row."
SET_ASIDE = "An operator has set this row aside."
NO_SIGN_OF_WINE = "We cannot tell whether this is a wine."
OTHER_PRODUCT = "Its name, category or size suggests another product than wine."
UNCLEAR_STOCK = "We cannot tell whether it is in stock."
NOT_MATCHED = "We are not sure which wine this is."
REPEATED = "Another row has the same wine. The lower price counts."
HELD = "The price is far from the last one, so it will wait for your review."
ROWS = "row{s} in the list"
OFFERS = "offer{s}: {known:,} for wines in your catalogue, {new:,} for new wines"
ESTIMATED = "These numbers are estimated from {sample:,} rows. After the import, you’ll see each row without an offer."
READ_IN_CURRENCY = "Prices without a currency are read as {currency}."
HEADINGS = {"cheaper": "Cheaper", "dearer": "Dearer", "new": "New", "gone": "Gone"}


def reword(reason: str) -> str:
    """Returns why a row has no offer, for an operator: without advice to the merchant, and as sure as we are."""
    if reason.startswith("The availability is unclear"):
        return UNCLEAR_STOCK
    reason = reason.replace(NOT_A_WINE, OTHER_PRODUCT).replace(MAYBE_NOT_A_WINE, NO_SIGN_OF_WINE)
    return reason.replace(BOTTLE_OR_WHOLE_CASE, "The price may be for one bottle or for the case.")
