"""Small pages that show a price as the default themes of six shop systems do.

Each takes the price, the former one during a sale, the price from six bottles, and the lowest price of 30 days. Only
Shopware shows the last itself; the others get a line as from a plugin. So do WooCommerce's prices by quantity.
"""

from tests.helpers.pasted.markup import NAME, offer, page, product

CART = '<button name="add-to-cart">Add to cart</button>'
SCHEMA = "https://schema.org"


def eur(amount):
    return f"€{amount:.2f}" if amount else ""


def percent(price, former):
    return f"{100 - 100 * price / former:.0f}%"


def with_json_ld(price, body):
    return page(product(offer(price, priceCurrency="EUR")), body=body + CART)


def with_microdata(body):
    return f'<div itemscope itemtype="{SCHEMA}/Product"><h1 itemprop="name">{NAME}</h1>{body}{CART}</div>'


def scope(kind="Offer"):
    return f'itemprop="offers" itemscope itemtype="{SCHEMA}/{kind}"'


def meta(price):
    return f'<meta itemprop="priceCurrency" content="EUR"><meta itemprop="price" content="{price}">'


def plugin_line(lowest):
    return f"<p>Najniższa cena z 30 dni przed obniżką: <span>{eur(lowest)}</span></p>" if lowest else ""


def prestashop(price, former, bulk, lowest):
    badge = f'<span class="discount">Économisez {percent(price, former)}</span>' if former else ""
    body = f"""<div class="product-discount"><span class="regular-price">{eur(former)}</span></div>
    <div class="current-price"><span>{eur(price)}</span> {badge}</div>{plugin_line(lowest)}<div>TTC</div>"""
    if bulk:
        body += f"""<p>Remise sur la quantité<table><tr><th>Quantité<th>Prix unitaire<th>Vous économisez
        <tr><td>6<td>{eur(bulk)}<td>{eur(6 * (price - bulk))}</table>"""
    return with_json_ld(price, body)


def shopware(price, former, bulk, lowest):
    def show(amount, sale_class):
        html = f'<div class="product-detail-price {sale_class if former else ""}">{eur(amount)}*</div>'
        if former:
            html += f"""<span class="product-detail-list-price-wrapper"><span class="list-price-price">{eur(former)}*
            </span><span class="list-price-percentage">({percent(amount, former)} gespart)</span></span>"""
        return html + (f'<span class="regulation-price">vorher {eur(lowest)}*</span>' if lowest else "")

    if not bulk:
        return with_microdata(f"<div {scope()}>{meta(price)}{show(price, 'with-list-price')}</div>")
    rows = "".join(
        f"""<tr {scope()}><th>{meta(amount)}{label}<td><div>{show(amount, "with-advanced-list-price")}</div>
        <td>{eur(amount / 0.75)}* / 1 Liter"""
        for label, amount in (("Bis 5", price), ("Bis 11", bulk), ("Ab 12", bulk - 1))
    )
    ends = f'<meta itemprop="lowPrice" content="{bulk - 1}"><meta itemprop="highPrice" content="{price}">'
    table = f"<table><tr><th>Anzahl<th>Stückpreis<th>Grundpreis{rows}</table>"
    return with_microdata(f"<div {scope('AggregateOffer')}>{ends}{table}</div>")


def magento(price, former, bulk, lowest):
    box = f"<span {scope()}><span>{'Special Price' if former else ''}</span>{eur(price)}{meta(price)}</span>"
    if former:
        box += f'<span class="old-price"><span>Regular Price</span><span>{eur(former)}</span></span>'
    body = f"<div>{box}</div>{plugin_line(lowest)}<div>In stock</div>"
    if bulk:
        body += f"<ul><li>Buy 6 for <span>{eur(bulk)}</span> each and <b>save {percent(bulk, price)}</b></ul>"
    return with_microdata(body)


def bigcommerce(price, former, bulk, lowest):
    in_sale = "" if former else 'style="display: none;"'
    body = f"""<div class="rrp-price--withTax"><span>MSRP:</span> <span>€55.00</span></div>
    <div class="non-sale-price--withTax" {in_sale}><span>Was:</span> <span>{eur(former)}</span></div>
    <div><span {in_sale}>Now:</span> <span class="price">{eur(price)}</span></div>
    <div><span>(You save</span> <span>{eur(55 - price)}</span><span>)</span></div>{plugin_line(lowest)}"""
    if bulk:
        body += f"""<dl><dt>Bulk Pricing:<dd><a href="/figeac#bulk">Buy in bulk and save</a></dl><h2>Bulk rates</h2>
        <ul><li>Buy 6 - 11 and pay only {eur(bulk)} each<li>Buy 12 or above and get 25% off</ul>"""
    return with_json_ld(price, body)


def shopify(price, former, bulk, lowest):
    """Both blocks and both badges are always there, and a style sheet chooses."""
    regular = f"{eur(bulk)} - {eur(price)}" if bulk else eur(price)
    body = f"""<div class="price__regular"><span>Regular price</span><span>{regular}</span></div>
    <div class="price__sale"><span>Regular price</span><s>{eur(former)}</s><span>Sale price</span>{eur(price)}</div>
    <span class="badge">Sale</span><span class="badge">Sold out</span>{plugin_line(lowest)}"""
    if bulk:
        body += f"""<p>Volume Pricing<ul><li><span>1+</span><span>{eur(price)} EUR/ea</span>
        <li><span>6<span>+</span></span><span>{eur(bulk)} EUR/ea</span></ul>"""
    return with_json_ld(price, body)


def woocommerce(price, former, bulk, lowest):
    sale = f"""<del>{eur(former)}</del><span class="screen-reader-text">Il prezzo originale era: {eur(former)}.</span>
    <ins>{eur(price)}</ins><span class="screen-reader-text">Il prezzo attuale è: {eur(price)}.</span>"""
    body = f'<p class="price">{sale if former else eur(price)}</p>{plugin_line(lowest)}'
    if bulk:
        body += f"<table><tr><td>1 - 5<td>{eur(price)}<tr><td>6+<td>{eur(bulk)}</table>"
    return with_json_ld(price, body)


THEMES = (prestashop, shopware, magento, bigcommerce, shopify, woocommerce)
