"""Renews the reference rates of the currencies that the ECB does not publish.

Renew both files of pricing/money/data/ before a release:

- eurofxref.csv: unpack https://www.ecb.europa.eu/stats/eurofxref/eurofxref.zip.
- other_currencies.csv: take v1/currencies/eur.json from the npm package @fawazahmed0/currency-api, and run
  `python -m tests.tools.reference_rates eur.json`.
"""

import json
import sys
from decimal import Decimal
from pathlib import Path

from pricing.constants import CURRENCIES
from pricing.money.reference_rates import DATA


def main(path):
    source = json.loads(Path(path).read_text(encoding="utf-8"))
    of_ecb = {name.strip() for name in (DATA / "eurofxref.csv").read_text().splitlines()[0].split(",")}
    codes = ["USD", *sorted(CURRENCIES - of_ecb - {"EUR"})]
    rates = [f"{Decimal(format(source['eur'][code.lower()], '.6g')):f}" for code in codes]
    (DATA / "other_currencies.csv").write_text(f"Date,{','.join(codes)}\n{source['date']},{','.join(rates)}\n")


if __name__ == "__main__":
    main(sys.argv[1])
