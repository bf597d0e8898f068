"""Has the texts of the pages for uploading a price list."""

from pricing.labels import BOTTLE_OR_WHOLE_CASE, MAYBE_NOT_A_WINE, NOT_A_WINE

FILE_HELP = "A workbook (.xlsx, .xls or .ods) or a CSV file, as the merchant has sent it."
NAME_HELP = "People see this name beside its prices."
CHOOSE_FILE = "Choose the file with the price list."
EMPTY_FILE = "This file is empty. Choose another one."
ENTER_NAME = "Enter the merchant’s name."
IS_FOLLOWED = "You follow {shop}, so its prices come from its site. Remove that shop first, or enter another name."
MAY_NOT_ADD_MERCHANT = "There is no merchant with this name, and you may not add one."

NEW_SHEET = "Should this new sheet be imported? You left out “{left_out}”, which this file no longer has."
WHICH_CURRENCY = "Which currency are the prices in?"
IS_TAX_INCLUDED = "Do the prices include VAT or sales tax?"
TAX_ANSWERS = {"included": "Yes, they include it", "excluded": "No, it is added"}
WHICH_DECIMAL_SIGN = "How are the prices written?"
DECIMAL_SIGN_HELP = "The file has {cells}."
WHOLE_OR_PART = "If a file lacks many wines of the last one, what is it?"
WHOLE_HELP = "Offers that a whole list has ended return only with a file that has them."
ONLY_WINES = "This merchant’s lists have only wines"
ANSWERS_MISSING = "Nothing was published. Please answer the questions below."
NO_SHEET = "Nothing was published. Choose at least one sheet to import."

CHECK_OFFERS = "Nothing has changed yet. Check the preview with your answers, and then publish."
READ_AGAIN = "The merchant’s settings or prices have changed meanwhile. Check this new preview, and then publish."
PAGE_OUTDATED = "Nothing was published, since the preview has changed meanwhile. Check it again, and then publish."
REPLACES_ANSWERS = (
    "Answers or settings were changed after you opened that page. This preview uses your answers instead. "
    "Check them before you publish."
)
PUBLISHING = "We are publishing “{name}”."
UNCHANGED = "This list is already published with these answers."
DISCARDED = "The preview was discarded. Nothing has changed."
PREVIEW_GONE = "That preview was discarded, or replaced by another upload."
NEWER_LIST = "A newer list of {shop} has arrived meanwhile, so this one was not published."
CONTENT_GONE = "We no longer have the last file of {shop}. Upload it again to change your answers."
IS_PART_SAVED = "The offers that the file lacks are on sale again."
IS_WHOLE_SAVED = "The offers that the file lacks stay unconfirmed, and are out of stock after a week."

HEADINGS = {"cheaper": "Cheaper", "dearer": "Dearer", "new": "New", "gone": "Gone"}
UNREADABLE_ROW = "We cannot read the row."
SET_ASIDE = "An operator has set this row aside."
NO_SIGN_OF_WINE = "We cannot tell whether this is a wine."
OTHER_PRODUCT = "Its name, category or size suggests another product than wine."
UNCLEAR_STOCK = "We cannot tell whether it is in stock."
NOT_MATCHED = "We are not sure which wine this is."
IS_WINE_SAVED = "“{name}” now counts as a wine."
STILL_NO_WINE = "“{name}” still gets no offer. {reason}"
ROW_GONE = "The merchant’s list no longer has that row."


def reword(reason: str) -> str:
    """Returns why a row has no offer, for an operator: without advice to the merchant, and as sure as we are."""
    if reason.startswith("The availability is unclear"):
        return UNCLEAR_STOCK
    reason = reason.replace(NOT_A_WINE, OTHER_PRODUCT).replace(MAYBE_NOT_A_WINE, NO_SIGN_OF_WINE)
    return reason.replace(BOTTLE_OR_WHOLE_CASE, "The price may be for one bottle or for the case.")
