"""A change that the broker has answered is visible to every connection."""

ROUNDS = 200


def connections(broker):
    """Returns channels of several connections, which the broker may serve from different threads."""
    return [broker.channel() for _ in range(4)]


def pairs(channels):
    """Yields, for each round, a channel that makes a change and another one that checks it."""
    for number in range(ROUNDS):
        yield channels[number % 4], channels[(number + 1 + number // 4 % 3) % 4]


def test_declared_queue_is_visible(broker):
    """A declared queue is visible to every connection at once."""
    for one, other in pairs(connections(broker)):
        assert other.exists("queue", one.queue())


def test_server_named_queue_is_visible(broker):
    """A server-named queue is visible to every connection at once."""
    for one, other in pairs(connections(broker)):
        assert other.exists("queue", one.queue(queue="", auto_delete=True))


def test_name_of_a_deleted_queue_is_free(broker):
    """After a queue is deleted, every connection can reuse its name at once."""
    for one, other in pairs(connections(broker)):
        queue = one.queue()
        one.call("queue.delete", queue=queue)
        other.queue(queue=queue, durable=True)
        other.call("queue.delete", queue=queue)


def test_changes_of_exchanges_are_visible(broker):
    """Declaring or deleting an exchange is visible to every connection at once."""
    for one, other in pairs(connections(broker)):
        name = one.exchange("fanout")
        assert other.exists("exchange", name)
        other.call("exchange.delete", exchange=name)
        one.exchange("direct", exchange=name)
        one.call("exchange.delete", exchange=name)


def test_changes_of_bindings_are_visible(broker):
    """Adding or removing a binding takes effect for every connection at once."""
    channels = connections(broker)
    name = channels[0].exchange("direct")
    queue = channels[0].queue()
    for number, (one, other) in enumerate(pairs(channels)):
        key = str(number)
        one.bind(queue, name, key)
        other.publish(key, key.encode(), name)
        assert other.get(queue).body == key.encode()
        one.call("queue.unbind", queue=queue, exchange=name, routing_key=key)
        other.publish(key, key.encode(), name, mandatory=True)
        other.expect("basic.return")


def test_confirmed_message_is_visible(broker):
    """A confirmed message is visible to every connection at once."""
    channels = connections(broker)
    queue = channels[0].queue()
    for channel in channels:
        channel.call("confirm.select")
    for number, (one, other) in enumerate(pairs(channels)):
        one.publish_confirmed(queue, b"%d" % number)
        assert other.get(queue).body == b"%d" % number
