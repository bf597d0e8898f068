"""Step 4, questions: finds what a person has to decide before a list is imported. Begin with `about_columns.py`.

about_columns    collects the questions of a sheet
other_readings   asks which column is the price or the name, and whether a price is for a case
rivals           compares an unused column with the one that got its kind
unused_columns   decides whether an unused column could change an offer
unknown_numbers  finds the stock, the vintage, the size of a case or a lower price under a name that we do not know
size_words       finds a column with the merchant's own words for sizes
lost_rows        asks about a column whose cells cost many rows, such as a merchant's own words for its stock
last_reading     reads a known sender's file as before, until the answer
"""
