"""Finds wines by what people type. `index.py` keeps a document for each wine, which `documents.py` builds.

Begin with `query.py`. The path of a search:

1. `price_limits.py` takes out a price, `syntax.py` the operators, and `keywords.py` splits the rest into terms.
2. `pages.py` counts and sorts the documents that match. If none does, `spelling.py` and `closest.py` look further.
   `reader_prices.py` gives them the prices that the reader sees.
3. `results.py` adds the reader's own wines, and `unread.py` finds products that have no offer.

`announcements.py` tells saved searches of changes in the index. `news.py` finds the week's new and reduced wines.
"""
