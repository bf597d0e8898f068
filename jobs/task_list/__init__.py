"""Lists, finds, retries and cancels tasks for the admin. It imports no task, so it also shows those of other code.

store      runs the SQL: pages of the list, and the names and queues to choose from
selectors  filters by name, and loads dead letters and audit entries
texts      writes arguments, results and errors for people, with secrets masked
services   retries and cancels, each with an entry in the audit log
"""
