"""A short form of Jepsen's RabbitMQ test of 2014, for mirrored and quorum queues. ../soak has the long one."""

from tests.support.jepsen import Jepsen


def run_short(cluster, mode, is_quorum=False):
    jepsen = Jepsen(cluster, 3, mode, seed=None, pace=0.4, is_quorum=is_quorum)
    jepsen.run(25)
    jepsen.check()


def test_pause_minority_loses_nothing(cluster):
    """Three nodes with pause_minority lose no confirmed message in partitions by halves, in a ring, of one node and
    one-way."""
    run_short(cluster, "pause_minority")


def test_default_mode_loses_nothing(cluster):
    """Three nodes in the default mode, which keeps the clients of a minority, lose no confirmed message in repeated
    partitions."""
    run_short(cluster, "auto")


def test_quorum_queues_lose_nothing(cluster):
    """Quorum queues on three nodes lose no confirmed message in repeated partitions."""
    run_short(cluster, "auto", is_quorum=True)
