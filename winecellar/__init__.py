import sys
from importlib.util import find_spec

from jobs.lib import deprecation

__version__ = "0.10.0"

if find_spec("fcntl") is None:  # each command would fail at that import
    sys.exit("Winecellar does not run on Windows. Use WSL: https://learn.microsoft.com/windows/wsl/")

deprecation.keep_released_names(__name__)
