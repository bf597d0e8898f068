"""Step 5, variants: tells which wine, size and number of bottles each price is for. Begin with `names.py`.

facts                     finds the product's table of facts
woocommerce_form          finds WooCommerce's variations
woocommerce_discounts     reads a plugin's discount in `woocommerce_price_html`; also for lists
prestashop_form           finds the options of a PrestaShop page, which has only one combination
prestashop_combinations   joins such pages
attributes                reads facts and options, with their `sizes`; also for lists, webhooks and exports
names                     adds the result to the variants
cases                     names a case or a minimum quantity
codes                     recognises a variant at the next reading
listing_details           reads a variant as a listing
"""
