"""Reads any shop that has product markup: PrestaShop, Shopware, Magento, Wix, BigCommerce and others.

Such a shop has no list, so we keep one. Its sitemap is read once a day (sitemaps.py, pages.py). Without a sitemap, its
links fill the same table of pages (walk.py, link_rules.py). Each check reads the pages that are most urgent (pacing.py,
visits.py) and stores their products (products.py). What is known of all pages is imported as one price list
(price_list.py).
"""
