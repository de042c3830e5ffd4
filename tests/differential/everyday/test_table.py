"""The comparison finds the cells in which Warren is worse, and no other ones."""

import dataclasses

from tests.differential.everyday.table import OWNER_DOWN, SHAPES, Outcome, load, record, wrong_cells


def outcome(queue_type="classic", was_away=False, **counts):
    return Outcome(queue_type, "here", was_away, counts)


def test_a_higher_count_is_wrong_and_an_equal_one_is_not():
    wrong = wrong_cells([outcome(nacks=2, closed=1)], [outcome(nacks=1, closed=1)])
    assert list(wrong) == ["classic: nacks: Warren 2 (here: 2), RabbitMQ 1 (here: 1)"]


def test_flagged_redeliveries_are_allowed():
    assert not any(wrong_cells([outcome(redelivered=1)], [outcome()]))


def test_a_lost_confirmed_message_is_wrong_even_if_rabbitmq_loses_more():
    assert any(wrong_cells([outcome(lost=1)], [outcome(lost=2)]))


def test_a_queue_that_was_away_may_have_any_count_unless_rabbitmq_has_none():
    rabbitmq = [outcome(was_away=True, nacks=1)]
    assert not any(wrong_cells([outcome(was_away=True, nacks=9)], rabbitmq))
    assert any(wrong_cells([outcome(was_away=True, closed=1)], rabbitmq))


def test_a_queue_that_was_away_does_not_excuse_one_that_stayed():
    assert any(wrong_cells([outcome(nacks=1)], [outcome(was_away=True, nacks=9)]))


def test_only_a_queue_that_was_away_may_be_refused_where_rabbitmq_blocks():
    for was_away in (True, False):
        warren = dataclasses.replace(outcome(was_away=was_away, closed=1), errors=[f"home node {OWNER_DOWN}"])
        assert any(wrong_cells([warren], [outcome(was_away=was_away)])) != was_away


def test_a_type_that_rabbitmq_lacks_is_compared_with_the_nearest_one():
    warren = [outcome("delayed", nacks=1)]
    assert not any(wrong_cells(warren, [outcome("quorum", nacks=1)]))
    assert any(wrong_cells(warren, [outcome("classic", nacks=1)]))


def test_a_recorded_event_keeps_the_other_ones(tmp_path):
    record(tmp_path, "warren", SHAPES[0], "pause", [outcome(nacks=1)])
    record(tmp_path, "warren", SHAPES[0], "cut", [outcome()])
    assert load(tmp_path, "warren", SHAPES[0]) == {"pause": [outcome(nacks=1)], "cut": [outcome()]}
