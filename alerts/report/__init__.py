"""Step 3, report: gathers what a person is told, whichever of their alerts found it.

gathering   reports a single price at once, and the notifications of a list together
waiting     asks for the reports of notifications that wait
unfinished  finds what can still add to a report
choosing    orders the wines of a report, and limits their number
commands    publishes the commands for its email and its channels
"""
