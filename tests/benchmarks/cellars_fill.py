"""Adds cellars to the benchmark site, with the wines, offers and exchange rates that give them a value.

Bottles are added in rounds, so that each cellar is spread over the disk. One cellar in 5,000 is a hundred times as
large as the others. Six in ten are valued in dollars, and the others in euros or pounds.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from tests.benchmarks import server, site

SLOT = "2026-11-30 02:00:00+00"
WINES = 50_000
ROUNDS, BOTTLES_PER_ROUND = 10, 10
WRITERS = 2
# Owners have chosen no country, so their time zone decides.
ONE_COUNTRY = {"US": "America/New_York"}
EIGHT_COUNTRIES = ONE_COUNTRY | {
    "AU": "Australia/Sydney",
    "CA": "America/Toronto",
    "CH": "Europe/Zurich",
    "DE": "Europe/Berlin",
    "FR": "Europe/Paris",
    "GB": "Europe/London",
    "IT": "Europe/Rome",
}
EXPIRED_DAY = f"date '{SLOT}' - 30"

# One wine in twenty has no offer, and the others have three, one of them in euros. Half of the offers have been
# withdrawn.
CATALOGUE = """
INSERT INTO pricing_exchangerate (currency, day, per_eur, source)
SELECT currency, date '{slot}', per_eur, 'benchmark'
FROM (VALUES ('EUR', 1), ('USD', 1.25), ('GBP', 0.8)) AS rate (currency, per_eur);
INSERT INTO pricing_wine (id, name, producer, vintage, size_ml, colour, country, region, gtin, lwin)
SELECT 'wn_c' || n, 'Wine ' || n, 'Producer ' || n % 5000, 1980 + n % 45, 750, 'red', 'France', 'Region ' || n % 90,
       '', ''
FROM generate_series(1, {wines}) n;
INSERT INTO pricing_offer (merchant_id, wine_id, price_usd, native_price, native_currency, occurred_at, event_id,
                           seen_at, withdrawn_at, state, reason)
SELECT 'mch_' || m, 'wn_c' || n, usd, CASE WHEN m = 3 THEN usd / 1.25 END, CASE WHEN m = 3 THEN 'EUR' ELSE '' END,
       timestamptz '{slot}' - interval '60 days', 'evt', seen_at, CASE WHEN age >= 30 THEN seen_at END,
       CASE WHEN age >= 30 THEN 'out_of_stock' ELSE 'on_sale' END, CASE WHEN age >= 30 THEN 'sold_out' ELSE '' END
FROM generate_series(1, {wines}) n, generate_series(1, 3) m,
     LATERAL (SELECT 10 + (n * 7919 + m * 104729) % 6000 * 0.05 AS usd, (n * m) % 60 AS age) price,
     LATERAL (SELECT timestamptz '{slot}' - age * interval '1 day' AS seen_at) last_check
WHERE n % 20 <> 0;
INSERT INTO cellars_night (day, slot, rates, frozen_at, valued_to)
VALUES (date '{slot}' - 1, timestamptz '{slot}' - interval '1 day', '{{"USD": "1", "EUR": "0.81", "GBP": "0.63"}}',
        now(), {cellars});
"""
MOVE_OWNERS = "UPDATE accounts_user SET time_zone = (ARRAY{zones})[1 + id % cardinality(ARRAY{zones})]"
# The prices of the night before, with which the valuation compares, and of an expired night, which it deletes.
EARLIER_PRICES = """
TRUNCATE cellars_frozenprice;
INSERT INTO cellars_frozenprice (day, wine_id, country, includes_untaxed, size_ml, usd, currency, merchant_id,
                                 lapsed_merchant_ids)
SELECT day, wine_id, country, false, 750, price_usd + 1, 'USD', merchant_id, '{{}}'
FROM (SELECT DISTINCT ON (wine_id) wine_id, price_usd, merchant_id FROM pricing_offer ORDER BY wine_id, price_usd) best,
     unnest(ARRAY[{expired_day}, date '{slot}' - 1]) day, unnest(ARRAY{countries}) country
