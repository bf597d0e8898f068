"""Prices in other money: converted by the rate of their day, or a reference rate; never changed by a rate."""

from datetime import date, timedelta
from decimal import Decimal
from io import StringIO

import pytest
from django.core.management import CommandError, call_command

from pricing.constants import CURRENCIES
from pricing.currencies import exchange_rates
from pricing.models import AnyOffer, ExchangeRate, HeldPrice, Listing
from pricing.money.rates import PublishedRate, Rate
from pricing.money.reference_rates import reference_rates
from pricing.offers import release_held_prices
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation, PriceVerdict
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import as_an_older_release, load_rates, published, seen
from tests.helpers.queries import count_queries

pytestmark = pytest.mark.django_db(transaction=True)
DAY = timedelta(days=1)
HOUR = timedelta(hours=1)
CSV = "Date, USD, GBP, \n13 March 2026, 1.1000, 0.8500, \n"


def euros(price, at=NOW, currency="EUR"):
    return PriceObservation.of("wn_4417", Decimal(price), currency, at)


def record(merchant, *observations, **options):
    outcomes = record_observations(
        merchant=merchant, observations=observations, attributes={"request_id": "r"}, now=NOW + 30 * DAY, **options
    )
    return [outcome.verdict for outcome in outcomes]


def hold(merchant, *observations):
    with as_an_older_release():
        return record(merchant, *observations)


def current_price():
    offer = AnyOffer.objects.get()
    return str(offer.price_usd), offer.native_currency, None if offer.native_price is None else str(offer.native_price)


# --- Conversion -------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("amount", "per_eur", "usd_per_eur", "dollars"),
    [
        ("100.00", "1", "1.1", "110.00"),
        ("12.55", "1", "1.1", "13.81"),  # 13.805: half up
        ("12.54", "1", "1.1", "13.79"),  # 13.794
        ("100.00", "0.85", "1.1", "129.41"),
        ("26000.00", "28600", "1.1", "1.00"),
        ("999999999999.99", "28600.5", "1.1", "38460866.07"),
        ("0.01", "160", "1.1", None),  # less than a cent
        ("999999999999.99", "1", "1.1", None),  # more than a price can be
    ],
)
def test_an_amount_is_in_dollars_to_the_cent(amount, per_eur, usd_per_eur, dollars):
    found = Rate(date(2026, 3, 13), Decimal(per_eur), Decimal(usd_per_eur)).to_usd(Decimal(amount))
    assert found == (None if dollars is None else Decimal(dollars))


def test_a_foreign_price_is_converted_and_keeps_its_original_amount(merchant, wine):
    load_rates("2026-03-14", USD="1.10", GBP="0.85")
    assert record(merchant, euros("100.00", currency="GBP")) == [PriceVerdict.APPLIED]
    assert current_price() == ("129.41", "GBP", "100.00")
    [message] = published()
    assert message["body"]["new_price_usd"] == Decimal("129.41")
    assert (message["body"]["native_price"], message["body"]["native_currency"]) == (Decimal("100.00"), "GBP")
    assert message["body"]["currency"] == "USD"


def test_a_price_in_dollars_has_no_another_currency_beside_it(merchant, wine):
    record(merchant, seen("100.00"))
    assert current_price() == ("100.00", "", None)
    assert len(published()[0]["body"]) == 9


@pytest.mark.parametrize(
    ("loaded", "priced", "is_reference"),
    [
        (-1, 0, False),
        (-365, 0, False),
        (-366, 0, True),
        (1, 0, True),
        (-500, -100, False),
        (-500, -40, True),
        (5, 99, False),
    ],
)
def test_a_loaded_rate_counts_unless_the_reference_rate_is_a_year_nearer(loaded, priced, is_reference):
    reference = reference_rates()["EUR"]
    load_rates(str(reference.day + loaded * DAY), USD="2")
    [rate] = exchange_rates.find_rates([("EUR", reference.day + priced * DAY)]).values()
    assert rate.usd_per_eur == (reference.usd_per_eur if is_reference else 2)


def test_a_later_days_rate_is_not_that_of_today(merchant, wine):
    for day, dollars in (("2026-03-15", "1.10"), ("2026-03-12", "1.20"), ("2026-03-13", "1.30")):
        load_rates(day, USD=dollars)
    assert record(merchant, euros("100.00")) == [PriceVerdict.APPLIED]
    assert current_price()[0] == "130.00"


