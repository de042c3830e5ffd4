"""The options of the tests that record each broker's results: everyday events and command sequences."""

import pathlib


def pytest_addoption(parser):
    group = parser.getgroup("warren")
    group.addoption("--broker", choices=("rabbitmq", "warren"), help="run only this one; use the recorded results of the other")
    group.addoption("--results", type=pathlib.Path, help="directory of the recorded results")
