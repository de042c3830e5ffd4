"""Checks that the comparison finds each kind of difference, and that a deliberate one hides only what it names."""

import pytest

from tests.differential.compare import Deliberate, compare, read_deliberate, unexplained


def of_bodies(theirs, ours):
    return compare({"status": 200, "body": theirs}, {"status": 200, "body": ours})


def test_another_status_is_the_only_difference():
    assert compare({"status": 200, "body": 1}, {"status": 404}) == ["status is 404, not 200"]


def test_names_types_and_values_of_fields_count():
    assert of_bodies({"a": 1, "b": True, "c": {"d": "x"}}, {"b": 1, "c": {"d": "y"}, "e": None}) == [
        "body.a is missing",
        "body.b is a number, not a boolean",
        'body.c.d is "y", not "x"',
        "body.e is extra",
    ]


def test_only_the_types_of_measured_values_count():
    assert of_bodies({"memory": 1, "uptime": 1}, {"memory": 2, "uptime": "1"}) == [
        "body.uptime is a text, not a number"
    ]


def test_objects_in_lists_are_compared_by_their_identity():
    theirs = [{"name": "a", "durable": True}, {"name": "b"}]
    ours = [{"name": "c"}, {"name": "a", "durable": False}]
    assert of_bodies(theirs, ours) == ["body.durable is false, not true", "body[b] is missing", "body[c] is extra"]


def test_an_entry_covers_only_its_differences_of_its_requests():
    rows = [Deliberate("why", ["GET a*", "GET b"], ["body[x] is missing", "status is 400, not *"])]
    assert unexplained("GET a: note", ["body[x] is missing", "body[y] is missing"], rows) == ["body[y] is missing"]
    assert unexplained("GET c", ["status is 400, not 200"], rows) == ["status is 400, not 200"]
    assert rows[0].unused() == ["GET b", "status is 400, not *"]


@pytest.mark.parametrize("kind", ["api", "tools"])
def test_every_deliberate_difference_has_a_reason_and_patterns(kind):
    entries = read_deliberate(kind)
    assert entries and [entry for entry in entries if not (entry.reason and entry.cases and entry.differences)] == []