@pytest.mark.parametrize("currency", ["EUR", "GEL"])
def test_a_site_without_rates_publishes_a_price_at_once(merchant, wine, currency):
    assert record(merchant, euros("39.00", currency=currency)) == [PriceVerdict.APPLIED]
    rate = reference_rates()[currency]
    body = published()[0]["body"]
    assert (body["native_price"], body["native_currency"]) == (39, currency)
    assert body["new_price_usd"] == round(39 * rate.usd_per_eur / rate.per_eur, 2)


def test_every_currency_has_a_reference_rate():
    assert reference_rates().keys() == CURRENCIES


def test_the_day_is_that_of_utc(merchant, wine):
    load_rates("2026-03-14", USD="1.10")
    load_rates("2026-03-15", USD="1.20")
    late = NOW.replace(hour=23, minute=30).astimezone(tz=None)
    record(merchant, euros("100.00", late))
    assert current_price()[0] == "110.00"


def test_a_currency_without_a_dollar_of_the_same_day_keeps_its_reference_rate():
    ExchangeRate.objects.create(day="2026-03-14", currency="GBP", per_eur="0.85", source="test")
    assert exchange_rates.find_rates({key := ("GBP", date(2026, 3, 14))}) == {key: reference_rates()["GBP"]}


def test_many_observations_make_as_many_queries_as_one_and_dollars_none(merchant, wine, django_assert_num_queries):
    load_rates("2026-03-10", USD="1.10", GBP="0.85")
    many = [euros("100.00", NOW + n * HOUR, "GBP") for n in range(50)] + [
        euros("90.00", NOW - n * HOUR) for n in range(50)
    ]
    one = count_queries(lambda: exchange_rates.convert_to_usd(many[:1]))
    with django_assert_num_queries(one):
        converted = exchange_rates.convert_to_usd(many)
    assert [seen.price_usd for seen in converted] == [Decimal("129.41")] * 50 + [Decimal("99.00")] * 50
    with django_assert_num_queries(0):
        exchange_rates.convert_to_usd([seen("1.00")] * 50)


# --- A rate is no price change ----------------------------------------------------------------------------------


def test_the_same_price_is_unchanged_however_the_rate_moved(merchant, wine):
    load_rates("2026-03-14", USD="1.10")
    record(merchant, euros("100.00"))
    load_rates("2026-03-15", USD="0.70")
    assert record(merchant, euros("100.00", NOW + DAY)) == [PriceVerdict.UNCHANGED]
    assert current_price()[0] == "110.00"
    assert len(published()) == 1
    assert AnyOffer.objects.get().seen_at == NOW + DAY


def test_an_unchanged_price_needs_no_rate(merchant, wine):
    load_rates("2026-03-14", USD="1.10")
    record(merchant, euros("100.00"))
    assert record(merchant, euros("100.00", NOW + 20 * DAY)) == [PriceVerdict.UNCHANGED]


def test_another_price_is_a_change_at_the_rate_of_its_own_day(merchant, wine):
    load_rates("2026-03-14", USD="1.10")
    record(merchant, euros("100.00"))
    load_rates("2026-03-15", USD="1.20")
    assert record(merchant, euros("99.00", NOW + DAY)) == [PriceVerdict.APPLIED]
    assert current_price() == ("118.80", "EUR", "99.00")


def test_a_new_currency_with_the_same_dollar_value_is_published_for_the_history(merchant, wine):
    load_rates("2026-03-14", USD="1.10")
    record(merchant, seen("110.00"))
    assert record(merchant, euros("100.00", NOW + HOUR)) == [PriceVerdict.APPLIED]
    assert current_price() == ("110.00", "EUR", "100.00")
    assert record(merchant, euros("100.00", NOW + 2 * HOUR)) == [PriceVerdict.UNCHANGED]


def test_a_jump_is_one_in_the_merchants_own_currency(merchant, wine):
    """Where the money is the same, no rate can make a price suspect, nor hide that it is."""
    load_rates("2026-03-14", USD="1.10", TRY="40")
    record(merchant, euros("1000.00", currency="TRY"))
    load_rates("2026-03-15", USD="1.10", TRY="800")
    assert record(merchant, euros("1100.00", NOW + DAY, "TRY")) == [PriceVerdict.APPLIED]
    assert record(merchant, euros("110000.00", NOW + DAY + HOUR, "TRY")) == [PriceVerdict.HELD]
    assert record(merchant, euros("1.60", NOW + DAY + HOUR)) == [PriceVerdict.APPLIED]  # in other money: dollars


