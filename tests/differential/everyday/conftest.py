"""The options of the table of everyday events."""

import pathlib

from tests.differential.everyday.brokers import BROKERS
from tests.differential.everyday.table import RESULTS


def pytest_addoption(parser):
    group = parser.getgroup("warren")
    group.addoption("--broker", choices=list(BROKERS), help="run only this one; use the recorded results of the other")
    group.addoption("--results", type=pathlib.Path, default=RESULTS, help="folder of the results of everyday events")
