"""Checks that the comparison finds each kind of difference, and that a deliberate one hides only what it names."""

from tests.differential.compare import Deliberate, read_deliberate
from tests.differential.ctl.results import SEQUENCES, compare, problems
from tests.differential.ctl.script import LINE, normalized
from tests.support.operated import HOST


def entries():
    return [Deliberate("why", ["reset"], ["b: reset: exit code is 70, not 0"])]


def command(line, code=0, **more):
    return {"line": line, "exit code": code, "printed": f"exits with {code}", **more}


def test_exit_codes_count_and_repeated_lines_are_numbered():
    theirs, ours = [command("b: reset")] * 2, [command("b: reset"), command("b: reset", 70)]
    assert compare(theirs, ours) == {"b: reset (2): exit code is 70, not 0": "exits with 70"}


def test_output_is_compared_field_by_field():
    theirs, ours = ([command("a? list_queues", output=[{"name": "q", "pid": node}])] for node in "ab")
    assert list(compare(theirs, ours)) == ['a? list_queues: output.q.pid is "b", not "a"']


def test_a_failed_action_counts_even_if_it_fails_on_both_brokers():
    started, failed = [{"line": "a: boot"}], [{"line": "a: boot", "failure": "exited"}]
    assert list(compare(started, failed)) == ["a: boot: fails on Warren"]
    assert list(compare(failed, failed)) == ["a: boot: fails on RabbitMQ"]


def test_pids_become_sorted_node_names():
    assert normalized({"mirror_pids": [f"<c@{HOST}.1.2.3>", f"<b@{HOST}.4.5.6>"]}) == {"mirror_pids": ["b", "c"]}


def test_an_entry_covers_only_its_sequence_and_must_still_apply():
    found = {"b: reset: exit code is 70, not 0": ""}
    assert problems("reset", found, entries()) == []
    assert problems("join", found, entries()) == list(found)
    assert problems("reset", {}, entries()) == [
        "documented, but no longer occurs: b: reset: exit code is 70, not 0"
    ]


def test_all_lines_are_well_formed():
    assert [line for lines in SEQUENCES.values() for line in lines if not LINE.fullmatch(line)] == []


def test_documented_sequences_exist():
    assert {name for row in read_deliberate("tools") for name in row.cases} <= set(SEQUENCES)
