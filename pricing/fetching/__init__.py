"""Downloads pages and files of merchants' sites politely: `client.fetch()`.

All workers together send a host one request at a time, with a pause in between (hosts.py). The pause doubles with each
failure, so a host that fails is left alone. All Shopify shops also share one pace (shopify_pace.py). Where no merchant
sent us the address, robots.txt has to allow the request, and the host's daily budget too. A public site signs its
requests (signing.py).
"""
