"""Tests that the lines of a pytest step show every failure."""

import re
import subprocess
import sys

from tests.runner.schedule import COUNTS
from tests.support.paths import ROOT

SAMPLE = """
import pytest

@pytest.fixture
def broker():
    yield
    raise RuntimeError("it has crashed")

def test_passes(record_property):
    record_property("result", "3 rounds")

def test_fails():
    assert 1 == 2

def test_is_skipped():
    pytest.skip("needs root")

def test_fails_in_its_teardown(broker):
    pass
"""


def test_each_test_has_one_outcome_with_its_reason(tmp_path):
    (tmp_path / "test_sample.py").write_text(SAMPLE)
    (tmp_path / "test_broken.py").write_text("import absent")
    options = ["-p", "tests.runner.outcomes", f"--rootdir={tmp_path}", "--continue-on-collection-errors"]
    command = [sys.executable, "-m", "pytest", *options, tmp_path]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False).stdout
    assert COUNTS.findall(output) == [("1", "3", "1")]
    for line in (
        "PASS test_sample.py::test_passes -- 3 rounds",
        "FAIL test_sample.py::test_fails -- assert 1 == 2",
        "SKIP test_sample.py::test_is_skipped -- needs root",
        "FAIL test_sample.py::test_fails_in_its_teardown -- RuntimeError: it has crashed",
        "FAIL test_broken.py -- ",
    ):
        assert re.search(f"^{line}", output, re.MULTILINE)
