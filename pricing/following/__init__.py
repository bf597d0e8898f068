"""Knows other people's shops: their systems, their pages and their webhooks.

sources/        shops that we follow: previews, checks, and the operators' Shops page
pasted/         one bottle on a page that a user has pasted
shops/          a folder for each shop system
webhooks/       what the webhooks of all shop systems share
product_pages/  reads the product on a page, for sitemaps and pasted pages
"""
