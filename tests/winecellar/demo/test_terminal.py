"""Tests the lines that the demo prints for prices and emails."""

import io
from datetime import UTC, datetime, timedelta
from decimal import Decimal

from rich.console import Console

from winecellar.demo.data.market import Quote
from winecellar.demo.report.terminal import (
    LiveScreen,
    PlainScreen,
    TerminalOutput,
    create_screen,
    format_batch,
    format_email,
)
from winecellar.demo.stubs.mail_store import ReceivedEmail
from winecellar.demo.traffic import AcceptedBatch, AcceptedQuote, Totals

AT = datetime(2030, 5, 17, 9, 30, 1, 250_000, tzinfo=UTC)


def price(new="161.50", event_id="evt_1", reason=None):
    return AcceptedQuote(Quote("wn_4417", "mch_082", Decimal("189.00"), Decimal(new), False), event_id, reason)


def batch(*prices, nightly=False):
    return AcceptedBatch("mch_082", prices, AT, nightly)


def email(after_ms):
    return ReceivedEmail(
        AT + timedelta(milliseconds=after_ms), 7, "evt_1", "<x>", "dana@x.example", "Montrose is $161.50"
    )


def test_price_line_has_wine_merchant_and_change():
    (line,) = format_batch(batch(price()))
    assert (line.subject, line.party, line.details) == (
        "Ch. Montrose 2016",
        "Quenby & Ostler",
        "$189.00 → $161.50 -14.6%",
    )


def test_nightly_refresh_is_one_line():
    confirmed = price(new="189.00", event_id=None, reason="unchanged")
    (line,) = format_batch(batch(price(), confirmed, confirmed, nightly=True))
    assert (line.subject, line.party, line.details) == ("nightly refresh", "Quenby & Ostler", "3 prices, 1 changed")


def test_confirmed_and_held_prices_are_marked():
    lines = format_batch(batch(price("189.00", None, "unchanged"), price("9000.00", None, "held")))
    assert [line.details for line in lines] == ["$189.00 unchanged", "$9,000.00 held for review"]


def test_email_line_has_the_time_since_the_202():
    assert format_email(email(34), AT).details == "34 ms"
    assert format_email(email(-3), AT).details == "0 ms"
    assert format_email(email(34), None).details == "first check"


def test_plain_lines_are_in_order_of_time():
    file = io.StringIO()
    PlainScreen(TerminalOutput(Console(file=file, highlight=False))).show(
        format_batch(batch(price())), [format_email(email(34), AT)], Totals(), 1
    )
    assert file.getvalue().splitlines() == [
        "09:30:01.250  price  Ch. Montrose 2016 · Quenby & Ostler · $189.00 → $161.50 -14.6%",
        "09:30:01.284  email  Montrose is $161.50 → dana@x.example · 34 ms",
    ]


def test_files_get_plain_lines_and_terminals_a_table_that_fits():
    assert isinstance(create_screen(TerminalOutput(Console(file=io.StringIO()))), PlainScreen)
    output = io.StringIO()
    console = Console(file=output, force_terminal=True, width=100, height=30, color_system=None)
    screen = create_screen(TerminalOutput(console))
    assert isinstance(screen, LiveScreen)
    lines = format_batch(batch(*[price()] * 80))
    screen.show(lines, [format_email(email(34), AT)], Totals(sent=80, accepted=80, events=80), 1)
    screen.close()
    text = output.getvalue()
    assert "Prices received" in text
    assert "Alert emails" in text
    assert "80 prices sent" in text
    assert text.count("Ch. Montrose 2016") < 30, "only what fits"
