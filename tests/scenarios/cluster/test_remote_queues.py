"""Every AMQP operation at a node that does not own the queue."""

from tests.support.clients import PERSISTENT, confirming
from tests.support.waiting import wait_for


def owner_and_other(cluster, queue="q", **declare):
    """Returns a channel at the owner of a new queue and one at another node; both nodes have two shards."""
    a, b = cluster.form("disc", "disc", options=("--shards", "2"))
    at_owner, remote = a.channel(), b.channel()
    at_owner.call("queue.declare", queue=queue, **declare)
    wait_for(lambda: remote.exists("queue", queue) if not declare.get("exclusive") else queue in b.queues())
    return at_owner, remote


def test_publish_and_get_work_at_another_node(cluster):
    """Publishes arrive in order; get returns properties and message counts; purge and delete return the number of
    messages."""
    owner, remote = owner_and_other(cluster, durable=True)
    for number in range(50):
        remote.publish("q", b"%d" % number, message_id=str(number), headers={"n": number})
    wait_for(lambda: owner.ready("q") == 50)
    for number in range(10):
        message = remote.get("q", no_ack=False)
        assert (message.body, message.message_count) == (b"%d" % number, 49 - number), "the message"
        assert message.properties["headers"] == {"n": number}, "the headers"
        remote.send("basic.ack", delivery_tag=message.delivery_tag)
    assert remote.call("queue.declare", queue="q", passive=True).message_count == 40, "the ready messages"
    remote.expect_refusal("queue.delete", 406, "queue 'q' in vhost '/' not empty", queue="q", if_empty=True)
    assert remote.call("queue.purge", queue="q").message_count == 40, "the purged messages"
    assert remote.get("q") is None, "the remaining messages"
    remote.publish("q", b"last")
    wait_for(lambda: owner.ready("q") == 1)
    assert remote.call("queue.delete", queue="q").message_count == 1, "the deleted messages"
    assert not owner.exists("queue", "q"), "whether the queue exists"


def test_large_bodies_arrive_unchanged(cluster):
    """Bodies of several megabytes arrive unchanged in both directions, also between small ones."""
    owner, remote = owner_and_other(cluster)
    confirming(remote)
    bodies = [bytes([number]) * size for number, size in enumerate((0, 1, 5_000_000, 3, 131_072, 12_000_000, 7))]
    for body in bodies:
        remote.publish_confirmed("q", body)
    remote.consume("q", no_ack=True)
    for number, body in enumerate(bodies):
        got = remote.expect("basic.deliver", within=20).body
        assert got == body, f"body {number} of {len(body)} bytes arrived changed, with {len(got)} bytes"


def test_confirm_waits_for_the_queues_of_all_nodes(cluster):
    """A publish is confirmed once every queue has it, whichever nodes own the queues."""
    owner, remote = owner_and_other(cluster, durable=True)
    remote.call("queue.declare", queue="local", durable=True)
    for queue in ("q", "local"):
        remote.bind(queue, "amq.fanout")
    confirming(remote)
    for _ in range(200):
        remote.publish("", b"x", exchange="amq.fanout", **PERSISTENT)
    assert remote.outcomes(200) == [True] * 200, "the confirms"
    assert (owner.ready("q"), owner.ready("local")) == (200, 200), "the messages in the queues"


def test_only_unroutable_mandatory_messages_are_returned(cluster):
    """An unroutable mandatory message is returned, then confirmed; one for a queue at another node is not returned."""
    _, remote = owner_and_other(cluster)
    confirming(remote)
    remote.publish("nowhere", b"back", mandatory=True)
    returned = remote.expect("basic.return")
    assert (returned.reply_code, returned.reply_text, returned.body) == (312, "NO_ROUTE", b"back"), "the return"
    remote.expect("basic.ack")
    remote.publish_confirmed("q", b"there", mandatory=True)


def test_consumers_work_as_at_the_owner(cluster):
    """Deliveries keep their order and the prefetch limit; ack, nack, reject and cancel work as at the owner."""
    owner, remote = owner_and_other(cluster)
    remote.call("basic.qos", prefetch_count=3)
    tag = remote.consume("q")
    for number in range(6):
        owner.publish("q", b"%d" % number)
    first, second, third = remote.expect_bodies(b"0", b"1", b"2")
    remote.expect_silence()
    remote.send("basic.ack", delivery_tag=first.delivery_tag)
    fourth = remote.expect_bodies(b"3")[0]
    remote.send("basic.nack", delivery_tag=second.delivery_tag, requeue=True)
    again = remote.expect_bodies(b"1")[0]
    assert again.redelivered is True, "the flag of the requeued message"
    remote.send("basic.reject", delivery_tag=third.delivery_tag, requeue=False)
    fifth = remote.expect_bodies(b"4")[0]
    assert owner.call("queue.declare", queue="q", passive=True).consumer_count == 1, "the consumers"
    remote.call("basic.cancel", consumer_tag=tag)
    assert owner.call("queue.declare", queue="q", passive=True).consumer_count == 0, "the consumers"
    remote.send("basic.ack", delivery_tag=fifth.delivery_tag, multiple=True)
    wait_for(lambda: owner.ready("q") == 1)
    del fourth, again
    assert owner.drain("q") == [b"5"], "the remaining messages"


