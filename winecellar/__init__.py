from jobs.lib import deprecation

__version__ = "0.3.0"

deprecation.keep_released_names(__name__)
