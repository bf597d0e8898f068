"""Lists this package's names of earlier releases, in the tables that jobs/lib/released_names.py describes."""

MOVED = {
    "pricing.catalogues.delimited": "pricing.catalogues.readers.building.builder",
    "pricing.catalogues.options": "pricing.catalogues.readers.options",
    "pricing.catalogues.readers.csv_rows": "pricing.catalogues.readers.building.builder",
    "pricing.catalogues.reading": "pricing.catalogues.readers.open_catalogue",
    "pricing.catalogues.rows": "pricing.catalogues.readers.rows",
    "pricing.catalogues.stream": "pricing.tables.text_stream",
    "pricing.catalogues.xml_rows": "pricing.catalogues.readers.product_lists.xml_products",
    "pricing.currencies.amounts": "pricing.money.amounts",
    "pricing.currencies.money": "pricing.money.conversion",
    "pricing.feed_models": "pricing.models",
    "pricing.feeds.canonical": "pricing.feeds.observations",
    "pricing.feeds.shops": "pricing.following.shops.webhook_fields",
    "pricing.feeds.shops.shopify": "pricing.following.shops.shopify.webhook",
    "pricing.feeds.shops.woocommerce": "pricing.following.shops.woocommerce.webhook",
    "pricing.lapses": "pricing.freshness.lapses",
    "pricing.listings.matching": "pricing.names.matching",
    "pricing.listings.wines": "pricing.listings.identifying.wines",
    "pricing.matching": "pricing.names.listed",
    "pricing.missing_prices": "pricing.freshness.missing_prices",
    "pricing.money_fields": "pricing.models.fields",
    "pricing.rules": "pricing.price_rules",
    "pricing.shops.price_lists": "pricing.following.shops.price_lists",
    "pricing.shops.registry": "pricing.following.shops.registry",
    "pricing.sources.access": "pricing.following.sources.access",
    "pricing.wines": "pricing.listings.identifying.wines",
}
PACKAGES = {"pricing.feeds.shops", "pricing.shops", "pricing.sources"}
RENAMED = {
    "pricing.catalogues.delimited.read_named": "pricing.catalogues.readers.building.builder.read",
    "pricing.catalogues.rows.Raw": "pricing.catalogues.readers.rows.RawRow",
    "pricing.catalogues.rows.Rejected": "pricing.catalogues.readers.rows.RejectedRow",
    "pricing.catalogues.xml_rows.products": "pricing.catalogues.readers.product_lists.xml_products.read_products",
    "pricing.feeds.canonical.Delivery": "pricing.feeds.observations.ObservationBatch",
    "pricing.feeds.shops.Brought": "pricing.following.shops.webhook_fields.ShopUpdate",
    "pricing.listings.matching.ListedPrice": "pricing.names.listed.ListedPrice",
    "pricing.listings.matching.read_listing": "pricing.names.listed.read_listing",
    "pricing.matching.Ask": "pricing.names.listed.ListedPrice",
    "pricing.matching.Listed": "pricing.names.listed.ListingDetails",
    "pricing.pictures.views.register": "pricing.templatetags.pictures.register",
    "pricing.rules.Observation": "pricing.price_rules.PriceObservation",
    "pricing.rules.Verdict": "pricing.price_rules.PriceVerdict",
}
ARGUMENTS = {
    "pricing.catalogues.delimited.read_named": "text settings now names fixed",
    "pricing.feeds.canonical.Delivery": (
        "observations where=paths delivery_id ignored_fields key meaning=content field=key_field attributes"
    ),
    "pricing.feeds.shops.Brought": "asks=prices gone=removed when=occurred_at",
}
