import os
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent  # of the checkout

# So that programs which run without pytest, such as `make chaos`, do not read the settings file of a site either.
os.environ.setdefault("WINECELLAR_PG_NAME", "postgres-test")
