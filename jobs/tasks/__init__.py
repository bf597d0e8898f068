"""Is a backend for Django's Tasks API. A task is a message, and the queue's two consumers run it.

backend         enqueues tasks and finds their results; the setting TASKS names it
bulk            enqueues many calls at once
atomicity       lets a task ask to commit with its acknowledgement, and to be ordered
options         lets a task declare its attempts, backoff and time limit, and that it is unique
uniqueness      lets a call join the same task that waits; call_keys reads keys from arguments, also for the order
one_at_a_time   lets a call wait while another one with its key is running
periodic_tasks  lets a task declare its schedule
cancelling      cancels tasks that wait or run
routes          declares two subscriptions for each queue name
ordinary_tasks  is the handler of one, whose tasks run in child processes; atomic_tasks is that of the other
attempts        calls a task and sends its signals, for both; bookkeeping notes attempts in the results
event_loop      runs async tasks; attempt_threads runs their threads, and closes the connections of those
messages        turns a call of a task into a message, and back
results         builds the API's results from the rows of store.py
work            names the calls of a task for a page that waits for them
api             finds the API: django.tasks, or its backport for Django 5.2
backport        raises the errors and sends the signals of that backport on Django 6 too
"""

from jobs.lib.database.waiting import no_connection_wait
from jobs.tasks.atomicity import atomic
from jobs.tasks.bulk import enqueue_many
from jobs.tasks.cancelling import CancelOutcome, cancel
from jobs.tasks.options import task_options
from jobs.tasks.periodic_tasks import periodic

__all__ = ["CancelOutcome", "atomic", "cancel", "enqueue_many", "no_connection_wait", "periodic", "task_options"]
