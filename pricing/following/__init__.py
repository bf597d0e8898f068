"""Knows other people's shops: their systems, their pages and their webhooks. Each part imports only those below it.

handler.py      checks a source: a shop, a PastedPage or a RatesFile
pasted/         one bottle on a page that a user has pasted
sources/        shops that we follow: previews, checks, and the operators' Shops page; the ECB's rates
webhooks/       receives the webhooks of shop systems
shops/          a folder for each shop system
product_pages/  reads the product on a page and tells its variants apart, for sitemaps and pasted pages
"""
