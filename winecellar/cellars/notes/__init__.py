"""Writes and reads notes, which need no bottle and are their author's alone.

A note is an entry of the diary (`Consumption`). Without a bottle, it names its wine itself.
"""