def test_unacked_messages_are_requeued(cluster):
    """Unacked messages are requeued when the channel, connection or socket of a client at another node closes."""
    owner, remote = owner_and_other(cluster)
    owner.publish("q", b"held")
    wait_for(lambda: owner.ready("q") == 1)
    for end in (remote.close, remote.connection.close, remote.connection.close_socket):
        if end != remote.close:
            remote = cluster.nodes[1].channel()
            end = getattr(remote.connection, end.__name__)
        assert remote.get("q", no_ack=False).body == b"held", "the message"
        end()
        wait_for(lambda: owner.ready("q") == 1)
    assert owner.get("q").redelivered is True, "the flag of the requeued message"


def test_consumers_of_several_nodes_take_turns(cluster):
    """Consumers at several nodes get messages in turn."""
    a, b = cluster.form("disc", "disc", options=("--shards", "2"))
    channels = [a.channel(), b.channel(), b.channel()]
    channels[0].call("queue.declare", queue="q")
    wait_for(lambda: channels[1].exists("queue", "q"))
    for channel in channels:
        channel.consume("q", no_ack=True)
    publisher = b.channel()
    for number in range(30):
        publisher.publish("q", b"%d" % number)
    taken = [[int(channel.expect("basic.deliver").body) for _ in range(10)] for channel in channels]
    assert sorted(sum(taken, [])) == list(range(30)), "the deliveries"
    for bodies in taken:
        assert bodies == sorted(bodies), "the order at one consumer"


def test_definitions_work_at_any_node(cluster):
    """Declare, bind, unbind and delete work at any node; an inequivalent declare fails at any node."""
    owner, remote = owner_and_other(cluster, durable=True, arguments={"x-max-length": 3})
    remote.call("queue.declare", queue="q", durable=True, arguments={"x-max-length": 3})
    text = "inequivalent arg 'durable' for queue 'q' in vhost '/': received 'false' but current is 'true'"
    remote.expect_refusal("queue.declare", 406, text, queue="q")
    remote.exchange("topic", exchange="x", auto_delete=True)
    owner.bind("q", "x", "a.*")
    confirming(remote).publish_confirmed("a.b", b"routed", exchange="x")
    assert owner.drain("q") == [b"routed"], "the messages"
    remote.call("queue.unbind", queue="q", exchange="x", routing_key="a.*")
    assert not owner.exists("exchange", "x"), "whether the exchange exists after its last unbind"
    remote.call("queue.delete", queue="q")
    assert not owner.exists("queue", "q"), "whether the queue exists"


def test_exclusive_queue_is_locked_at_every_node(cluster):
    """An exclusive queue is locked for other connections at every node, and is deleted with its connection."""
    owner, remote = owner_and_other(cluster, exclusive=True)
    locked = (
        "cannot obtain exclusive access to locked queue 'q' in vhost '/'. It could be originally declared on another "
        "connection or the exclusive property value does not match that of the original declaration."
    )
    for method in ("queue.declare", "queue.purge", "queue.delete", "basic.get", "basic.consume"):
        remote.expect_refusal(method, 405, locked, queue="q")
    confirming(remote).publish_confirmed("q", b"in")
    assert owner.drain("q") == [b"in"], "the messages"
    owner.connection.close()
    wait_for(lambda: not remote.exists("queue", "q"))


def test_exclusive_consumer_excludes_other_nodes(cluster):
    """An exclusive consumer at one node excludes consumers at other nodes."""
    owner, remote = owner_and_other(cluster)
    remote.consume("q", exclusive=True)
    owner.expect_refusal("basic.consume", 403, "queue 'q' in vhost '/' in exclusive use", queue="q")
    remote.connection.close()
    wait_for(lambda: owner.call("queue.declare", queue="q", passive=True).consumer_count == 0)
    owner.consume("q", exclusive=True)


def test_auto_delete_follows_the_last_consumer_of_any_node(cluster):
    """An auto-delete queue is deleted with its last consumer, at whichever node that was."""
    owner, remote = owner_and_other(cluster, auto_delete=True)
    owner.consume("q", consumer_tag="here")
    remote.consume("q", consumer_tag="there")
    owner.call("basic.cancel", consumer_tag="here")
    assert owner.exists("queue", "q")
    remote.call("basic.cancel", consumer_tag="there")
    wait_for(lambda: not owner.exists("queue", "q"))
    assert not remote.exists("queue", "q"), "whether the queue exists"


def test_deletion_cancels_consumers_of_other_nodes(cluster):
    """A consumer at another node gets basic.cancel when the queue is deleted."""
    owner, remote = owner_and_other(cluster)
    tag = remote.consume("q")
    owner.call("queue.delete", queue="q")
    assert remote.expect("basic.cancel").consumer_tag == tag, "the tag of the cancelled consumer"


