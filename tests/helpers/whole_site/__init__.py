"""Walks through all pages and forms of the site, for the tests in tests/flows/forms/.

data.py       fills a site so that each form is on some page, and says where people start
answers.py    what a person types into a form
walking.py    follows links, and sends forms without lasting effect
addresses.py  lists the site's views
"""
