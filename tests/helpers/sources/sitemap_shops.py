"""Sitemaps and product pages, shaped as the shop systems write them."""

import json

SCHEMA = "https://schema.org"


def urlset(*urls, lastmod=None):
    dates = lastmod or {}
    entries = "".join(
        f"<url><loc><![CDATA[{url}]]></loc><lastmod>{dates.get(url, '2026-01-01')}</lastmod></url>" for url in urls
    )
    return (
        f'<?xml version="1.0"?><urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">{entries}</urlset>'.encode()
    )


def index(*urls):
    entries = "".join(f"<sitemap><loc>{url.replace('&', '&amp;')}</loc></sitemap>" for url in urls)
    namespace = "https://www.sitemaps.org/schemas/sitemap/0.9"  # PrestaShop's, with an s too many
    return f'\n<?xml version="1.0"?><sitemapindex xmlns="{namespace}">{entries}</sitemapindex>'.encode()


def page(name, body="", markup=None):
    script = f'<script type="application/ld+json">{json.dumps(markup)}</script>' if markup else ""
    return f'<!doctype html><html lang="de"><title>{name}</title>{script}<body><h1>{name}</h1>{body}'.encode()


def offer(price, stock="InStock", currency="EUR", **more):
    return {"@type": "Offer", "price": price, "priceCurrency": currency, "availability": f"{SCHEMA}/{stock}", **more}


def product(name, *offers, body=""):
    brand = {"@type": "Brand", "name": "Domaine Essai"}
    return page(name, body, {"@context": SCHEMA, "@type": "Product", "name": name, "brand": brand, "offers": offers})


def prestashop(name, price, in_stock, url):
    stock = "InStock" if in_stock else "OutOfStock"
    return product(name, offer(price, stock, name=name, sku="12", url=f"{url}#/25-contenance-75_cl"))


def shopware(name, price, in_stock, url):
    return f"""<!doctype html><title>{name}</title><div itemscope itemtype="{SCHEMA}/Product">
    <h1 itemprop="name">{name}</h1><div itemprop="offers" itemscope itemtype="http://schema.org/Offer">
    <meta itemprop="url" content="{url}"><meta itemprop="priceCurrency" content="EUR">
    <meta itemprop="price" content="{float(price)}"><p>{price.replace(".", ",")}&nbsp;€*</p>
    <div>Inhalt: 0.75 Liter (26,67&nbsp;€* / 1 Liter)</div>
    <link itemprop="availability" href="http://schema.org/{"InStock" if in_stock else "OutOfStock"}">
    </div><span itemprop="sku">SW10001</span></div>""".encode()


def magento(name, price, in_stock, url, label=""):
    """Its default theme says only in a class whether the product is in stock."""
    return f"""<!doctype html><title>{name}</title><meta property="og:type" content="product">
    <meta property="product:price:amount" content="{price}"><meta property="product:price:currency" content="EUR">
    <body itemtype="http://schema.org/Product" itemscope="itemscope"><div class="product-info-main">
    <h1><span itemprop="name">{name}</span></h1><div class="price-box price-final_price">
    <span class="price-container" itemprop="offers" itemscope itemtype="http://schema.org/Offer">
    <span class="price-label">{label}</span><span class="price-wrapper"><span class="price">€{price}</span></span>
    <meta itemprop="price" content="{price}"><meta itemprop="priceCurrency" content="EUR"></span></div>
    <div class="product-info-stock-sku"><div class="stock {"available" if in_stock else "unavailable"}"></div>
    <div class="value" itemprop="sku">W-1</div></div></div>""".encode()


def wix(name, price, in_stock, url):
    stock = f"{SCHEMA}/{'InStock' if in_stock else 'OutOfStock'}"
    offers = {"@type": "Offer", "url": url, "priceCurrency": "EUR", "price": price, "Availability": stock}
    return page(name, "", {"@context": f"{SCHEMA}/", "@type": "Product", "name": name, "Offers": offers})


def bigcommerce(name, price, in_stock, url):
    stock = "InStock" if in_stock else "OutOfStock"
    return product(name, offer(price, stock, url=url, itemCondition=f"{SCHEMA}/NewCondition"))
