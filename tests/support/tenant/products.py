"""Requests that are harmless one by one, and large as a product: of queues, copies and the size of a message.

Each function must find no nack, and leaves no queue behind. Its caller watches the nodes and their memory.
"""

from tests.support.amqp.expectations import Failure, Timeout
from tests.support.waiting import wait_for

PATIENCE_S = 120  # for work on gigabytes, on a slow disk
QUORUM = {"x-queue-type": "quorum"}
MB = 1_000_000


def call(channel, name, **arguments):
    channel.send(name, **arguments)
    return channel.expect(f"{name}-ok", PATIENCE_S)


def confirming(node, login):
    # The client may have to wait, and does not ask for a notice of that.
    channel = node.connect(**login, capabilities={"basic.nack": True}).channel()
    channel.connection.send_within = PATIENCE_S
    call(channel, "confirm.select")
    return channel


def publish(channel, body, key="", exchange="", delivery_mode=2):
    channel.publish(key, body, exchange, delivery_mode=delivery_mode)
    channel.expect("basic.ack", PATIENCE_S)


def declare_many(nodes, login, count, arguments):
    """Declares queues that are bound to amq.fanout. Several connections to each node spread them over all shards."""
    channels = [node.connect(**login).channel() for _ in range(8) for node in nodes]
    names = [f"many{number}" for number in range(count)]
    for number, name in enumerate(names):
        channel = channels[number % len(channels)]
        call(channel, "queue.declare", queue=name, durable=True, arguments=arguments)
        call(channel, "queue.bind", queue=name, exchange="amq.fanout")
    for channel in channels:
        channel.connection.close()
    return names


def delete(channel, names):
    for name in names:
        call(channel, "queue.delete", queue=name)
    channel.connection.close()


def count_of(channel, queue):
    return call(channel, "queue.declare", queue=queue, passive=True).message_count


def get_body(channel, queue):
    channel.send("basic.get", queue=queue, no_ack=True)
    return channel.expect("basic.get-ok", PATIENCE_S).body


def fan_out(nodes, login, body, queues):
    """One message goes to many quorum queues."""
    names = declare_many(nodes, login, queues, QUORUM)
    channel = confirming(nodes[0], login)
    publish(channel, body, exchange="amq.fanout")
    for name in (names[0], names[-1]):
        assert get_body(channel, name) == body, f"the message in {name}"
    delete(channel, names)


def expire_into_one(nodes, login, body, queues, arguments=QUORUM, delivery_mode=2):
    """One message expires in many queues, which all have the same queue for their dead letters."""
    channel = confirming(nodes[0], login)
    call(channel, "queue.declare", queue="dead", durable=True, arguments=arguments)
    expiring = {"x-message-ttl": 2000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    names = declare_many(nodes, login, queues, arguments | expiring)
    publish(channel, body, exchange="amq.fanout", delivery_mode=delivery_mode)
    wait_for(lambda: count_of(channel, "dead") >= queues, PATIENCE_S, "all dead letters have arrived")
    assert get_body(channel, "dead") == body, "the first dead letter"
    delete(channel, [*names, "dead"])


def return_to_backlog(nodes, login, random, queues, total_bytes, owners=None):
    """The last node is away while many quorum queues get a backlog, and then catches up with all at once.

    `owners`: the number of nodes that own these queues; None: all.
    """
    *staying, away = nodes
    names = declare_many(nodes[:owners], login, queues, QUORUM)
    away.stop()
    channel = confirming(staying[0], login)
    padding = bytes(min(total_bytes // queues, MB // 2))
    for name in names:
        for _ in range(total_bytes // queues // len(padding)):
            publish(channel, random.randbytes(16) + padding, name)
    away.start(within=PATIENCE_S)

    def has_caught_up():
        assert away.alive(), f"{away.name} has ended: {away.last_words()}"
        # The command fails while any queue has only a bare majority of members that are up to date.
        return all(node.ctl_code("await_online_quorum_plus_one", "--timeout", 2) == 0 for node in staying)

    wait_for(has_caught_up, 5 * PATIENCE_S, "the node has caught up")
    delete(channel, names)


def churn(node, login, entries):
    """Fills the controller's log, so that a node that is away needs a snapshot."""
    connection = node.connect(**login)
    channels = [connection.channel(number) for number in range(1, 101)]
    for _ in range(entries // 2 // len(channels)):
        for name, arguments in ("exchange.declare", {"type": "direct"}), ("exchange.delete", {}):
            for channel in channels:
                channel.send(name, exchange=f"churn{channel.number}", **arguments)
            for channel in channels:
                channel.expect(f"{name}-ok", PATIENCE_S)
    connection.close()


def revoke_unseen(nodes, login, victim_login, revoke):
    """The last node learns only from a snapshot that the user of one of its connections is deleted."""
    first, *_, away = nodes
    victim = away.connect(**victim_login)
    away.freeze()
    wait_for(lambda: away.short not in first.running(), PATIENCE_S, "the frozen node is down")
    # The first entries wait in the socket, and arrive when the node thaws.
    churn(first, login, 2000)
    revoke()
    churn(first, login, 12_000)
    away.thaw_and_rejoin()
    try:
        victim.expect("connection.close", within=30)
    except Timeout:
        raise AssertionError("a deleted user has kept its connection") from None
    except Failure:
        pass  # it has ended in another way
