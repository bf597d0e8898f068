"""Step 2, visible: finds what visitors see on a page. Begin with `product_area.py`.

lines          splits the page into lines of text
amounts        finds the amounts in them, and tells a price from a former one and from a saving
product_area   keeps those that belong to the page's own product
own_part       tells that product's elements from menus, carts and other products
"""