# --- Held by an older release -----------------------------------------------------------------------------------


def test_what_has_no_rate_is_held_with_the_reason_and_released_when_the_rate_comes(merchant, wine):
    assert hold(merchant, euros("100.00")) == [PriceVerdict.NO_RATE]
    held = HeldPrice.objects.get()
    assert (held.cause, held.price_usd, str(held.native_price), held.native_currency) == (
        "no_rate",
        None,
        "100.00",
        "EUR",
    )
    assert "no exchange rate for EUR" in held.reason
    assert published() == []
    load_rates("2026-03-14", USD="1.10")
    assert release_held_prices.release_convertible(now=NOW) == 1
    assert current_price() == ("110.00", "EUR", "100.00")
    assert AnyOffer.objects.get().occurred_at == NOW
    assert published()[0]["attributes"] == {"request_id": "r"}
    assert not HeldPrice.objects.exists()


def test_held_prices_are_released_in_order_and_the_last_wins(merchant, wine):
    for hours, price in enumerate(["100.00", "90.00", "90.00", "100.00", "100.00"]):
        hold(merchant, euros(price, NOW + hours * HOUR))
    hold(merchant, euros("95.00", NOW + 3.5 * HOUR))
    assert HeldPrice.objects.count() == 4  # what was only said again is not held again
    load_rates("2026-03-14", USD="1.10")
    assert release_held_prices.release_convertible(now=NOW) == 4
    assert current_price() == ("110.00", "EUR", "100.00")
    assert AnyOffer.objects.get().seen_at == NOW + 4 * HOUR
    prices = [str(message["body"]["new_price_usd"]) for message in published()]
    assert prices == ["110.00", "99.00", "110.00", "104.50", "110.00"]


def test_many_are_released_in_several_transactions_and_still_in_their_order(merchant, wine, monkeypatch):
    monkeypatch.setattr(release_held_prices, "BATCH_SIZE", 1)
    for hours in (2, 0, 1):
        hold(merchant, euros(f"{100 + hours}.00", NOW + hours * HOUR))
    load_rates("2026-03-14", USD="1.10")
    assert release_held_prices.release_convertible(now=NOW) == 3
    assert [message["type"] for message in published()] == ["wine.price_changed"] * 3
    assert current_price() == ("112.20", "EUR", "102.00")


def test_a_nightly_feed_without_a_rate_holds_each_price_once(merchant, wine):
    for night in range(5):
        hold(merchant, euros("100.00", NOW + night * DAY, "GEL"))
    held = HeldPrice.objects.get()
    assert (held.occurred_at, held.seen_at) == (NOW, NOW + 4 * DAY)


def test_a_price_released_after_a_newer_one_is_late(merchant, wine):
    hold(merchant, euros("100.00"))
    record(merchant, seen("150.00", NOW + HOUR))
    load_rates("2026-03-14", USD="1.10")
    release_held_prices.release_convertible(now=NOW)
    assert current_price() == ("150.00", "", None)
    assert [message["type"] for message in published()] == ["wine.price_changed", "wine.late_price_observed"]


def test_a_released_price_that_jumps_is_held_for_that(merchant, wine):
    record(merchant, seen("150.00"))
    hold(merchant, euros("10000.00", NOW + HOUR))
    load_rates("2026-03-14", USD="1.10")
    release_held_prices.release_convertible(now=NOW)
    assert HeldPrice.objects.get().cause == "jump"
    load_rates("2026-03-13", USD="1.10")
    assert release_held_prices.release_convertible(now=NOW) == 0


def test_a_wine_retired_meanwhile_keeps_nobody_elses_price(merchant, wine):
    other = cast.wine("4418")
    hold(merchant, euros("100.00"), PriceObservation.of(other.pk, Decimal(100), "EUR", NOW))
    type(wine).objects.filter(pk=wine.pk).update(retired_at=NOW)
    load_rates("2026-03-14", USD="1.10")
    assert release_held_prices.release_convertible(now=NOW) == 1
    assert AnyOffer.objects.get().wine == other
    assert HeldPrice.objects.get().wine == wine


