"""The merchant's guide agrees with the code."""

import html
import re

from django.conf import settings

from jobs.lib import webhook_signatures
from pricing.constants import LARGEST_NATIVE_PRICE, LARGEST_PRICE
from pricing.feeds import cloudevents, credentials, fields, formats
from pricing.feeds.errors import ERROR_CODES
from pricing.following.shops.shopify import webhook as shopify
from pricing.following.shops.woocommerce import webhook as woocommerce
from pricing.listings.results import KeptReason
from winecellar import settings as defaults

GUIDE = "\n".join(page.read_text() for page in sorted((settings.BASE_DIR / "docs/merchants").glob("api*.md")))
SHOP_GUIDE = (settings.BASE_DIR / "docs/merchants/shop-systems.md").read_text()


def test_the_reference_that_the_guide_names_lists_every_error(client, db):
    assert "`/feeds/reference` lists every code" in GUIDE
    page = html.unescape(client.get("/feeds/reference").content.decode())
    assert [code for code in ERROR_CODES if f"<code>{code}</code>" not in page] == []


def test_the_guide_has_the_numbers_of_the_settings():
    for text in (
        f"up to {settings.FEED_MAX_BATCH:,} at once, in at most {settings.FEED_MAX_BODY_BYTES:,} bytes",
        f"at most {settings.FEED_CLOCK_TOLERANCE.seconds // 60} minutes ahead of our clock",
        f"at most {settings.FEED_SIGNATURE_TOLERANCE.seconds // 60} minutes away from our clock",
        f"base64 of {webhook_signatures.SHORTEST_SECRET} to {webhook_signatures.LONGEST_SECRET} bytes",
        f"up to {webhook_signatures.MAX_SIGNATURES} of them",
        f"up to {fields.LONGEST_DELIVERY_ID} and {cloudevents.LONGEST_TEXT} characters",
        f"1 to {fields.LONGEST_DELIVERY_ID} printable characters",
        f"not before {settings.FEED_EARLIEST}",
        f"at least {settings.FEED_HOLD_FACTOR} times your last price",
        f"deeper than {settings.FEED_MAX_DEPTH} levels",
        f"answers for {settings.FEED_ANSWER_RETENTION.days} days",
        f"its first {settings.FEED_RAW_BODY_BYTES:,} bytes",
        f"keep the body for {settings.FEED_RAW_BODY_RETENTION.days} days",
        f"at most {LARGEST_PRICE} (in other money than dollars, {LARGEST_NATIVE_PRICE})",
        f"up to {defaults.FEED_LOCK_TIMEOUT.seconds} seconds",
        f"at most {settings.FEED_REQUESTS_PER_MINUTE:,} requests in a minute",
        f"within {['zero', 'one', 'two', 'three', 'four', 'five'][settings.ALERT_PROMISE.seconds // 60]} minutes",
    ):
        assert " ".join(text.split()) in " ".join(GUIDE.split()), text


def test_the_guide_for_shop_systems_has_the_length_of_a_secret():
    length = f"{credentials.SHORTEST_SHOP_SECRET} to {credentials.LONGEST_SHOP_SECRET} characters"
    assert length in " ".join(SHOP_GUIDE.split())


def test_the_guide_for_shop_systems_has_every_topic_and_reason_of_the_source():
    words = set(re.findall(r"`([^`\n]+)`", SHOP_GUIDE))
    for adapter in (shopify, woocommerce):
        assert {*adapter.CHANGED, adapter.DELETED} <= words
    assert {str(why) for why in KeptReason} <= words


def test_the_guide_has_every_form_of_the_source():
    assert {f"`{media_type}`" for media_type in formats.MEDIA_TYPES} <= set(re.findall(r"`[^`\n]+`", GUIDE))