ORDER BY day, wine_id, country
"""
CELLARS = """
WITH owner AS (
    INSERT INTO accounts_user (email, name, password, is_active, is_staff, is_superuser)
    SELECT 'p' || n || '@winecellar.example', '', '!', true, false, false FROM generate_series(1, {cellars}) n
    RETURNING id
)
INSERT INTO cellars_cellar (owner_id, currency, scales_by_size)
SELECT id, CASE WHEN id % 10 < 6 THEN 'USD' WHEN id % 10 < 9 THEN 'EUR' ELSE 'GBP' END, true FROM owner ORDER BY id
"""
# Of a hundred rows, 76 have a wine of the catalogue, 4 the owner's estimate, 33 a value in dollars from a file, and 87
# a price paid, which is in another currency for one in seven.
ROUND = """
INSERT INTO cellars_bottle (cellar_id, wine_id, linked_by, name, producer, vintage, non_vintage, size_ml, colour,
    country, region, quantity, paid, paid_currency, purchased_on, store, location, bin, note, own_value, own_currency,
    imported_value, imported_currency, imported_value_on, keys, source_wine)
SELECT c.id, CASE WHEN is_linked THEN 'wn_c' || wine END, CASE WHEN is_linked THEN 'name' ELSE '' END,
       'Wine ' || wine, 'Producer ' || wine % 5000, 1980 + wine % 45, false,
       CASE WHEN h % 31 = 0 THEN 1500 ELSE 750 END, 'red', 'France', 'Region ' || wine % 90, 1 + h % 11,
       CASE WHEN is_paid THEN 5 + h % 9001 * 0.01 END,
       CASE WHEN NOT is_paid THEN '' WHEN h % 7 <> 0 THEN c.currency WHEN c.currency = 'EUR' THEN 'GBP' ELSE 'EUR' END,
       date '2020-01-01' + h % 2003, 'Store', 'Cellar', 'Bin ' || h % 41, '',
       CASE WHEN is_estimated THEN 50 END, CASE WHEN is_estimated THEN c.currency ELSE '' END,
       CASE WHEN is_imported THEN 8 + h % 12007 * 0.01 END, CASE WHEN is_imported THEN 'USD' ELSE '' END,
       CASE WHEN is_imported THEN date '{slot}' - h % 89 END,
       ARRAY['wc:' || c.id || '-{round}-' || k], ''
FROM (SELECT id, currency FROM cellars_cellar ORDER BY hashint8(id + {round})) c,
     LATERAL generate_series(1, {bottles} * CASE WHEN c.id % 5000 = 0 THEN 100 ELSE 1 END) k,
     LATERAL (SELECT hashint8(c.id * 1000003 + {round} * 8191 + k) & 2147483647 AS h) hashed,
     LATERAL (SELECT 1 + h / 600 % {wines} AS wine, h % 25 < 19 AS is_linked, h % 23 = 0 AS is_estimated,
                     h % 3 = 0 AS is_imported, h % 8 <> 0 AS is_paid) kind
"""
INDEXES = """
SELECT indexrelid::regclass::text, pg_get_indexdef(indexrelid) FROM pg_index
WHERE indrelid = 'cellars_bottle'::regclass AND NOT indisprimary
"""
# The role `replica` does not check foreign keys, which would take most of the time.
BULK_SETTINGS = "SET session_replication_role = replica; SET maintenance_work_mem = '512MB'"


def add_cellars(cellars: int, wines: int = WINES) -> int:
    """Returns the number of rows of bottles."""
    _write(CELLARS.format(cellars=cellars))
    indexes = dict(server.execute(INDEXES, site.DATABASE))
    _write(f"DROP INDEX {', '.join(indexes)}")  # building them afterwards is faster
    rounds = [ROUND.format(round=number, bottles=BOTTLES_PER_ROUND, wines=wines, slot=SLOT) for number in range(ROUNDS)]
    with ThreadPoolExecutor(WRITERS) as writers:
        catalogue = writers.submit(_write, CATALOGUE.format(wines=wines, slot=SLOT, cellars=cellars))
        rows = sum(writers.map(_write, rounds))
        list(writers.map(_write, indexes.values()))
        catalogue.result()
    _write("VACUUM ANALYZE")
    return rows


def spread_owners(zones: dict[str, str]) -> None:
    """Spreads the owners evenly over these countries, and replaces all frozen prices by earlier ones for them."""
    _write(MOVE_OWNERS.format(zones=list(zones.values())))
    _write(EARLIER_PRICES.format(countries=list(zones), expired_day=EXPIRED_DAY, slot=SLOT))
    _write("VACUUM ANALYZE accounts_user, cellars_frozenprice")


def _write(sql: str) -> int:
    with server.connect(site.DATABASE) as session:
        session.execute(BULK_SETTINGS)
        return session.execute(sql).rowcount
