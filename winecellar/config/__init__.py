"""Turns the environment into Django's settings, for `winecellar/settings.py`.

1. `settings_file.py` adds the variables of the site's data folder.
2. `environment.py` reads each variable with `parsers.py`, or with a module of its own, such as `database_url.py`.
3. `derived.py` computes the settings that follow from others. `completion.py` repeats that after a site's own module.
4. `checks.py` reports settings that do not fit together.
"""
