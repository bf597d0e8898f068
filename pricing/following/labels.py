"""Texts about followed shops."""

LIST_MAY_BE_CACHED = (
    "This shop refuses the parameter with which we get past caches, so its list may be out of date. Ask the merchant to"
    " allow the parameter “_” in its firewall and its robots.txt."
)
MARKET_NOT_READ = (
    "We read the prices of {read}, not those of {entered}. If that is a market, its prices may be different."
)
