"""CI runs the tests that guarantees.md and .ci/run name. pytest itself says which tests CI's suite has."""

import os
import re
import subprocess
import sys

import pytest

from tests import ROOT

pytestmark = [pytest.mark.promise, pytest.mark.slow]
OF_GUARANTEES = re.findall(r"`(tests/[\w/]+\.py(?:::\w+)?)`", (ROOT / "docs/internals/guarantees.md").read_text())
OF_STEPS = re.findall(r"^ +(tests/\S+)$", (ROOT / ".ci/run").read_text(), re.MULTILINE)


@pytest.fixture(scope="module")
def tests_in_ci():
    """The tests in the named files and folders of which CI runs at least one case."""
    paths = sorted({name.partition("::")[0] for name in OF_GUARANTEES + OF_STEPS})
    command = [sys.executable, "-m", "pytest", "--collect-only", *paths]
    environment = os.environ | {"SUITE": "ci"}
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return set(re.findall(r"^tests/[\w/]+\.py::\w+", done.stdout, re.MULTILINE))


def list_tests(name):
    """Returns the test of this name, or all tests of a file."""
    if "::" in name:
        return [name]
    functions = re.findall(r"^def (test_\w+)", (ROOT / name).read_text(), re.MULTILINE)
    return [f"{name}::{function}" for function in functions]


def test_ci_runs_each_test_that_a_guarantee_names(tests_in_ci):
    named = {test for name in OF_GUARANTEES for test in list_tests(name)}
    assert named
    assert named - tests_in_ci == set(), "Mark these tests `promise`."


def test_ci_runs_a_test_of_each_path_that_its_steps_name(tests_in_ci):
    assert OF_STEPS
    for path in OF_STEPS:
        assert any(test.startswith(path) for test in tests_in_ci), path
