"""Step 4, checks: corrects the markup by what visitors see, or finds that we cannot tell. Begin with `price.py`.

price               compares each price in the markup with the visible ones
doubtful_amounts    lets the markup settle what a visible amount is; `charges` finds delivery and litre prices
reductions          recognises a sale
members_and_codes   tells a price for members, with a code or for several bottles from a sale
quantity_tiers      reads a table of prices by quantity
terms               adds the tax and the terms beside the price; `tax_flag` doubts those of the markup
stock               finds that the product has sold out
"""
