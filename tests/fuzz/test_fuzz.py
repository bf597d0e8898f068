"""Every parser reads damaged input or refuses it with a declared error, quickly. `make fuzz` tries more inputs."""

import os

import pytest

from tests.fuzz import run
from tests.fuzz.run import FoundError, feed, fuzz
from tests.fuzz.targets import TARGETS, Target
from tests.helpers.soak import SOAK

# Always the same inputs, so that no run fails by chance. `make fuzz` looks for new ones.
SEED = int(os.environ.get("FUZZ_SEED", "2026"))
INPUTS = 5_000 if SOAK else 300
# Each workbook starts a process, which takes a tenth of a second. `make fuzz` tries more of them.
WORKBOOKS = 500 if SOAK else 60
MOST_INPUTS = {"workbook sheet": WORKBOOKS, "catalogue workbook": WORKBOOKS, "cellar file": 1_500}
# Nearly every damaged byte makes the whole file unreadable.
COMPRESSED = {"catalogue gzip", "catalogue workbook"}


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.parametrize("target", TARGETS, ids=lambda target: target.name)
def test_a_parser_reads_what_is_nearly_right_or_refuses_it_as_declared(target: Target) -> None:
    read, refused = fuzz(target, count=min(INPUTS, MOST_INPUTS.get(target.name, INPUTS)), seed=SEED)
    assert read or target.name in COMPRESSED, "all was refused: the inputs do not reach the parser's inside"
    assert refused or not target.declared or target.name == "words", "nothing was refused: the inputs are too tame"


@pytest.mark.parametrize("target", TARGETS, ids=lambda target: target.name)
def test_what_inputs_are_made_of_is_itself_read(target: Target) -> None:
    assert all(feed(target, seed, called="a seed") for seed in target.seeds)


def test_an_undeclared_error_and_a_hang_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(run, "LONGEST", 0.1)

    def breaks(data: bytes) -> None:
        raise KeyError("a bug")

    def hangs(data: bytes) -> None:
        while True:
            pass

    for feed_it in (breaks, hangs):
        with pytest.raises(FoundError):
            fuzz(Target("broken", [b"x"], feed_it, (ValueError,)), count=1, seed=1)
