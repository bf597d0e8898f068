"""How many effects run at once after refused connections."""

from jobs.worker.external.connection_shortage import ShortageLimit


def test_each_wave_of_refusals_halves_the_limit_once_and_one_effect_always_runs() -> None:
    limit, allowed = ShortageLimit(8), []
    for second in (0, 1, 4, 5, 8, 12):
        limit.note_refusal(second, running=64)
        allowed.append(limit.concurrency(second))
    assert allowed == [4, 4, 2, 2, 1, 1]


def test_the_limit_grows_from_half_of_what_ran_until_it_is_gone() -> None:
    limit = ShortageLimit(200)
    assert limit.concurrency(0) is None
    limit.note_refusal(0, running=40)
    assert [limit.concurrency(second) for second in (9, 10, 70, 80)] == [20, 45, 195, None]
