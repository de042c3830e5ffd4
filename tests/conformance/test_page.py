"""Tests the checklists of the conformance report. Needs no broker."""

from tests.conformance.page import all_promises, untested_lines


def test_every_checklist_line_has_a_test():
    """Every line of the AMQP and management checklists is covered by a test."""
    assert untested_lines(all_promises()) == []
