"""The cases: one expensive input each."""

import dataclasses
import typing


@dataclasses.dataclass
class Case:
    method: str
    what: str
    # prepare(client) defines what the input needs and returns the input as bytes.
    prepare: typing.Callable
    # Closes the connection instead of waiting for a response.
    drops: bool = False


CASES = []


def case(method, what, drops=False):
    def add(prepare):
        CASES.append(Case(method, what, prepare, drops))
        return prepare

    return add


def all_cases():
    from tests.bench.worst_case import consuming, definitions, routing  # noqa: F401  each module adds its cases

    return CASES
