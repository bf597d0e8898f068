"""Converts the data that earlier releases have stored, where that is too much work for a migration.

Each release whose data needs it has a package here, and rematching/ is for every change of the matcher. They may
import everything, and only the schedule imports them.

A conversion is a scheduled job that runs until it has completed. It finds what is left in the data itself and commits
in chunks, so it resumes after a crash. After each `migrate` and each start of a scheduler it looks once more: a
restored backup, or a process of the previous release, may have brought old data.
"""

from collections.abc import Callable
from datetime import timedelta

from jobs.scheduler.job import Job, Run
from pricing.search import index as search_index
from winecellar.upgrades.from_0_1 import amounts, held_prices, listings, pages, purchases, sessions, terms
from winecellar.upgrades.from_0_2 import personal_links, private_names
from winecellar.upgrades.from_0_4 import missing_rows, searches, unsearched_events
from winecellar.upgrades.from_0_5 import further_purchases, unchanged_pages
from winecellar.upgrades.from_0_8 import shop_products
from winecellar.upgrades.from_0_10 import draft_wines, shopify_markets
from winecellar.upgrades.from_0_14 import former_members, sheet_answers, unsupported_offers, webhook_prices
from winecellar.upgrades.from_0_15 import outlived_offers
from winecellar.upgrades.rematching.refused import match_refused
from winecellar.upgrades.rematching.steps import match_again
from winecellar.upgrades.rematching.wine_keys import renew_keys


def conversion(name: str, convert: Callable[[Run], None]) -> Job:
    return Job(name, "*/5 * * * *", convert, until_done=True, time_limit=timedelta(hours=4))


def match_listings(run: Run) -> None:
    renew_keys(run, prepare=terms.correct_wines)
    listings.match_waiting(run)
    match_again(run)
    match_refused(run)


CONVERSIONS = [
    conversion("match-listings", match_listings),
    conversion("waiting-prices", held_prices.release_waiting),
    conversion("history-amounts", amounts.restore_amounts),
    conversion("private-pages", pages.make_pages_private),
    conversion("session-keys", sessions.hash_keys),
    conversion("cancelled-sales", purchases.cancel_sales),
    conversion("personal-links", personal_links.take_back_personal_links),
    conversion("private-names", private_names.blank_private_names),
    conversion("search-origins", search_index.rebuild_outdated),
    conversion("missing-rows", missing_rows.convert),
    conversion("stored-searches", searches.convert),
    conversion("unsearched-events", unsearched_events.match_all),
    conversion("unchanged-pages", unchanged_pages.forget_etags),
    conversion("further-purchases", further_purchases.fill_all_gaps),
    conversion("shop-products", shop_products.convert),
    conversion("draft-wines", draft_wines.retire_all),
    conversion("shopify-markets", shopify_markets.check_shops),
    conversion("unsupported-offers", unsupported_offers.convert),
    conversion("webhook-prices", webhook_prices.hide_all),
    conversion("sheet-answers", sheet_answers.convert),
    conversion("former-members", former_members.forget_all_words),
    conversion("outlived-offers", outlived_offers.end_all),
]
