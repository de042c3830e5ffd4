"""Runs each command sequence on RabbitMQ 3.13 and on Warren, and compares exit codes and the resulting state."""

import contextlib

import pytest

from tests.differential.compare import read_deliberate
from tests.differential.ctl import results
from tests.differential.ctl.nodes import BROKERS
from tests.differential.ctl.script import Script
from tests.support.fixtures import running_cluster

pytestmark = pytest.mark.timeout(1200)


@pytest.fixture
def new_cluster(request):
    """Returns a function that creates an empty cluster, whose logs are kept if the test fails."""
    with contextlib.ExitStack() as clusters:
        yield lambda: clusters.enter_context(running_cluster(request))


@pytest.mark.parametrize("name", results.SEQUENCES)
def test_both_brokers_agree(request, new_cluster, name):
    # pytest knows these options only if its command line names a path in tests/differential.
    chosen, directory = request.config.getoption("broker", None), request.config.getoption("results", None) or results.RESULTS
    for broker in [chosen] if chosen else BROKERS:
        cluster = new_cluster()
        results.record(directory, broker, name, Script(cluster, BROKERS[broker]).run(results.SEQUENCES[name]))
        cluster.end()
    theirs, ours = (results.load(directory, broker, name) for broker in ("rabbitmq", "warren"))
    if not (theirs and ours):
        pytest.skip(f"recorded, but {directory} has no current result of the other broker")
    if problems := results.problems(name, results.compare(theirs, ours), read_deliberate("tools")):
        pytest.fail("\n".join(problems), pytrace=False)
