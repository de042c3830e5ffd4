"""Jepsen's RabbitMQ test of 2014 in its full length."""

import pytest

from tests.support.jepsen import MODES, Jepsen

pytestmark = pytest.mark.timeout(0)


def pytest_generate_tests(metafunc):
    first, runs = metafunc.config.getoption("seed"), metafunc.config.getoption("runs")
    metafunc.parametrize("seed", range(first, first + runs))


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("queues", ["mirrored", "quorum"])
def test_repeated_partitions_lose_nothing(request, cluster, queues, mode, seed):
    options = request.config.option
    jepsen = Jepsen(cluster, options.nodes, mode, seed, is_quorum=queues == "quorum")
    jepsen.run((options.minutes or 3) * 60)
    print(jepsen.summary())
    jepsen.check()
