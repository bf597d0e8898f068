"""Runs messages. There are two ways to do so, depending on whether Postgres can roll the handler's work back.

process/        a worker from its start to its stop: it starts the consumers of both ways, and watches them
transactional/  applies a batch in the transaction that claims it: exactly once, and in order per key
external/       leases messages, and performs their side effects in threads or child processes: at least once

Neither way imports the other. They share the files of this folder:

consumers       is the loop of a consumer's thread
poller          finds the partitions that have work; partitions hands them to the consumers
handler_calls   calls a project's handlers; watchdog notices one that hangs
retries         decides whether a failed delivery is retried, and after which backoff
failures        requeues or dead-letters it; error_copies brings its error back from a child process
"""
