"""Keeps batches large enough to be cheap, and small enough to end in time."""

from __future__ import annotations

# A batch costs as much as some dozen messages. In a stream of small batches a consumer pauses between them, so that
# they grow. A single message, or the first of many, is handled at once. CPU time counts, because on a busy machine or a
# slow disk a batch takes longer but costs no more.
SMALL_BATCH = 200  # messages; the cost of a larger batch hardly counts
SMALL_BATCH_SHARE = 1 / 16  # of a consumer's time may go into small batches
SMALL_BATCH_CREDIT = 0.12  # seconds of small batches that an idle consumer handles without a pause
LONGEST_COUNTED = 0.02  # seconds of one batch; the rest of a longer one is its handler's time


class SmallBatchPauses:
    """Computes the pauses of one consumer between small batches. `now` is the time of a monotonic clock."""

    def __init__(self, now: float) -> None:
        self._credit = SMALL_BATCH_CREDIT
        self._at = now

    def after(self, cpu_seconds: float, now: float) -> float:
        """Returns how long to pause after a small batch that took so much CPU time."""
        earned = SMALL_BATCH_SHARE * (now - self._at)
        self._credit = min(self._credit + earned, SMALL_BATCH_CREDIT) - min(cpu_seconds, LONGEST_COUNTED)
        self._at = now
        return max(-self._credit / SMALL_BATCH_SHARE, 0.0)
