"""The rules by which a mutant changes a source file."""

import pytest

from tests.mutants.table import Change, TableError, mutate

SOURCE = "if (is_full &&\n    is_durable) wait();\nsend();\nsend();\n"


def change(text, replacement="if (!MUTANT) wait();"):
    return Change("hurry", "a.cpp", text, replacement)


def test_a_change_is_behind_the_switch_of_its_mutant_however_the_source_is_formatted():
    mutated = mutate(SOURCE, [change("is_full && is_durable", "is_full && !MUTANT")])
    assert mutated.splitlines()[1:] == ['if (is_full && !WARREN_MUTANT("hurry")) wait();', "send();", "send();"]


@pytest.mark.parametrize(
    "changes, reason",
    [
        ([change("sleep();")], "occurs 0 times"),
        ([change("send();")], "occurs 2 times"),
        ([change("wait();"), change("is_durable) wait")], "overlaps"),
        ([change("wait();", "return;")], "lacks the switch"),
    ],
)
def test_a_change_that_does_not_fit_is_an_error(changes, reason):
    with pytest.raises(TableError, match=reason):
        mutate(SOURCE, changes)
