"""Step 1, wording: knows what shops write beside a price. Begin with `shop_words.py`.

shop_words       the words themselves, in the languages of wine shops
counts           tells a number of bottles from instalments and points
bottles_left     tells the bottles in stock from a case
captions         reads the size and the terms in the line of a price
described_sizes  notices a magnum or a half bottle in a description
"""
