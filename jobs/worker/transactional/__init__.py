"""Runs transactional handlers and atomic tasks, whose effects commit together with the claim of their messages.

consumer     chooses the next partition; all these subscriptions share a few consumers
executor     claims a batch, calls the handler and commits
poison       picks the unreadable messages out of a batch that has failed
batch_sizes  keeps batches large enough to be cheap, and small enough to end in time
"""
