"""Writes the prepared email and the other ways to order an offer that has no link. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from pricing.offers import labels

# A number that a phone can dial as it stands. In “+44 (0)20 …”, the 0 is only for calls from within the country.
PHONE_NUMBER = re.compile(r"\+?[0-9 ().-]{5,25}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Enquiry:
    """A merchant's contact details, and an offer in its own words. Notifications store these texts as they are."""

    email: str = ""
    phone: str = ""
    website: str = ""
    title: str = ""
    code: str = ""
    bottle: str = ""  # “2016, 750 ml”, since a list may have these in columns of their own
    price: str = ""
    listed_on: str = ""

    @property
    def email_url(self) -> str:
        """Returns the link to a prepared email, as in RFC 6068, or "" if the merchant has no address for orders."""
        if not self.email:
            return ""
        fields = {"subject": labels.ENQUIRY_SUBJECT.format(title=self.title), "body": self._write_body()}
        return f"mailto:{quote(self.email, safe='@')}?{urlencode(fields, quote_via=quote)}"

    @property
    def phone_url(self) -> str:
        """Returns "" unless `phone` is only a number."""
        if not PHONE_NUMBER.fullmatch(self.phone):
            return ""
        number = self.phone.replace("(0)", "") if self.phone.startswith("+") else self.phone
        return "tel:" + re.sub(r"[^+0-9]", "", number)

    @property
    def code_label(self) -> str:
        return labels.PRODUCT_CODE.format(code=self.code) if self.code else ""

    @property
    def phone_label(self) -> str:
        return labels.PHONE.format(phone=self.phone) if self.phone else ""

    def _write_body(self) -> str:
        details = "\n".join(filter(None, (self.title, self.bottle, self.code_label, self.price)))
        return labels.ENQUIRY_BODY.format(day=self.listed_on, details=details).replace("\n", "\r\n")
