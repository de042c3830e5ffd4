"""The fsyncs of one node of three hang or fail. Clients of a quorum queue continue."""

import concurrent.futures

import pytest

from tests.support.amqp.expectations import WITHIN
from tests.support.mirrored import await_equal_replicas, await_owner, declared_quorum, drained, fill, numbered
from tests.support.unhealthy_disk import FAILS, HANGS, UnhealthyDisks

BEFORE, DURING = numbered(10, "before "), numbered(10, "during ")
# Seconds. It takes this long only if the other disks are busy, as on a machine that does other work (decision 73).
HANG_FOUND_WITHIN = 10
BUSY_FOR = 3  # seconds; longer than a node is awaited whose queues cannot fail over


@pytest.fixture
def disks(cluster):
    disks = UnhealthyDisks(cluster.directory)
    cluster.environment |= disks.environment
    return disks


@pytest.mark.parametrize("fault", [HANGS, FAILS], ids=["hang", "fail"])
def test_a_member_with_an_unhealthy_disk_stops_no_publisher(cluster, disks, fault):
    """The two other members confirm, and the unhealthy one catches up when its disk recovers."""
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc"))
    fill(a, BEFORE)
    disks.set(c.process.pid, fault)
    fill(b, DURING)
    disks.set(c.process.pid, 0)
    await_equal_replicas(a, 3)
    assert drained(b) == BEFORE + DURING, "the messages"


def test_an_owner_whose_syncs_hang_is_replaced(cluster, disks):
    """The publishes that wait for its disk are confirmed by the next owner, once each."""
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc"))
    fill(b, BEFORE)
    await_equal_replicas(a, 3)
    disks.set(a.process.pid, HANGS)
    fill(b, DURING, within=HANG_FOUND_WITHIN + WITHIN)
    await_owner(b, b, c)
    assert drained(c) == BEFORE + DURING, "the messages"


def test_clients_of_a_leader_whose_syncs_hang_reach_the_next_owner(cluster, disks):
    """The node cannot answer the controller's next leader, and still learns who has taken over its queue."""
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc"))
    fill(b, BEFORE)
    await_equal_replicas(a, 3)
    disks.set(a.process.pid, HANGS)
    fill(b, DURING, within=HANG_FOUND_WITHIN + WITHIN)
    await_owner(a, b, c)
    after = numbered(10, "after ")
    fill(a, after)
    assert drained(a) == BEFORE + DURING + after, "the messages"


def test_publishes_wait_for_a_failover_that_busy_disks_delay(cluster, disks):
    """The owner is killed, and the other nodes need seconds to commit that. No publish gets a nack meanwhile."""
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc"))
    fill(b, BEFORE)
    await_equal_replicas(a, 3)
    for node in (b, c):
        disks.set(node.process.pid, HANGS)
    a.kill()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        publisher = pool.submit(fill, b, DURING)
        assert not concurrent.futures.wait([publisher], BUSY_FOR).done, "the publisher has got an answer"
        for node in (b, c):
            disks.set(node.process.pid, 0)
        publisher.result()
    assert drained(c) == BEFORE + DURING, "the messages"
