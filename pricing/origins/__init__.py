"""Works out a wine's places, grapes and type for search, from what shops state and what wine lovers know. Pure.

tags.py       collects what a shop states beside a title, for the readers of price lists
statements.py reads categories and tags, and tells facts from noise
stated.py     weighs a wine's titles, columns and tags against each other
producers.py  looks up the names in data/
regions.py    knows which grapes and colours go with a region
traits.py     fills the gaps by guesses. `find_traits` takes plain texts, of a shop's wine or of any other bottle

Nothing here may decide which wines are the same: a wrong guess would then be a false price.
"""
