"""Reads and compares the names of wines. Pure: listings/ stores what matching.py decides.

docs/operating/matching.md#known-mistakes has the known mistakes that can give a false price. The others are:

- A name with its producer and the same name without it, such as “Antinori Solaia” and “Solaia”, are two wines, unless a
  shop has the producer in a field of its own.
- An importer or owner in a shop's producer field is shown as the producer, unless the title begins with another name
  and a comma.
- In a producer's own shop, “Solenne Syrah — Hollin” loses its producer, since nothing shows that Hollin is an estate.
- A wine with a word for a spirit or a subscription in its name can be set aside, such as “Ondralba Bourbon 2019” or
  “Ondralba Assinatura 2019”.
- Supermarkets' listings of the same wine stay apart much more often than those of fine wine.
- A case with a word such as “Tasting” in its name counts as mixed, even if its price is per bottle. So “Tasting Room
  Syrah (case of 6)” gets no offer.
- A grape in a column counts like a grape in the title. So “Shafer Relentless” with the grape Syrah and another shop's
  “Shafer Relentless” are two wines, and likely duplicates.
- A listing that gets a new ID and other words at once is matched like a new one.
- A year with two digits is a vintage only after an apostrophe, from `'70` to `'29`.
- A Champagne that always has a vintage is shown as NV if a shop leaves out the year and our list lacks its name.
"""
