"""Which side wins a split brain, and what becomes of the loser's messages. Needs root and `ip`."""

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.cluster import SHORT_WAIT
from tests.support.doctor import find
from tests.support.mirrored import await_mirrors, await_owner, declared, fill, names, numbered, policy
from tests.support.network import cut, namespaced_nodes, three_nodes
from tests.support.splits import await_situation, bodies_of, messages_of, pair, split_won_by
from tests.support.waiting import wait_for

BEFORE, DURING = numbered(20, "before"), numbered(20, "during")


def slow_consumer(node, queue, **declaration):
    """Declares a durable queue, and returns the channel of a consumer that takes one message and never acks it."""
    channel = node.channel()
    channel.call("basic.qos", prefetch_count=1)
    channel.call("queue.declare", queue=queue, durable=True, **declaration)
    channel.consume(queue)
    return channel


@pytest.mark.parametrize("kind", ["disc", "ram"])
def test_idle_node_loses_and_its_cleanup_is_undone(cluster, kind):
    """The node that served clients during a split brain wins against an idle disc node whose name sorts first. A queue
    that expired on the idle node keeps its backlog and its consumer."""
    idle, busy = pair(cluster, ram="b" if kind == "ram" else "")
    consumer = slow_consumer(busy, "m slow", arguments={"x-expires": 1000})
    await_mirrors(busy, "b", "a", queue="m slow")
    fill(busy, BEFORE, "m slow")
    with split_won_by(busy, idle):
        fill(busy, DURING, "m slow")
        wait_for(lambda: "m slow" not in idle.queues(), what="the queue expires on the idle node")
    consumer.expect_bodies(BEFORE[0])
    assert bodies_of(idle, "m slow", len(BEFORE + DURING) - 1) == BEFORE[1:] + DURING, "the backlog"
    assert busy.channel().call("queue.declare", queue="m slow", passive=True).consumer_count == 1, "the consumers"


@pytest.mark.parametrize("idle_restarts", [False, True])
def test_definitions_of_the_busy_node_survive(cluster, idle_restarts):
    """Queues, bindings and users that were created during a split brain survive the return of the idle node, even if
    that node restarts first."""
    idle, busy = pair(cluster)
    channel = busy.channel()
    with split_won_by(busy, idle) if not idle_restarts else cut((idle, busy)):
        await_situation("pair_survivor", idle, busy)
        channel.call("queue.declare", queue="new", durable=True)
        channel.bind("new", "amq.fanout")
        busy.ctl("add_user", "new", "secret")
        if idle_restarts:
            idle.stop()
    if idle_restarts:
        cluster.await_running(idle.start(), busy)
    confirming(channel).publish_confirmed(body=b"later", exchange="amq.fanout", **PERSISTENT)
    assert bodies_of(idle, "new", 1) == [b"later"], "the messages"
    idle.ctl("authenticate_user", "new", "secret")


def test_acknowledgement_counts_as_use(cluster):
    """A node on which a consumer has only acknowledged messages wins a split brain, and these messages do not return."""
    a, b = pair(cluster)
    fill(a, BEFORE)
    with split_won_by(b, a):
        await_owner(b, b)
        channel = b.channel()
        wait_for(lambda: channel.ready("m") == len(BEFORE), what="b serves the queue")
        channel.send("basic.ack", delivery_tag=channel.get("m", no_ack=False).delivery_tag)
        wait_for(lambda: b.queues(columns=("messages",)) == [len(BEFORE) - 1], what="the ack takes effect")
    assert bodies_of(a, "m", len(BEFORE) - 1) == BEFORE[1:], "the messages"


def test_warrenctl_counts_as_use(cluster):
    """A node on which an operator has only deleted a user wins a split brain, and doctor blames no disk afterwards."""
    a, b = pair(cluster)
    a.ctl("add_user", "fired", "secret")
    fill(a, BEFORE)
    with split_won_by(b, a):
        b.ctl("delete_user", "fired", exit_code=75, output=f"unreachable: {a.name}")
    assert [row["user"] for row in a.rows("list_users")] == ["guest"], "the users"
    await_mirrors(b, "b", "a")
    assert not find(a, "damage_repaired"), "the findings about the disk"


