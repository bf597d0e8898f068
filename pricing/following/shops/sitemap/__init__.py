"""Reads any shop that has a sitemap and product markup: PrestaShop, Shopware, Magento, Wix, BigCommerce and others.

Such a shop has no list, so we keep one. The sitemap is read once a day (sitemaps.py, pages.py). Each check then reads
the pages that are most urgent (pacing.py, visits.py) and stores their products (products.py). What is known of all
pages is imported as one price list (price_list.py).
"""
