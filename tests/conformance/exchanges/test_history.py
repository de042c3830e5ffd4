"""Messages that a recent-history exchange stores and sends to new bindings."""


def history(channel, **arguments):
    return channel.exchange("x-recent-history", arguments=arguments)


def test_bound_exchange_routes_the_history(broker):
    """An exchange that is bound to a recent-history exchange routes the stored messages by their original routing
    keys."""
    channel = broker.channel()
    source, topic, queue = history(channel), channel.exchange("topic"), channel.queue()
    channel.bind(queue, topic, "yes.#")
    for key in ("yes.1", "no.2", "yes.3"):
        channel.publish(key, key.encode(), source)
    channel.call("exchange.bind", destination=topic, source=source)
    assert channel.drain(queue) == [b"yes.1", b"yes.3"]


def test_messages_of_other_exchanges_are_stored(broker):
    """A recent-history exchange also stores messages that arrive through other exchanges."""
    channel = broker.channel()
    outer, inner, queue = channel.exchange("fanout"), history(channel), channel.queue()
    channel.call("exchange.bind", destination=inner, source=outer)
    for body in (b"1", b"2"):
        channel.publish("k", body, outer)
    channel.bind(queue, inner)
    assert channel.drain(queue) == [b"1", b"2"]


def test_each_new_binding_gets_the_history(broker):
    """A recent-history exchange sends the stored messages to each new binding, on any connection."""
    publisher, other = broker.channel(), broker.channel()
    exchange, queue = history(publisher), other.queue()
    publisher.call("confirm.select")
    for number in range(30):
        publisher.publish("k", b"%d" % number, exchange)
    assert publisher.outcomes(30) == [True] * 30
    publisher.queue()  # declare-ok shows that the exchange has stored all earlier publishes
    expected = [b"%d" % number for number in range(10, 30)]
    for key in ("first", "second"):
        other.bind(queue, exchange, key)
        assert other.drain(queue) == expected


def test_transaction_is_stored_at_commit(broker):
    """A recent-history exchange stores the messages of a transaction at commit."""
    channel = broker.channel()
    exchange, queue = history(channel), channel.queue()
    channel.call("tx.select")
    channel.publish("k", b"rolled back", exchange)
    channel.call("tx.rollback")
    channel.publish("k", b"committed", exchange)
    channel.call("tx.commit")
    channel.publish("k", b"not yet", exchange)
    channel.bind(queue, exchange)
    assert channel.drain(queue) == [b"committed"]


def test_dead_letters_are_stored(broker):
    """A recent-history exchange also stores dead letters."""
    channel = broker.channel()
    exchange, late = history(channel), channel.queue()
    dying = channel.queue(arguments={"x-dead-letter-exchange": exchange, "x-max-length": 0})
    channel.publish(dying, b"dead")
    channel.ready(dying)
    channel.queue()
    channel.bind(late, exchange)
    message = channel.get(late)
    assert (message.body, message.routing_key, message.exchange) == (b"dead", dying, exchange)


def test_history_is_deleted_with_its_exchange(broker):
    """Deleting a recent-history exchange deletes the stored messages."""
    channel = broker.channel()
    exchange, queue = history(channel), channel.queue()
    channel.publish("k", b"gone", exchange)
    channel.call("exchange.delete", exchange=exchange)
    channel.call("exchange.declare", exchange=exchange, type="x-recent-history")
    channel.bind(queue, exchange)
    assert channel.drain(queue) == []
