"""Finds a page's own product and its variants, from schema.org markup or Open Graph. No database, no network.

Call `reader.read_product`. page_markup.py collects what the markup says. The types are in product.py, and details.py
reads a variant as a listing.

What visitors see checks the markup: lines.py and shown.py find the amounts, product_area.py those of the product, and
shown_price.py, shown_terms.py and shown_stock.py correct the variants. marked_up.py, conditions.py, reductions.py and
tiers.py tell a sale from a price for members or by quantity, and doubts.py an unreadable price from a product that is
gone.

For a pasted page without a price in its markup, unmarked.py lists the amounts, and places.py describes where each is.

facts.py finds the product's table of facts, and variations.py WooCommerce's variations. attributes.py reads both, as
it does for the lists, webhooks and exports of shop systems, and variant_names.py adds the result to the variants.
cases.py names a case or a minimum quantity.

A PrestaShop page has one combination: combination_form.py reads its options, and combinations.py joins such pages.
links.py reads the links of a page, for shops without a sitemap.
"""
