"""Step 3, markup: reads the product that a page marks up for search engines. Begin with `summary.py`.

formats       finds the products in JSON-LD, microdata, RDFa and Open Graph
own_product   picks the page's own one, whose name loses the `shop_name`
offers        makes a variant of each of its offers, with their `prices`
summary       collects all that for the page
"""
