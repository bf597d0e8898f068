"""Defines valid currencies, prices and links, for the feeds, the events and the SQL of the price history. Pure."""

from __future__ import annotations

from decimal import Decimal
from urllib.parse import urljoin, urlsplit

# The currencies of ISO 4217's list one, without funds codes, metals and XTS/XXX.
_CODES = """
AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF CHF CLP
CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG
HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL
MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR
RON RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TND TOP TRY TTD TWD
TZS UAH UGX USD UYU UZS VED VES VND VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG
"""
CURRENCIES = frozenset(_CODES.split())
PRICE_CURRENCY = "USD"

# Whether a price includes value added tax; many senders do not say.
TAX_INCLUDED, TAX_EXCLUDED, TAX_UNKNOWN = "included", "excluded", ""
TAXES = (TAX_INCLUDED, TAX_EXCLUDED)

LARGEST_PRICE = Decimal("99999999.99")  # numeric(10, 2)
LARGEST_NATIVE_PRICE = Decimal("999999999999.99")  # numeric(14, 2): other currencies need more digits

MAX_LINK_LENGTH = 1_000


def read_link(text: str, *, website: str = "") -> str:
    """Returns an absolute http(s) URL, or "" if the text is not a link that is safe to show.

    A relative URL belongs to the merchant's website. Browsers read some characters in several ways: backslashes, spaces
    and control characters make a URL unusable, as do a user name and a password before the host.
    """
    text = text.strip()
    if not text or len(text) > MAX_LINK_LENGTH or "\\" in text or any(char <= " " or char == "\x7f" for char in text):
        return ""
    if text.startswith("//"):
        text = f"https:{text}"
    elif "://" not in text.partition("?")[0]:
        if not website:
            return ""
        text = urljoin(f"{website.rstrip('/')}/", text)
    try:
        parts = urlsplit(text)
        has_host = bool(parts.hostname) and (parts.port is None or parts.port > 0)
    except ValueError:
        return ""
    return text if parts.scheme in ("http", "https") and has_host and "@" not in parts.netloc else ""


# The source ID of a listing on a shop's page begins with this and the page's key.
PAGE_PREFIX = "sitemap/"
