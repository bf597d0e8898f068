"""Step 5, report: describes how a list was read, for its report and its preview. Begin with `sheets.py`.

sheets     describes each sheet, its columns and its questions
examples   picks the rows that show best whether it was read rightly
"""
