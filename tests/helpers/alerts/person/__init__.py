"""Models one person's whole use of alerts. ../reference.py says what is news, and this says how they hear of it.

words      the wines, alerts and messages of a history
drawing    draws the steps of a history
histories  lives through them on the site and in the model
expected   what the manual lets the person expect, and the coincidences in which it promises less
watches    what it remembers of each wine of an alert
checks     compares messages with that
site       does the steps on the real site, and reads its messages as their recipient does
pages      reads the pages, and uses their settings, links and Undo
"""
