"""Runs each everyday event on RabbitMQ 3.13 and on Warren, and compares what their clients see."""

import contextlib

import pytest

from tests.differential.everyday import table
from tests.differential.everyday.brokers import BROKERS
from tests.differential.everyday.events import cpu_quota, events_of
from tests.differential.everyday.trial import Trial
from tests.support.cpu_quota import CPU_GROUPS
from tests.support.fixtures import running_cluster
from tests.support.requirements import require_permission

pytestmark = [
    pytest.mark.xdist_group("everyday"),
    pytest.mark.timeout(1200),
    # A client that has crashed counts nothing.
    pytest.mark.filterwarnings("error::pytest.PytestUnhandledThreadExceptionWarning"),
]


@pytest.fixture(scope="module")
def started(request):
    """Returns the cluster of a broker by its name, shape and settings. The events share it, because RabbitMQ starts slowly."""
    clusters = {}
    with contextlib.ExitStack() as running:

        def cluster_of(broker, shape, settings):
            if any((cluster.shape, cluster.settings) != (shape, settings) for cluster in clusters.values()):
                running.close()
                clusters.clear()
            if broker not in clusters:
                clusters[broker] = BROKERS[broker](running.enter_context(running_cluster(request)), shape, settings)
            return clusters[broker]

        yield cluster_of


@pytest.mark.parametrize(
    "shape, event", [(shape, event) for shape in table.SHAPES for event in events_of(shape)], ids=lambda one: one.name
)
def test_clients_are_no_worse_off_than_on_rabbitmq(request, started, shape, event):
    # pytest knows these options only if its command line names this directory.
    chosen, directory = request.config.getoption("broker", None), request.config.getoption("results", None) or table.RESULTS
    if event.happen is cpu_quota:
        require_permission("create cgroups", "test", "-w", CPU_GROUPS)
    for broker in [chosen] if chosen else BROKERS:
        trial = Trial(started(broker, shape, event.settings), event)
        table.record(directory, broker, shape, event.name, trial.run())
        trial.delete_queues()
    warren, rabbitmq = (table.load(directory, broker, shape).get(event.name) for broker in ("warren", "rabbitmq"))
    if not (warren and rabbitmq):
        pytest.skip(f"recorded, but {directory} has no result of the other broker")
    known = event.known_worse if shape.is_pair else ()
    if wrong := list(table.wrong_cells(warren, rabbitmq, [column for column in table.COLUMNS if column not in known])):
        pytest.fail("\n".join(wrong), pytrace=False)
    if wrong := list(table.wrong_cells(warren, rabbitmq, known)):
        pytest.xfail("listed in docs/known-issues.md:\n" + "\n".join(wrong))
