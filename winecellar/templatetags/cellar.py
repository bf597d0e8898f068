"""Formats prices, sizes, times and changes. Available in every template without a load tag."""

from datetime import date, datetime, timedelta
from decimal import ROUND_HALF_UP, Decimal
from typing import Any

from django import template
from django.core.paginator import Page
from django.utils import timezone
from django.utils.html import format_html
from django.utils.safestring import SafeString

from pricing.countries import country_name
from pricing.currencies import display_currency
from pricing.currencies.old_rates import is_old
from pricing.money.amounts import format_money, format_original, format_price, localize_amounts
from pricing.money.conversion import Priced, stated_price
from pricing.names.bottle_sizes import BOTTLE_ML, format_size, format_volume
from pricing.names.display_names import missing_producer, with_producer
from pricing.regions.dates import format_clock, format_date, format_day
from pricing.regions.formats import format_count

register = template.Library()

DAY = timedelta(days=1)
USUAL_PRICE_LENGTH = 10


@register.filter
def price(value: Decimal | str | None, currency: str = "") -> str:
    """Returns “€39.00”, or “≈ €135.29 (£115.00)” if it is converted. The currency is the reader's by default."""
    if not isinstance(value, Decimal):
        return "–"
    display_currency.note_shown(value)
    return format_price(value, currency or display_currency.shown_currency())


@register.filter
def in_money(value: Decimal | str | None, currency: str = "") -> str:
    """Returns a price without its original, or a dash for no amount. `currency` “EUR short” omits zero cents."""
    if not isinstance(value, Decimal):
        return "–"
    display_currency.note_shown(value)
    code, _, short = currency.partition(" ")
    return format_money(value, code or display_currency.shown_currency(), short=bool(short))


@register.filter
def length_class(value: Decimal | None, currency: str = "") -> str:
    """Returns the class " long" for an amount that needs more room than “≈ 129,65 €”, such as “≈ 1 612,33 SEK”."""
    return " long" if len(in_money(value, currency)) > USUAL_PRICE_LENGTH else ""


register.filter("original", format_original)
register.filter("localize_amounts", localize_amounts)
register.filter("country", country_name)


@register.filter
def stated(record: Priced) -> str:
    """Returns the price of an offer as its merchant states it."""
    return format_money(*stated_price(record))


@register.inclusion_tag("_rate_note.html")
def rate_note() -> dict[str, Any]:
    """Explains the converted prices that the page has shown so far. Empty if there are none."""
    rate = display_currency.oldest_shown_rate()
    return {"rate": rate, "is_old": rate and is_old(rate, timezone.now())}


@register.filter
def also(first: str, second: str) -> str:
    """Joins two parts of a line with a dot, unless one of them is empty."""
    return " · ".join(filter(None, (first, second)))


@register.filter
def unusual_size(wine: Any) -> str:
    return "" if wine.size_ml == BOTTLE_ML else format_size(wine.size_ml)


@register.filter
def named(bottle: Any) -> str:
    """Returns the name of a bottle in a cellar with its producer once."""
    return with_producer(bottle.name, bottle.producer)


@register.filter
def credit(bottle: Any) -> str:
    """Returns the producer of a bottle in a cellar, or "" if its name has it."""
    return missing_producer(bottle.name, bottle.producer)


@register.filter
def signed(value: Decimal, currency: str) -> str:
    """Returns “+$12.00” or “−$12.00”."""
    return ("+" if value > 0 else "") + in_money(value, currency)


@register.filter
def amount(value: str, currency: str) -> str:
    """Formats an amount that is stored as text."""
    return in_money(Decimal(value), currency)


@register.filter
def percent(value: Decimal) -> str:
    """Returns “12%”, without the sign."""
    whole = abs(value).quantize(Decimal(1), ROUND_HALF_UP)
    return f"{whole}%" if whole or not value else "under 1%"


register.filter("bottle", format_size)
register.filter("volume", format_volume)


@register.filter
def moment(value: datetime) -> SafeString:
    """Returns a <time> such as “today, 14:02” or “Nov 12, 2:02 PM”, in the reader's time zone."""
    at = timezone.localtime(value)
    return _time(value, f"{_format_date(at)}, {format_clock(at)}")


@register.filter
def ago(value: datetime) -> SafeString:
    """Returns a <time> such as “2 minutes ago”, “yesterday” or “12 Nov”."""
    seconds = max((timezone.now() - value).total_seconds(), 0)
    if seconds < 60:
        return _time(value, "just now")
    minutes, hours = int(seconds // 60), int(seconds // 3600)
    if minutes < 60:
        return _time(value, "1 minute ago" if minutes == 1 else f"{minutes} minutes ago")
    at = timezone.localtime(value)
    if at.date() == timezone.localdate():
        return _time(value, "1 hour ago" if hours == 1 else f"{hours} hours ago")
    return _time(value, _format_date(at))


register.filter("day", format_day, expects_localtime=True)
register.filter("clock", format_clock, expects_localtime=True)


@register.filter
def date_words(value: date) -> SafeString:
    """Returns a <time> such as “12 Nov”, or “12 Nov 2019” for another year."""
    text = format_day(value) if value.year == timezone.now().year else format_date(value)
    return format_html('<time datetime="{}">{}</time>', value.isoformat(), text)


@register.filter
def grouped(count: int | str) -> str:
    """Returns “1,200”, as the reader's region writes it. A count that an old report lacks stays empty."""
    return count if isinstance(count, str) else format_count(count)


@register.filter
def bottle_count(count: int) -> str:
    """Returns “1 bottle” or “1,200 bottles”."""
    return "1 bottle" if count == 1 else f"{format_count(count)} bottles"


@register.filter
def times(count: int) -> str:
    """Returns “never”, “once”, “twice” or “3 times”."""
    return {0: "never", 1: "once", 2: "twice"}.get(count, f"{count} times")


@register.inclusion_tag("_pages.html", takes_context=True)
def pages(context: template.Context, page: Page[Any]) -> dict[str, Any]:
    """Links to the previous and the next page, with the rest of the query. Empty if there is only one page."""
    return {"page": page, "request": context["request"]}


def _format_date(at: datetime) -> str:
    today = timezone.localdate()
    if at.date() == today:
        return "today"
    if at.date() == today - DAY:
        return "yesterday"
    return format_day(at) if at.year == today.year else format_date(at)


def _time(at: datetime, text: str) -> SafeString:
    return format_html('<time datetime="{}">{}</time>', at.isoformat(timespec="seconds").replace("+00:00", "Z"), text)
