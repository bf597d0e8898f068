import jobs  # noqa: F401 (so that `python -m` finds the stubs at their old paths)