def test_paused_node_keeps_its_clients(cluster):
    """A node that was paused while its only peer continued alone rejoins without closing its client connections."""
    a, b = pair(cluster)
    channel = confirming(a.channel())
    a.freeze()
    await_situation("pair_survivor", b)
    fill(b, DURING)
    a.thaw()
    await_situation("majority", b, a)
    channel.publish_confirmed("m", b"later", **PERSISTENT)
    assert bodies_of(a, "m", len(DURING) + 1) == [*DURING, b"later"], "the messages"


@pytest.mark.parametrize("published", [DURING, []], ids=["with-publishes", "without-publishes"])
def test_deletion_if_unused_loses_no_message_of_the_other_side(cluster, published):
    """If the winner of a split brain deletes a queue with if-unused while its consumer is on the other side, the queue
    is declared again with all of the loser's messages, flagged as redelivered."""
    a, b = pair(cluster)
    slow_consumer(b, "m used")
    await_mirrors(b, "b", "a", queue="m used")
    fill(b, BEFORE, "m used")
    with split_won_by(a, b):
        fill(b, published, "m used")
        await_owner(a, a, queue="m used")
        wait_for(lambda: a.ctl_code("delete_queue", "m used", "--if-unused") == 0, what="a deletes the queue")
    messages = messages_of(a, "m used", len(BEFORE + published))
    assert [(one.body, one.redelivered) for one in messages] == [(body, True) for body in BEFORE + published]


def test_queue_that_moved_on_the_losing_side_keeps_its_messages(cluster):
    """After force_boot on two of three nodes, a queue moves on the losing side. The winner still names the former owner,
    which has deleted its replica, so the new owner republishes all messages."""
    a, b, c = three_nodes(cluster, SHORT_WAIT)
    b.declare(queue="m", durable=True)
    fill(b, BEFORE)
    with cut((a, b), (a, c)):
        with cut((b, c)):
            for node in (c, a):
                wait_for(lambda node=node: node.ctl_code("force_boot") == 0, what="force_boot is accepted")
        cluster.await_running(b, c)
        policy(c, "nodes", names(b, c), ha_sync_mode="automatic")
        await_mirrors(c, "b", "c")
        policy(c, "nodes", names(c), ha_sync_mode="automatic")
        await_mirrors(c, "c", "")
        a.declare(queue="used", durable=True)
    cluster.await_running(a, b, c)
    assert bodies_of(a, "m", len(BEFORE)) == BEFORE, "the messages"


def test_moved_queue_keeps_its_messages_if_the_winner_has_shrunk_to_two_nodes(cluster):
    """A queue moves on the losing side. Its former owner rejoins the winner first, hands over the empty queue, and is
    removed. The node with the messages still republishes them."""
    a, b, c = three_nodes(cluster, SHORT_WAIT)
    b.declare(queue="m", durable=True)
    fill(b, BEFORE)

    def move_from_b(to):
        policy(to, "nodes", names(b, to), ha_sync_mode="automatic")
        await_mirrors(to, "b", to.short)
        policy(to, "nodes", names(to), ha_sync_mode="automatic")
        await_mirrors(to, to.short, "")

    with cut((a, b), (a, c)):
        with cut((b, c)):
            for node in (c, a):
                wait_for(lambda node=node: node.ctl_code("force_boot") == 0, what="force_boot is accepted")
        cluster.await_running(b, c)
        move_from_b(c)
        a.declare(queue="used", durable=True)
        c.stop()
    cluster.await_running(a, b)
    move_from_b(a)
    b.stop()
    a.ctl("forget_cluster_node", b.name, "--accept-loss")
    cluster.await_running(a, c.start())
    assert bodies_of(a, "m", len(BEFORE)) == BEFORE, "the messages"


def test_restarted_ram_node_declares_a_deleted_queue_with_its_arguments(cluster):
    """A ram node that restarts during a split brain declares a queue that the winner lacks again, with its arguments."""
    disc, ram = pair(cluster, ram="b")
    declaration = {"queue": "m limited", "durable": True, "arguments": {"x-max-length": 100, "x-note": "kept"}}
    disc.declare(**declaration)
    await_mirrors(disc, "a", "b", queue="m limited")
    fill(disc, BEFORE, "m limited")
    with cut((disc, ram)):
        await_situation("pair_survivor", disc, ram)
        fill(ram, DURING, "m limited")
        disc.ctl("delete_queue", "m limited")
        ram.kill()
    cluster.await_running(disc, ram.start())
    assert bodies_of(disc, "m limited", len(BEFORE + DURING)) == BEFORE + DURING, "the messages"
    (arguments,) = (row["arguments"] for row in disc.rows("list_queues", "name", "arguments") if row["name"] == "m limited")
    assert "x-note" in str(arguments), "the arguments"
    disc.declare(**declaration)