def test_direct_reply_crosses_nodes(cluster):
    """Direct reply-to works between clients of different nodes."""
    server, client = owner_and_other(cluster, "requests")
    server.consume("requests", no_ack=True)
    client.consume("amq.rabbitmq.reply-to", no_ack=True)
    for number in range(20):
        client.publish("requests", b"%d" % number, reply_to="amq.rabbitmq.reply-to")
        request = server.expect("basic.deliver")
        reply_to = request.properties["reply_to"]
        assert reply_to.startswith("amq.rabbitmq.reply-to."), reply_to
        server.publish(reply_to, b"re " + request.body, mandatory=True)
        client.expect_bodies(b"re %d" % number)
    client.connection.close()
    server.publish(reply_to, b"too late", mandatory=True)
    server.expect_silence()


def test_direct_reply_stays_in_its_vhost(cluster):
    """A client of another vhost cannot reply to a direct reply-to address or probe it, even if it knows the address."""
    a, b = cluster.form("disc", "disc")
    a.ctl("add_vhost", "other")
    a.ctl("set_permissions", "-p", "other", "guest", ".*", ".*", ".*")
    client = a.channel()
    queue = client.queue()
    client.consume("amq.rabbitmq.reply-to", no_ack=True)
    client.publish(queue, b"question", reply_to="amq.rabbitmq.reply-to")
    address = client.get(queue).properties["reply_to"]
    for node in a, b:
        stranger = node.connect(vhost="other").channel()
        stranger.publish(address, b"forged")
        # This check travels behind the reply, so the reply has been handled when it is answered.
        stranger.expect_refusal("queue.declare", 404, f"no queue '{address}' in vhost 'other'", queue=address, passive=True)
        server = node.channel()
        assert server.exists("queue", address)
        server.publish(address, b"answer")
        client.expect_bodies(b"answer")


def test_transactions_take_effect_at_commit(cluster):
    """Publishes and acks of a transaction take effect at its commit, and not after a rollback."""
    owner, remote = owner_and_other(cluster, durable=True)
    owner.publish("q", b"old")
    wait_for(lambda: owner.ready("q") == 1)
    remote.call("tx.select")
    for end, left in (("rollback", [b"old"]), ("commit", [b"new", b"new"])):
        message = remote.get("q", no_ack=False)
        remote.publish("q", b"new", **PERSISTENT)
        remote.publish("q", b"new", **PERSISTENT)
        remote.send("basic.ack", delivery_tag=message.delivery_tag)
        assert owner.ready("q") == 0, "the ready messages before the end"
        remote.call(f"tx.{end}")
        if end == "rollback":
            remote.send("basic.nack", delivery_tag=message.delivery_tag, requeue=True)
            remote.call("tx.commit")
        wait_for(lambda left=left: owner.ready("q") == len(left))
    assert owner.drain("q") == left, "the messages"


def test_dead_letters_reach_another_node(cluster):
    """Expired and rejected messages go to a dead-letter queue at another node, with the headers that give the
    reason."""
    owner, remote = owner_and_other(cluster, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "d"})
    remote.call("queue.declare", queue="d")
    remote.publish("q", b"late", expiration="1")
    wait_for(lambda: remote.ready("d") == 1)
    message = owner.get("d")
    assert (message.body, message.properties["headers"]["x-first-death-reason"]) == (b"late", "expired")
    remote.publish("q", b"bad")
    wait_for(lambda: owner.ready("q") == 1)
    remote.send("basic.reject", delivery_tag=remote.get("q", no_ack=False).delivery_tag, requeue=False)
    wait_for(lambda: remote.ready("d") == 1)
    assert owner.get("d").properties["headers"]["x-first-death-reason"] == "rejected", "the reason"


def test_every_node_lists_all_objects(cluster):
    """Every node lists the queues, connections and consumers of all nodes, and names their nodes."""
    owner, remote = owner_and_other(cluster)
    remote.consume("q")
    confirming(owner)
    for _ in range(3):
        owner.publish_confirmed("q", b"x")
    a, b = cluster.nodes
    for node in (a, b):
        columns = ("name", "node", "consumers", "messages_unacknowledged", "state")
        assert node.queues(columns=columns) == [("q", a.name, 1, 3, "running")], f"the queues that {node.name} lists"
        rows = node.rows("list_connections", "node", "channels")
        assert sorted(row["node"] for row in rows) == [a.name, b.name], f"the connections that {node.name} lists"
        assert [row["queue_name"] for row in node.rows("list_consumers")] == ["q"], "the consumers"
    assert (a.queues("--local"), b.queues("--local")) == (["q"], []), "the queues of each node"


def test_auto_delete_queue_can_be_redeclared_at_once(cluster):
    """An auto-delete queue can be redeclared at any node right after its last consumer is cancelled."""
    owner, remote = owner_and_other(cluster, queue="other")
    for _ in range(30):
        for declaring, consuming in ((owner, owner), (owner, remote), (remote, owner), (remote, remote)):
            declaring.call("queue.declare", queue="q", auto_delete=True)
            tag = consuming.consume("q", no_ack=True)
            consuming.call("basic.cancel", consumer_tag=tag)
            consuming.call("queue.declare", queue="q", auto_delete=True)
            consuming.call("queue.delete", queue="q")
