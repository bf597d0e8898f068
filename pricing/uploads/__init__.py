"""Lets operators upload a merchant's price list under Shops. `catalogues/` reads and imports it, as for the admin.

An upload is a draft until the operator publishes it. It keeps their answers, so that nothing changes before that.

views       the pages: upload, preview and merchant
forms       the upload, and the questions of a preview
services    stores, answers, publishes and discards a draft
previews    reads a draft with its answers; a worker does that for a long one
selectors   what a merchant's page says of its last list

unmatched_rows.py asks the matcher why a row gets no wine, and lets an operator say that it is one.
"""
