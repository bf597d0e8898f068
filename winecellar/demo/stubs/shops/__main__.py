"""Starts a simulated shop."""

import sys

from winecellar.demo.stubs.shops.command import main

sys.exit(main(sys.argv[1:]))
