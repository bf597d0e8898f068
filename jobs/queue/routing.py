"""Routes a message to its partition, by its partition key.

    key 'wn_4417' ──▶ hash ──▶ modulo the subscription's partitions ──▶ partition 1

All messages of a key reach the same partition, and one worker at a time takes a batch from it. That keeps their order.
It also means that a key with very many messages makes its partition hot, however many workers there are. The last
remedy is a route's `salt`, which splits each key into several and gives up their order.

Both functions take and return SQL expressions. Changing their results would break the order of waiting messages.
"""


def salted(key: str, *, message_id: str, salt: str) -> str:
    """Returns the key of a message's delivery: its own, or with a salt of 4 one of `key#0` to `key#3`."""
    return f"CASE {salt} WHEN 1 THEN {key} ELSE {key} || '#' || {message_id} %% {salt} END"


def partition_of(key: str, *, partitions: str) -> str:
    """Returns the partition for the key of a delivery, from 0 on."""
    return f"abs(hashtextextended({key}, 0) %% {partitions})::smallint"
