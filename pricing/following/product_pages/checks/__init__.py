"""Step 4, checks: corrects the markup by what visitors see, or finds that we cannot tell. Begin with `price.py`.

price               compares each price in the markup with the visible ones
doubtful_amounts    lets the markup settle what a visible amount is; `charges` finds delivery and litre prices
reductions          recognises a sale
members_and_codes   tells a price for members, with a code or for several bottles from a sale
quantity_tiers      reads a table of prices by quantity
terms               adds the tax and the terms beside the price; `tax_flag` doubts those of the markup
stock               finds that the product has sold out

the page shows                                we take
--------------------------------------------  ----------------------------------------------------------------------
the same price, or a part such as $24         the markup's, unless the page has a condition or a lower price first
another price that is clearly the product's   that, if it is the only one, and near or confirmed by a percentage
only amounts in a sentence or below the cart  the markup's
the price only in another currency            none
the price without and with tax                the one with tax
a price for members or several bottles        the ordinary one beside it, or none
prices by quantity, instalments or stock      the price of one bottle
a size beside the price                       that size, unless the name has another
a minimum, or “sold in cases of 6”            a case of that many, at that many times the price
“per case of 6”, or a fitting bottle price    a case at that price
a case in any other way                       no public price. A user who has pasted the page says what it is for
“Sold out” without a working button           out of stock, as with a status that says so beside a working one
"""
