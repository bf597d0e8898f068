"""Says what a list would publish, and what we have to ask first: for uploads, links, shops, sent files and dry runs.

A list in preview is a draft. It keeps its operator's answers, so that nothing changes before it is published.

open_questions  the alarm for questions that wait for an operator
publishing      saves a draft's answers for its merchant, and has it imported
questions       which questions are open
drafts          stores a draft's answers and its preview; a worker reads a long one
reading         reads a file, and finds what its prices do not say
offer_counts    counts its offers and changes with the steps of the import
"""