def test_a_person_releases_it_at_the_rate_of_its_day(merchant, wine):
    hold(merchant, euros("100.00"))
    load_rates("2026-03-02", USD="1.03")
    outcome = release_held_prices.release(held_id=HeldPrice.objects.get().pk, by="7", now=NOW)
    assert outcome.verdict is PriceVerdict.APPLIED
    assert current_price() == ("103.00", "EUR", "100.00")
    assert published()[0]["attributes"] == {"request_id": "r", "released_by": "7"}


def test_the_scheduled_job_releases_them_without_rates_unless_they_have_sold_out(merchant, wine):
    sold_out = cast.wine("4418")
    hold(merchant, euros("100.00"), PriceObservation.of(sold_out.pk, Decimal(100), "EUR", NOW))
    Listing.objects.create(merchant=merchant, source_id="a", wine=sold_out, matched_by="name", occurred_at=NOW + DAY)
    call_command("run_job", "waiting-prices", stdout=StringIO(), stderr=StringIO())
    assert list(AnyOffer.objects.values_list("wine", "native_price")) == [(wine.pk, 100)]
    assert HeldPrice.objects.get().wine == sold_out


def test_less_than_a_cent_is_held_and_stays_so(merchant, wine):
    load_rates("2026-03-14", USD="1.10", IDR="18000")
    assert record(merchant, euros("1.00", currency="IDR")) == [PriceVerdict.NO_RATE]
    assert release_held_prices.release_convertible(now=NOW) == 0
    assert HeldPrice.objects.count() == 1


# --- The command ------------------------------------------------------------------------------------------------


def load(tmp_path, capsys, text=CSV):
    path = tmp_path / "eurofxref.csv"
    path.write_text(text)
    call_command("load_rates", str(path))
    return capsys.readouterr().out


def test_the_command_says_what_it_did_and_again_changes_nothing(tmp_path, capsys):
    assert "Added: 3. Corrected: 0. Unchanged: 0." in load(tmp_path, capsys)
    assert "Rates of 1 day, 2026-03-13 to 2026-03-13" in load(tmp_path, capsys)
    before = list(ExchangeRate.objects.order_by("id").values())
    assert "Added: 0. Corrected: 0. Unchanged: 3." in load(tmp_path, capsys)
    assert list(ExchangeRate.objects.order_by("id").values()) == before
    assert "Added: 0. Corrected: 1. Unchanged: 2." in load(tmp_path, capsys, CSV.replace("0.85", "0.86"))
    assert str(ExchangeRate.objects.get(currency="GBP").per_eur) == "0.86000000"


def test_the_command_releases_what_waited(tmp_path, capsys, merchant, wine):
    hold(merchant, euros("100.00", currency="GBP"))
    assert "Published prices that waited for a rate: 1." in load(tmp_path, capsys)
    assert current_price() == ("129.41", "GBP", "100.00")
    assert "Published prices that waited for a rate: 0." in load(tmp_path, capsys)


def test_an_invalid_file_loads_nothing_and_the_error_names_the_line(tmp_path, capsys):
    with pytest.raises(CommandError, match="line 3, USD: 'x' is not an exchange rate"):
        load(tmp_path, capsys, "Date,USD\n2026-03-12,1.1\n2026-03-13,x\n")
    with pytest.raises(CommandError, match="No such file"):
        call_command("load_rates", str(tmp_path / "none.csv"))
    assert not ExchangeRate.objects.exists()


def test_the_latest_rate_is_the_stored_one_unless_the_reference_rate_is_a_year_newer():
    day = reference_rates()["GBP"].day
    stored = [("GBP", day - DAY, "0.7"), ("GBP", day + DAY, "0.8"), ("CHF", day - 366 * DAY, "1"), ("BGN", day, "2")]
    ExchangeRate.objects.bulk_create(ExchangeRate(currency=code, day=on, per_eur=rate) for code, on, rate in stored)
    latest = {rate.currency: rate for rate in exchange_rates.latest_rates()}
    assert latest["GBP"] == PublishedRate(day + DAY, "GBP", Decimal("0.8"), is_reference=False)
    assert latest["CHF"] == PublishedRate(day, "CHF", reference_rates()["CHF"].per_eur, is_reference=True)
    assert latest.keys() == {*CURRENCIES, "BGN"}
