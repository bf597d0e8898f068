"""Serves the pages under Shops. A new site's setup uses some of them too."""
