"""Names the three states of a listing or an offer, and the reasons why one is not on sale. Pure.

A reason decides the state. docs/internals/recipes-prices.md says how to add one.
"""

from __future__ import annotations

from enum import StrEnum


class SaleState(StrEnum):
    ON_SALE = "on_sale"
    OUT_OF_STOCK = "out_of_stock"  # its return is news
    UNCONFIRMED = "unconfirmed"  # it may still be on sale, so its return at the same price is no news

    @property
    def label(self) -> str:
        """Returns the term that pages use: “on sale”, “out of stock” or “unconfirmed”."""
        return self.replace("_", " ")


_OUT_OF_STOCK, _UNCONFIRMED = SaleState.OUT_OF_STOCK, SaleState.UNCONFIRMED


class EndReason(StrEnum):
    """Each has the code that we store, the state that follows, the `why` of its event, and a sentence for pages.

    The sentence follows the state on public pages too, so write it for wine lovers.
    """

    state: SaleState
    why: str
    explanation: str

    def __new__(cls, code: str, state: SaleState, why: str, explanation: str) -> EndReason:
        reason = str.__new__(cls, code)
        reason._value_ = code
        reason.state, reason.why, reason.explanation = state, why, explanation
        return reason

    @classmethod
    def read(cls, code: str, state: str) -> EndReason:
        """Returns a stored reason. Of one that only a newer release has, we know just the state."""
        unknown = cls.ENDED if state == SaleState.OUT_OF_STOCK else cls.NOT_CONFIRMED
        return _BY_CODE.get(code, unknown)

    # What the merchant has told us
    SOLD_OUT = "sold_out", _OUT_OF_STOCK, "out of stock", "The shop says that it has sold out."
    NO_PRICE = "no_price", _OUT_OF_STOCK, "no price", "The shop shows no price for it."
    DELETED = "deleted", _OUT_OF_STOCK, "gone", "The shop has removed it."
    WITHDRAWN = "withdrawn", _OUT_OF_STOCK, "no longer offered", "The shop has taken it off sale."
    OTHER_WINE = "other_wine", _OUT_OF_STOCK, "listed as something else", "The shop’s product is now another wine."
    OTHER_TERMS = "other_terms", _OUT_OF_STOCK, "listed on other terms", "The shop now sells it on other terms."
    REPLACED = "replaced", _OUT_OF_STOCK, "listed under another ID", "The shop now lists it as a new product."

    # Its list lacks the row
    MISSING = "missing", _UNCONFIRMED, "no longer in the catalogue", "It is missing from the shop’s price list."
    MISSING_FROM_PART = (
        "missing_from_part",
        _UNCONFIRMED,
        "no longer in the catalogue",
        "It is missing from the shop’s last price list, which may be only a part.",
    )
    MISSING_FROM_SHOP = (
        "missing_from_shop",
        _UNCONFIRMED,
        "missing from the shop’s list",
        "It was missing when we last read the shop.",
    )
    NO_LONGER_LISTED = "no_longer_listed", _OUT_OF_STOCK, "no longer in the catalogue", "The shop no longer lists it."

    # We doubt what we have read
    ROW_UNREADABLE = (
        "row_unreadable",
        _UNCONFIRMED,
        "its row could not be read",
        "We could not read its row in the shop’s price list.",
    )
    PRICE_UNREADABLE = (
        "price_unreadable",
        _UNCONFIRMED,
        "the price could not be read",
        "We could not read its price at the shop.",
    )
    BOTTLE_UNCLEAR = "bottle_unclear", _UNCONFIRMED, "unmatched", "We can no longer tell what the shop’s price is for."
    STOCK_UNCLEAR = "stock_unclear", _UNCONFIRMED, "out of stock", "We are asking the shop whether it has sold out."
    PRICE_HELD = "price_held", _UNCONFIRMED, "its new price is held", "The shop’s new price is waiting for our review."
    PRICE_REJECTED = (
        "price_rejected",
        _UNCONFIRMED,
        "its new price was rejected",
        "The shop’s new price looked like a mistake, so we rejected it.",
    )
    RETURN_HELD = (
        "return_held",
        _OUT_OF_STOCK,
        "its new price is held",
        "The shop has listed it again, but we could not accept its new price.",
    )
    PAST_ITS_END = "past_its_end", _UNCONFIRMED, "its stated end has passed", "The shop’s price has expired."
    LISTED_TWICE = "listed_twice", _UNCONFIRMED, "listed twice", "Its price came from an outdated copy of the product."
    MISREAD = "misread", _OUT_OF_STOCK, "read from the wrong columns", "We had misread the shop’s price list."
    MAY_BE_MISREAD = (
        "may_be_misread",
        _UNCONFIRMED,
        "read from the wrong columns",
        "We may have misread it, and are waiting for the shop’s next price list.",
    )

    # A shop system
    AWAITS_SHOP = (
        "awaits_shop",
        _UNCONFIRMED,
        "changed by a webhook, but the shop does not answer",
        "The shop has changed it, and has not shown us its current price yet.",
    )
    MAY_BE_WITHDRAWN = (
        "may_be_withdrawn",
        _UNCONFIRMED,
        "not for sale, according to a webhook",
        "The shop may have taken it off sale. We are checking its page.",
    )
    VARIATION_REMOVED = "variation_removed", _UNCONFIRMED, "gone", "The shop has changed the options of this product."
    ONLY_WEBHOOKS = (
        "only_webhooks",
        _UNCONFIRMED,
        "shop not followed",
        "The shop has changed it, but we don’t read this shop’s prices.",
    )
    LIST_CONTRADICTED = (
        "list_contradicted",
        _UNCONFIRMED,
        "the shop’s pages contradict its list",
        "The shop’s pages show other prices than its list.",
    )

    # A pasted page
    NOT_ON_PAGE = "not_on_page", _OUT_OF_STOCK, "no longer on the shop's site", "The shop’s page no longer sells it."
    PAGE_NOT_FOLLOWED = (
        "page_not_followed",
        _OUT_OF_STOCK,
        "no longer on the shop's site",
        "We no longer check the shop’s page.",
    )
    PAGE_UNREADABLE = (
        "page_unreadable",
        _UNCONFIRMED,
        "the page could not be read",
        "We could not read the shop’s page.",
    )

    # We no longer hear from the merchant
    MERCHANT_SILENT = (
        "merchant_silent",
        _UNCONFIRMED,
        "the merchant has sent nothing",
        "The shop has sent us no prices for a long time.",
    )
    SHOP_UNREADABLE = (
        "shop_unreadable",
        _UNCONFIRMED,
        "the shop could not be read",
        "We have not been able to read the shop’s prices.",
    )
    SHOP_PAUSED = "shop_paused", _UNCONFIRMED, "the shop is paused", "We have paused our checks of this shop."
    NO_LONGER_FOLLOWED = "no_longer_followed", _UNCONFIRMED, "no longer followed", "We no longer check this shop."
    ENDED_BY_OPERATOR = (
        "ended_by_operator",
        _UNCONFIRMED,
        "an operator has ended the merchant’s offers",
        "We have stopped showing this shop’s prices until it sends them again.",
    )

    # No more is known, as for what had ended before reasons were stored
    ENDED = "ended", _OUT_OF_STOCK, "no longer offered", "The shop no longer offers it."
    NOT_CONFIRMED = "not_confirmed", _UNCONFIRMED, "not confirmed", "We can no longer confirm the shop’s price."


_BY_CODE = {reason.value: reason for reason in EndReason}
ENDS_BY_HELD_PRICE = (EndReason.PRICE_HELD, EndReason.RETURN_HELD, EndReason.PRICE_REJECTED)
# We have stopped believing a merchant's whole list, although it has not taken these rows out of it.
ENDS_OF_LISTS = (
    EndReason.MERCHANT_SILENT,
    EndReason.SHOP_UNREADABLE,
    EndReason.SHOP_PAUSED,
    EndReason.NO_LONGER_FOLLOWED,
    EndReason.ENDED_BY_OPERATOR,
    EndReason.NOT_CONFIRMED,
)
