"""Ends the offers that have outlived their listings' prices. A late webhook could leave one until the next list."""

from django.conf import settings

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.models import Listing, Merchant, SigningSecret
from pricing.offers.services import lapse_offers
from pricing.sale_states import EndReason

# Only wines that a product of the shop is or has been, and no offer that its merchant may have sent to the API. The
# hour allows for the merchant's clock, and for requests whose arrival is not recorded.
OUTLIVED = """
WITH unlisted AS MATERIALIZED (
    SELECT wine_id, terms FROM pricing_anyoffer
    WHERE merchant_id = %(merchant)s AND state = 'on_sale' AND seen_at > ALL (
        SELECT last_at + interval '1 hour' FROM pricing_shoprhythm WHERE merchant_id = %(merchant)s AND system = %(api)s
    )
    EXCEPT
    SELECT wine_id, terms FROM pricing_listing WHERE merchant_id = %(merchant)s AND state = 'on_sale'
)
SELECT terms, array_agg(wine_id) FROM unlisted
WHERE EXISTS (
    SELECT FROM pricing_listing l WHERE l.wine_id = unlisted.wine_id AND merchant_id = %(merchant)s AND system_id <> ''
) OR EXISTS (
    SELECT FROM pricing_winealias alias JOIN pricing_listing USING (merchant_id, source_id)
    WHERE alias.wine_id = unlisted.wine_id AND merchant_id = %(merchant)s AND system_id <> ''
)
GROUP BY terms
"""


def end_all(run: Run) -> None:
    products = Listing.objects.exclude(system_id="")
    followed = Merchant.objects.filter(pk__in=products.values("merchant"), sources__followed_at__isnull=False)
    for done, merchant in enumerate(followed.distinct(), start=1):
        now = database.now()
        parameters = {"merchant": merchant.pk, "api": SigningSecret.Kind.STANDARD.value}
        for terms, wine_ids in database.fetch_tuples(OUTLIVED, parameters):
            for start in range(0, len(wine_ids), settings.CATALOGUE_CHUNK):
                with run.fenced():
                    lapse_offers(
                        merchant=merchant,
                        wine_ids=wine_ids[start : start + settings.CATALOGUE_CHUNK],
                        terms=terms,
                        seen_before=now,
                        reason=EndReason.MISSING_FROM_SHOP,
                        now=now,
                    )
        run.progress(done)
