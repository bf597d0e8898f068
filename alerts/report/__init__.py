"""Step 3, report: gathers what a person is told, whichever of their alerts found it.

gathering   reports a single price at once, and lets the notifications of a list wait
waiting     asks for the reports of notifications that wait
lists       answers that request: begins the reports of finished lists
unfinished  finds what can still add to a report
drafts      takes a report's notifications, a part in each transaction
choosing    orders the wines of a report, and limits their number
counting    counts the wines that it does not name
commands    publishes the commands for its email and its channels
store       reads and changes the waiting notifications
"""
