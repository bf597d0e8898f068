"""Step 3, building: turns the lines of a sheet into rows, whose fields are still text. Begin with `builder.py`.

builder           builds each row, with its `full_names`
unclear_cases     holds back a price that may be for one bottle or for its case
other_offers      tells whether the answer to an open question would change a row's offer
remarks           applies a damage or a minimum order in Wine-Searcher's feeds
stock_words       reads a merchant's own words for its stock, as a person has explained them
case_examples     keeps a row for each way in which the list names a case
lookalikes        notes rows that only an unused column tells apart
duplicates        lets each ID through once
listing_details   reads which product a finished row is
"""
