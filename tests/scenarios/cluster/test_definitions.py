"""Which operations need a majority, and nodes with another secret."""

import time

import pytest

from tests.support.amqp.frames import plain_response
from tests.support.clients import Traffic, accepted, confirming, expect_406_at_once
from tests.support.cluster import NO_DISC, NO_MAJORITY
from tests.support.speed import check_speed
from tests.support.waiting import wait_for


def minority(cluster):
    """Starts three disc nodes and kills two. The first owns a queue, and definitions cannot be changed any more."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = a.channel()
    channel.call("queue.declare", queue="local", durable=True)
    channel.call("exchange.declare", exchange="x", type="direct", durable=True)
    channel.bind("local", "x", "key")
    b.kill()
    c.kill()
    # A change that was proposed before the killed nodes were unreachable may still be committed later.
    perhaps = {"queue": "perhaps", "durable": True}
    wait_for(lambda: not accepted(channel, "queue.declare", **perhaps), what="definitions are refused")
    return a, b, c


@pytest.mark.checklist("cluster", 34)
def test_minority_refuses_definitions(cluster):
    """When a majority of the nodes has stopped or is considered failed, every definition change fails at once, and the
    connection stays usable."""
    a, b, c = minority(cluster)
    channel = a.channel()
    for method, arguments in (
        ("exchange.declare", {"exchange": "y", "type": "fanout"}),
        ("exchange.delete", {"exchange": "x"}),
        ("queue.declare", {"queue": "other"}),
        ("queue.declare", {"queue": "", "exclusive": True}),
        ("queue.delete", {"queue": "local"}),
        ("queue.bind", {"queue": "local", "exchange": "x", "routing_key": "other"}),
        ("queue.unbind", {"queue": "local", "exchange": "x", "routing_key": "key"}),
        ("exchange.bind", {"destination": "x", "source": "amq.direct"}),
    ):
        expect_406_at_once(channel, NO_MAJORITY, method, **arguments)
    for words in (
        ("add_user", "u", "secret"),
        ("add_vhost", "v"),
        ("set_permissions", "guest", "a", "b", "c"),
        ("clear_permissions", "guest"),
        ("set_user_tags", "guest", "monitoring"),
        ("change_password", "guest", "other"),
    ):
        a.ctl(*words, exit_code=69, output=NO_MAJORITY)
    b.start()
    wait_for(
        lambda: accepted(channel, "queue.declare", queue="again", durable=True), what="definitions can be changed again"
    )
    c.start()
    cluster.await_running(a, b, c)
    assert set(b.queues()) - {"perhaps"} == {"again", "local"}, "the queues afterwards"


@pytest.mark.checklist("cluster", 35)
def test_minority_serves_messages(cluster):
    """Without a majority, clients can connect, publish, get, consume and redeclare queues of their node."""
    a, *_ = minority(cluster)
    channel = confirming(a.channel())
    channel.publish_confirmed("key", b"one", exchange="x", delivery_mode=2)
    assert channel.get("local").body == b"one", "the message"
    channel.call("queue.declare", queue="local", durable=True)
    channel.bind("local", "x", "key")
    traffic = Traffic(a, "local")
    wait_for(lambda: traffic.published > 100, what="messages flow")
    traffic.end()


def test_minority_confirms_what_was_published_as_it_lost_the_majority(cluster):
    """A confirm that was withheld just after two crashes does not wait for the publish timeout."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = confirming(a.channel())
    channel.call("queue.declare", queue="local", durable=True)
    channel.bind("local", "amq.direct", "key")
    b.kill()
    c.kill()
    # The lease ends after 0.8 s, and the majority counts as lost after 2 s.
    time.sleep(1.2)
    channel.publish_confirmed("key", b"one", exchange="amq.direct", delivery_mode=2)