def test_quorum_queue_keeps_its_messages_after_force_boot_on_both_sides(cluster):
    """force_boot runs on a member that lacks the last messages of a quorum queue, and then on the queue's owner. The
    owner loses, and republishes its whole replica."""
    a, b, c = three_nodes(cluster, SHORT_WAIT)
    b.declare(queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    fill(b, BEFORE, "q")
    with cut((a, b), (a, c)):
        fill(b, DURING, "q")
        for node in (b, c):
            node.kill()
        b.launch().await_operators()
        for node in (a, b):
            wait_for(lambda node=node: node.ctl_code("force_boot") == 0, what="force_boot is accepted")
        cluster.await_running(b, c.launch())
        a.declare(queue="used", durable=True)
    cluster.await_running(a, b, c)
    channel, bodies = a.channel(), set()

    def has_all():
        bodies.update(message.body for message in iter(lambda: channel.get("q"), None))
        return bodies == {*BEFORE, *DURING}

    wait_for(has_all, what="all confirmed messages arrive")


def test_messages_of_a_deleted_vhost_do_not_reach_a_new_vhost_of_its_name(cluster):
    """The loser's messages for a vhost that the winner has deleted wait for a vhost of another name, also after a restart.
    Those of a vhost that only the loser has added wait for that vhost."""
    a, b = pair(cluster)

    def add_vhost(node, vhost):
        node.ctl("add_vhost", vhost)
        node.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")

    def publish(node, vhost, queue, body):
        channel = confirming(node.connect(vhost=vhost).channel())
        channel.call("queue.declare", queue=queue, durable=True)
        channel.publish_confirmed(queue, body, **PERSISTENT)

    def await_contents(vhost, *counts):
        wait_for(lambda: a.queues("-p", vhost, columns=("name", "messages")) == list(counts), what=f"{vhost} has {counts}")

    def awaited_vhosts():
        return {problem["vhost"] for problem in find(a, "divergent_messages")}

    add_vhost(a, "shop")
    publish(b, "shop", "old", b"before")
    with split_won_by(a, b):
        publish(b, "shop", "old", b"during")
        publish(b, "shop", "new", b"during")
        add_vhost(b, "added")
        publish(b, "added", "new", b"during")
        a.ctl("delete_vhost", "shop", exit_code=75)  # the other node has not applied it
        add_vhost(a, "shop")
        publish(a, "shop", "old", b"of the new tenant")
    cluster.await_running(a, b.restart())
    wait_for(lambda: awaited_vhosts() == {"added", "deleted-2-shop"}, what="doctor names the vhosts to add")
    for vhost in awaited_vhosts():
        a.ctl("add_vhost", vhost)
    await_contents("deleted-2-shop", ("new", 1), ("old", 2))
    await_contents("added", ("new", 1))
    await_contents("shop", ("old", 1))


@pytest.mark.parametrize("owner", ["winner", "loser"])
def test_publishes_that_wait_for_a_quorum_queue_on_the_losing_side_arrive(cluster, owner):
    """The publisher uses no confirms, and its connection is closed when its node rejoins."""
    # The publishes wait for at most this long, which must include the rejoin.
    winner, loser = declared(namespaced_nodes(cluster, "ab", "cluster_publish_timeout = 8000"))
    (winner if owner == "winner" else loser).declare(queue="quorum", durable=True, arguments={"x-queue-type": "quorum"})
    fill(winner, BEFORE, "quorum")
    publisher = loser.channel()
    with split_won_by(winner, loser):
        fill(winner, DURING, "m")
        for body in DURING:
            publisher.publish("quorum", body, delivery_mode=2)
    assert bodies_of(winner, "quorum", len(BEFORE + DURING)) == BEFORE + DURING
