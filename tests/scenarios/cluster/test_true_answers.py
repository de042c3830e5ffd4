"""Answers to clients and operators that are easy to get wrong."""

import concurrent.futures
import itertools

import pytest

from tests.support.clients import confirming
from tests.support.doctor import healthy
from tests.support.mirrored import await_members, drained, fill
from tests.support.network import cut, namespaced_nodes
from tests.support.waiting import wait_for

QUORUM = {"x-queue-type": "quorum"}


@pytest.mark.parametrize("kinds", [("disc",) * 3, ("disc", "ram", "ram")], ids="-".join)
def test_get_fails_without_a_majority(cluster, kinds):
    """After cluster_publish_timeout, basic.get fails instead of reporting a quorum queue as empty."""
    a, b, c = healthy(cluster, *kinds, settings="cluster_publish_timeout = 1000\n")
    a.declare(queue="q", durable=True, arguments=QUORUM)
    await_members(a, "abc", "q")
    fill(a, [b"x"], "q")
    channel = a.channel()
    b.freeze()
    c.freeze()
    channel.expect_refusal("basic.get", 404, queue="q")
    b.thaw()
    c.thaw()
    await_members(a, "abc", "q")
    assert drained(a, "q") == [b"x"]


def test_get_is_answered_by_a_restarted_ram_node(cluster):
    """A ram node that has rejoined its cluster answers basic.get while the only disc node is unreachable."""
    a, b, c = namespaced_nodes(cluster, "abc", "cluster_publish_timeout = 1000", ram="bc")
    b.declare(queue="q", durable=True)
    fill(b, [b"x"], "q")
    b.kill()
    b.start()
    cluster.await_running(a, b, c)
    with cut((a, b), (a, c)):
        assert c.channel().get("q").body == b"x"


def test_cancel_ok_follows_the_deletion_of_an_auto_delete_queue(cluster):
    """The last consumer of a durable auto-delete queue gets basic.cancel-ok only when a crash cannot bring the queue back."""
    a, b, c = healthy(cluster, "disc", "disc", "disc", settings="cluster_down_after = 5000\n")
    channel = a.channel()
    channel.queue(queue="q", durable=True, auto_delete=True)
    channel.consume("q", consumer_tag="last")
    b.freeze()
    c.freeze()
    channel.send("basic.cancel", consumer_tag="last")
    channel.expect_silence()
    b.thaw()
    c.thaw()
    channel.expect("basic.cancel-ok")
    a.kill()
    a.start()
    assert not a.channel().exists("queue", "q")


def test_dead_letter_fits_into_a_frame(cluster):
    """A delivery omits as many of the broker's headers as frame_max requires, and keeps those of the publisher."""
    node = cluster.node("a").start()
    channel = confirming(node.connect(frame_max=4096).channel())
    channel.queue(queue="dead")
    dying = {"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    channel.queue(queue="q", arguments=dying)
    for size, keeps_history in ((3880, True), (4040, False)):
        channel.publish_confirmed("q", b"x", headers={"own": "x" * size})
        headers = wait_for(lambda: channel.get("dead")).properties["headers"]
        assert len(headers["own"]) == size
        assert ("x-death" in headers, "x-last-death-queue" in headers) == (keeps_history, False)


def test_numbers_and_flags_may_be_strings(cluster):
    """Deduplication settings, x-delivery-limit and x-consumer-timeout take effect if they are strings."""
    node = cluster.node("a").start()
    channel = confirming(node.channel())
    typed = {"x-message-deduplication": True, "x-cache-size": 100, "x-delivery-limit": 2}
    for arguments in ({name: str(value).lower() for name, value in typed.items()}, typed):
        channel.queue(queue="q", durable=True, arguments=arguments | QUORUM)
        channel.publish_confirmed("q", b"x", headers={"x-deduplication-header": "key"})
    assert channel.ready("q") == 1
    channel.consume("q", arguments={"x-consumer-timeout": "60000"})
    node.channel().expect_refusal("queue.declare", 406, queue="other", arguments={"x-cache-size": "many"})


def test_queues_that_make_a_stop_unsafe_are_named(cluster):
    """cluster_report and await_online_quorum_plus_one name the queues that need the node."""
    a, _, _ = cluster.form("disc", "disc", "disc")
    a.declare(queue="alone", durable=True, arguments=QUORUM | {"x-quorum-initial-group-size": 2})
    a.ctl("cluster_report", output="Queues at risk include queue 'alone' in vhost '/'.")
    a.ctl("await_online_quorum_plus_one", "--timeout", "1", exit_code=69, output="queue 'alone'")


def test_memory_is_reported_by_vhost_and_by_category(cluster):
    """list_vhosts shows the memory of a vhost's channels, and memory_breakdown that of messages."""
    node = cluster.node("a").start()

    def charged():
        return node.rows("list_vhosts", "name", "memory_charged")[0]["memory_charged"]

    before = charged()
    connection = node.connect()
    channels = [connection.channel(number) for number in range(1, 101)]
    assert charged() > before
    channels[0].queue(queue="q")
    confirming(channels[0]).publish_confirmed("q", bytes(5 << 20))
    assert node.rows("memory_breakdown")["messages"] >= 5 << 20


def test_repeated_removals_succeed(cluster):
    """As in RabbitMQ 3.13, removing a user that has gone succeeds, but listing a vhost that has gone fails."""
    node = cluster.node("a").start()
    for command in ("delete_user", "clear_permissions", "clear_topic_permissions"):
        node.ctl(command, "gone")
    node.ctl("list_policies", "-p", "gone", exit_code=65)


def test_new_queue_is_not_listed_as_unresponsive(cluster):
    """A queue that is declared while list_unresponsive_queues waits for a frozen node is not listed."""
    a, _, c = healthy(cluster, "disc", "disc", "disc", settings="cluster_down_after = 2000\n")
    c.freeze()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        listing = pool.submit(a.rows, "list_unresponsive_queues")
        for number in itertools.takewhile(lambda _: not listing.done(), itertools.count()):
            a.declare(queue=f"new{number}")
        assert listing.result() == []


@pytest.mark.parametrize("first_to_fail", ["owner", "mirror"])
def test_stopped_node_does_not_trust_its_in_sync_set(cluster, first_to_fail):
    """forget_cluster_node --offline requires --accept-loss, because the other node may have continued alone."""
    owner, mirror = healthy(cluster, "disc", "disc")
    stale, last = (owner, mirror) if first_to_fail == "owner" else (mirror, owner)
    stale.kill()
    fill(last, [b"newer"], "kept")
    last.kill()
    stale.ctl("forget_cluster_node", "--offline", last.name, exit_code=69, output="has run since this node stopped")
