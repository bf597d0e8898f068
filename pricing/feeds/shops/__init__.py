from jobs.lib import deprecation

deprecation.keep_old_names(__name__)
