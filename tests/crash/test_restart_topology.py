"""Exchanges, queues and bindings after a restart, as pika sees them."""

import pika

from tests.support.amqp.expectations import unique
from tests.support.pika_client import bodies_in, durable_queue, open_channel, publish, refused


def test_only_durable_queues_survive(broker, restart):
    """A durable queue survives, a transient one does not."""
    channel, durable, transient = open_channel(broker), unique(), unique()
    channel.queue_declare(durable, durable=True)
    channel.queue_declare(transient)
    restart()
    assert open_channel(broker).queue_declare(durable, passive=True).method.message_count == 0
    with refused(404):
        open_channel(broker).queue_declare(transient, passive=True)


def test_only_durable_exchanges_survive(broker, restart):
    """Durable exchanges of every type survive, transient ones do not."""
    channel, types = open_channel(broker), ("direct", "fanout", "topic", "headers")
    durable, transient = {kind: unique() for kind in types}, {kind: unique() for kind in types}
    for kind in types:
        channel.exchange_declare(durable[kind], kind, durable=True)
        channel.exchange_declare(transient[kind], kind)
    restart()
    for kind in types:
        open_channel(broker).exchange_declare(durable[kind], kind, durable=True)
        other = "fanout" if kind != "fanout" else "direct"
        with refused(406):
            open_channel(broker).exchange_declare(durable[kind], other, durable=True)
        with refused(404):
            open_channel(broker).exchange_declare(transient[kind], passive=True)


def test_exchanges_keep_their_attributes(broker, restart):
    """Internal, auto-delete and alternate exchanges keep their attributes."""
    channel, internal, leaving, first, second = open_channel(broker), unique(), unique(), unique(), unique()
    queue = durable_queue(channel)
    channel.exchange_declare(internal, "fanout", durable=True, internal=True)
    channel.exchange_declare(leaving, "fanout", durable=True, auto_delete=True)
    channel.queue_bind(queue, leaving)
    channel.exchange_declare(second, "fanout", durable=True)
    channel.exchange_declare(first, "direct", durable=True, arguments={"alternate-exchange": second})
    channel.queue_bind(queue, second)
    restart()
    with refused(403):
        open_channel(broker).basic_publish(internal, "", b"")
    open_channel(broker).exchange_declare(leaving, "fanout", durable=True, auto_delete=True)
    publish(broker, "nowhere", b"by the other way", exchange=first)
    assert bodies_in(broker, queue) == [b"by the other way"]
    open_channel(broker).queue_unbind(queue, leaving)
    with refused(404):
        open_channel(broker).exchange_declare(leaving, passive=True)


def test_bindings_route_as_before(broker, restart):
    """Bindings of durable queues route as before, with keys and arguments, and those of transient queues are gone."""
    channel, topic, headers, fanout = open_channel(broker), unique(), unique(), unique()
    a, b, transient = durable_queue(channel), durable_queue(channel), channel.queue_declare(unique()).method.queue
    channel.exchange_declare(topic, "topic", durable=True)
    channel.exchange_declare(headers, "headers", durable=True)
    channel.exchange_declare(fanout, "fanout", durable=True)
    channel.queue_bind(a, topic, "x.#")
    channel.queue_bind(b, topic, "*.y")
    channel.queue_bind(a, headers, "", {"x-match": "any", "n": 1, "s": "t"})
    channel.queue_bind(b, headers, "", {"x-match": "all", "n": 1, "s": "t"})
    channel.queue_bind(a, fanout, "one")
    channel.queue_bind(b, fanout, "two")
    channel.queue_unbind(b, fanout, "two")
    channel.queue_bind(transient, fanout)
    restart()
    publish(broker, "x.y", b"both", exchange=topic)
    publish(broker, "x.y.z", b"a", exchange=topic)
    publish(broker, "", b"any", exchange=headers, properties=pika.BasicProperties(headers={"n": 1}))
    publish(broker, "", b"all", exchange=headers, properties=pika.BasicProperties(headers={"n": 1, "s": "t"}))
    publish(broker, "", b"fanout", exchange=fanout)
    assert bodies_in(broker, a) == [b"both", b"a", b"any", b"all", b"fanout"]
    assert bodies_in(broker, b) == [b"both", b"all"]


def test_exchange_bindings_route_as_before(broker, restart):
    """Bindings between exchanges route as before."""
    channel, source, middle = open_channel(broker), unique(), unique()
    queue = durable_queue(channel)
    channel.exchange_declare(source, "direct", durable=True)
    channel.exchange_declare(middle, "fanout", durable=True)
    channel.exchange_bind(middle, source, "k")
    channel.queue_bind(queue, middle)
    restart()
    publish(broker, "k", b"through", exchange=source)
    publish(broker, "other", b"not", exchange=source)
    assert bodies_in(broker, queue) == [b"through"]


def test_queue_keeps_its_arguments(broker, restart):
    """A queue is redeclared with equal arguments and refused with others."""
    arguments = {"x-max-length": 7, "x-message-ttl": 60000, "x-dead-letter-exchange": "d", "x-max-priority": 5}
    name = open_channel(broker).queue_declare(unique(), durable=True, arguments=arguments).method.queue
    restart()
    open_channel(broker).queue_declare(name, durable=True, arguments=arguments)
    with refused(406):
        open_channel(broker).queue_declare(name, durable=True, arguments={**arguments, "x-max-length": 8})
    with refused(406):
        open_channel(broker).queue_declare(name, durable=True)
    with refused(406):
        open_channel(broker).queue_declare(name, arguments=arguments)


def test_auto_delete_queue_survives_and_exclusive_one_does_not(broker, restart):
    """A durable auto-delete queue survives with its messages, an exclusive queue does not."""
    channel, exclusive, leaving = open_channel(broker), unique(), unique()
    channel.queue_declare(exclusive, durable=True, exclusive=True)
    channel.queue_declare(leaving, durable=True, auto_delete=True)
    publish(broker, leaving, b"kept")
    restart()
    with refused(404):
        open_channel(broker).queue_declare(exclusive, passive=True)
    channel = open_channel(broker)
    for method, _, body in channel.consume(leaving, inactivity_timeout=5):
        assert body == b"kept"
        break
    channel.cancel()
    with refused(404):
        open_channel(broker).queue_declare(leaving, passive=True)
