"""Tests that the runner cannot turn a failure into a success."""

import contextlib
import io
import pathlib
import tempfile

from tests.runner.schedule import Lane, Result, Schedule, Step

LANES = {"any": Lane(2, 0), "loud": Lane(1, 0)}


def run(*steps, allows_skips=True):
    with tempfile.TemporaryDirectory() as logs, contextlib.redirect_stdout(io.StringIO()):
        return Schedule(steps, LANES, pathlib.Path(logs), allows_skips).run()


def test_counts_are_added_and_a_build_is_no_test():
    counted = Step("b", "echo 3 passed, 0 failed, 1 skipped", "any", ("a",))
    assert run(Step("a", "true", "any"), counted, Step("c", "true", "any", tests=1)) == Result(4, 0, 1)


def test_a_step_that_crashes_after_its_counts_has_failed():
    assert run(Step("a", "echo 3 passed, 0 failed, 0 skipped; kill -9 $$", "any")) == Result(3, 1, 0)


def test_a_skip_can_be_a_failure():
    assert run(Step("a", "echo 0 passed, 0 failed, 2 skipped", "any"), allows_skips=False) == Result(0, 2, 0)


def test_a_step_whose_prerequisite_has_failed_fails_without_running():
    assert run(Step("b", "true", "any", ("a",), tests=1), Step("a", "false", "any")) == Result(0, 2, 0)


def test_a_step_never_runs_beside_a_lane_that_it_avoids(tmp_path):
    calm, loud, other = Step("calm", "true", "any", avoids=("loud",)), Step("loud", "true", "loud"), Step("other", "true", "any")
    for first, second in ((calm, loud), (loud, calm)):
        schedule = Schedule([first, second, other], LANES, tmp_path, allows_skips=True)
        schedule.start_ready()
        assert schedule.waiting == [second]
        assert schedule.run() == Result() and len(schedule.results) == 3
