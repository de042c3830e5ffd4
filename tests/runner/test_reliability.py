"""Tests that the reliability report shows only successes that are in the logs, and that the tests cited in the docs exist."""

from tests.runner import steps
from tests.runner.reliability import PAGE, ROOT, promises_in, report_of, soak_text, verdict

LOG = """
PASS tests/x/test_a.py::test_one
PASS tests/x/test_a.py::test_two
FAIL tests/x/test_b.py::test_one -- lost
SKIP tests/x/test_c.py::test_three -- needs root
2 passed, 1 failed, 1 skipped
exit code 1
"""
SOAK_LOG = """
FAIL tests/x/test_soak.py::test_use_levels_off[a-wal] -- 1, 2, 3 -- AssertionError: it still grows
PASS tests/x/test_soak.py::test_no_message_is_lost_in_total -- With warren 1: 60 minutes.
"""


def test_only_the_named_tests_count():
    assert verdict([("step", "test_a.py")], {"step": LOG}) == "2 passed"
    assert verdict([("step", "test_one")], {"step": LOG}) == "1 passed, **1 failed**"
    assert verdict([("step", "")], {"step": LOG}) == "2 passed, **1 failed**, **1 skipped**"


def test_a_name_without_a_test_fails():
    assert verdict([("step", "test_d.py")], {"step": LOG}) == "0 passed, **1 failed**"


def test_an_aborted_step_fails():
    for log in (
        "PASS test_a.py::test_one\n",
        "PASS test_a.py::test_one\n1 passed, 0 failed, 0 skipped\nexit code 124\n",
    ):
        assert verdict([("step", "test_a.py")], {"step": log}) == "1 passed, **1 failed**"


def test_a_missing_log_is_named():
    assert verdict([("step", "test_a.py"), ("other", "")], {"step": LOG}) == "2 passed, **other not run**"


def test_growth_in_the_soak_is_shown():
    lines = soak_text(SOAK_LOG).splitlines()
    assert lines[0] == "With warren 1: 60 minutes."
    assert lines[-1] == "| a | wal | 1, 2, 3 | **no** |"


def test_the_report_names_the_promises_that_failed(tmp_path):
    page = "| A [queue](#queues) works | | `step: test_a.py` |\n| Nothing is lost | durable | `step: test_b.py` |\n"
    (tmp_path / "step.log").write_text(LOG)
    report, failures = report_of(promises_in(page), {"step": tmp_path / "step.log"})
    assert "| A queue works | 2 passed |" in report
    assert failures == ["FAIL Nothing is lost -- 0 passed, **1 failed**"]


def test_every_named_step_and_scenario_exists():
    known = {step.name for step in steps.basic(has_units=True) + steps.continuous() + steps.remaining()} | {"soak"}
    tests = [test for _, cited in promises_in(PAGE.read_text()) for test in cited]
    assert tests
    for step, prefix in tests:
        assert step in known
        directory = ROOT / "tests/scenarios" / step
        if prefix.endswith(".py"):
            assert (directory / prefix).exists()
        elif prefix:
            function = prefix.partition("[")[0]
            assert any(f"\ndef {function}" in path.read_text() for path in directory.glob("test_*.py")), (
                f"{step}: {prefix}"
            )
