"""Has the operators' pages under Shops: the merchants, however their prices come.

views/          the list, “Add a merchant”, a list's preview, and a merchant's page
forms           the form that adds a merchant, and its details
question_forms  the questions of a preview
adding          uploads, names, reopens, publishes and discards a draft; `previews/` reads it
services        pauses, resumes and removes a merchant, and confirms its list
statuses        what a merchant's row and page say of its state
selectors       what its page says of its last list
unmatched_rows  asks the matcher why a row gets no wine, and lets an operator say that it is one
"""