@pytest.mark.checklist("cluster", 36)
@pytest.mark.checklist("mirroring", 13)
def test_ram_node_loses_no_message(cluster):
    """A ram node without a disc node accepts no definition and keeps its confirmed messages."""
    disc, ram = cluster.form("disc", "ram")
    channel = confirming(ram.channel())
    channel.call("queue.declare", queue="q", durable=True)
    disc.kill()
    perhaps = {"queue": "perhaps", "durable": True}
    wait_for(lambda: not accepted(channel, "queue.declare", **perhaps), what="definitions are refused")
    expect_406_at_once(channel, NO_DISC, "queue.declare", queue="none", durable=True)
    confirming(channel).publish_confirmed("q", b"kept", delivery_mode=2)
    ram.stop()
    disc.launch()
    ram.start()
    cluster.await_running(disc, ram)
    assert set(disc.queues()) - {"perhaps"} == {"q"}, "the queues"
    assert disc.channel().drain("q") == [b"kept"], "the messages"


def test_frozen_node_does_not_block_definitions(cluster):
    """A frozen node outside the majority delays a definition by less than a second."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = a.channel()
    frozen = b if a.status().get("leader") != b.name else c
    frozen.freeze()
    slowest = 0.0
    for number in range(40):
        began = time.monotonic()
        channel.call("queue.declare", queue=f"q{number}", durable=True)
        slowest = max(slowest, time.monotonic() - began)
        time.sleep(0.03)
    check_speed("the slowest declare", slowest, 1.0)
    cluster.await_running(*(node for node in (a, b, c) if node is not frozen))
    frozen.thaw_and_rejoin()
    cluster.await_running(a, b, c)
    wait_for(lambda: len(frozen.queues()) == 40, what="the frozen node lists all queues")


@pytest.mark.checklist("cluster", 119)
def test_node_with_another_secret_cannot_join(cluster):
    """A node with another cluster secret cannot join, and the error names the secret."""
    a = cluster.node("a").start()
    secret = cluster.directory / "other_secret"
    secret.write_text("not the secret of the others\n")
    secret.chmod(0o400)
    b = cluster.node("b", "--cluster-secret-file", str(secret)).start()
    b.ctl("stop_app")
    b.ctl("join_cluster", a.name, exit_code=69, output="secret")
    b.ctl("start_app")
    b.await_serving()
    c = cluster.node("c", "--cluster-secret-file", str(secret)).launch("--join", f"localhost:{a.cluster_port}")
    wait_for(lambda: "the cluster secrets differ" in c.log(), what="the new node logs why it waits")
    c.kill()
    cluster.await_running(a)
    cluster.await_running(b)


@pytest.mark.checklist("cluster", 120)
@pytest.mark.checklist("mirroring", 23)
def test_minority_refuses_changes_of_membership(cluster):
    """Without a majority no node can join or be forgotten, and both commands fail with an error."""
    a, b, c = minority(cluster)
    before = a.status()["disk_nodes"]
    a.ctl("forget_cluster_node", "--accept-loss", b.name, exit_code=69)
    z = cluster.node("z").start()
    z.ctl("stop_app")
    z.ctl("join_cluster", a.name, exit_code=69, output=NO_MAJORITY)
    z.ctl("start_app")
    z.await_serving()
    cluster.await_running(z)
    b.start()
    c.start()
    cluster.await_running(a, b, c)
    assert a.status()["disk_nodes"] == before, "the members afterwards"


def test_definitions_are_listed_by_every_node(cluster):
    """Every node lists and serves definitions that were made at another node."""
    a, b, c = cluster.form("disc", "ram", "disc")
    a.ctl("add_user", "ann", "secret")
    a.ctl("add_vhost", "v")
    a.ctl("set_permissions", "-p", "v", "ann", ".*", ".*", ".*")
    for node in (b, c):
        wait_for(lambda node=node: {"name": "v"} in node.rows("list_vhosts"), what="the vhost is listed")
        node.ctl("authenticate_user", "ann", "secret")
    wait_for(lambda: c.rows("list_permissions", "-p", "v"), what="the permissions are listed")
    channel = b.connect(vhost="v", response=plain_response("ann", "secret")).channel()
    channel.call("queue.declare", queue="q")
    assert c.rows("list_queues", "-p", "v", "name") == [{"name": "q"}], "the queues of the vhost"
    b.ctl("delete_vhost", "v")
    wait_for(lambda: {"name": "v"} not in a.rows("list_vhosts"), what="the vhost is deleted")
    channel.connection.expect_connection_error(320, "vhost 'v' is deleted")
