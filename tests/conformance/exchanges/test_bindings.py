"""Bindings, and routing through several exchanges."""

import itertools

import pytest

from tests.support.amqp.expectations import unique

DEFAULT_EXCHANGE = "operation not permitted on the default exchange"


def no(kind, name):
    return f"no {kind} '{name}' in vhost '/'"


@pytest.mark.checklist("amqp", 106)
def test_binding_a_missing_queue_fails(broker):
    """Binding a missing queue fails with 404, and the error text names the queue."""
    queue = unique("q")
    broker.channel().expect_refusal("queue.bind", 404, no("queue", queue), queue=queue, exchange="amq.direct")


@pytest.mark.checklist("amqp", 107)
def test_binding_to_a_missing_exchange_fails(broker):
    """Binding to a missing exchange fails with 404, and the error text names the exchange."""
    channel, exchange = broker.channel(), unique("x")
    channel.expect_refusal("queue.bind", 404, no("exchange", exchange), queue=channel.queue(), exchange=exchange)


@pytest.mark.checklist("amqp", 108)
def test_missing_exchange_is_reported_before_a_missing_queue(broker):
    """When a binding's queue and exchange are both missing, the error text names the exchange."""
    exchange = unique("x")
    broker.channel().expect_refusal("queue.bind", 404, no("exchange", exchange), queue=unique("q"), exchange=exchange)


@pytest.mark.checklist("amqp", 109)
def test_queue_cannot_be_bound_to_the_default_exchange(broker):
    """Binding a queue to the default exchange, or unbinding it, fails with 403."""
    channel = broker.channel()
    queue = channel.queue()
    for method in ("queue.bind", "queue.unbind"):
        channel.expect_refusal(method, 403, DEFAULT_EXCHANGE, queue=queue, exchange="")


@pytest.mark.checklist("amqp", 110)
def test_unbinding_what_is_missing_succeeds(broker):
    """Unbinding succeeds even if the binding, the queue or the exchange is missing."""
    channel = broker.channel()
    queue = channel.queue()
    channel.call("queue.unbind", queue=queue, exchange="amq.direct", routing_key="never")
    channel.call("queue.unbind", queue=unique("q"), exchange="amq.direct")
    channel.call("queue.unbind", queue=queue, exchange=unique("x"))


@pytest.mark.checklist("amqp", 111)
def test_exchange_cannot_be_bound_to_the_default_exchange(broker):
    """Binding or unbinding exchanges fails with 403 if one of them is the default exchange."""
    channel = broker.channel()
    for method in ("exchange.bind", "exchange.unbind"):
        channel.expect_refusal(method, 403, DEFAULT_EXCHANGE, source="", destination="amq.direct")
        channel.expect_refusal(method, 403, DEFAULT_EXCHANGE, source="amq.direct", destination="")


@pytest.mark.checklist("amqp", 111)
def test_missing_exchange_can_be_unbound_but_not_bound(broker):
    """Binding a missing exchange fails with 404, but unbinding it succeeds."""
    channel, name = broker.channel(), unique("x")
    channel.expect_refusal("exchange.bind", 404, no("exchange", name), source=name, destination="amq.direct")
    channel.expect_refusal("exchange.bind", 404, no("exchange", name), source="amq.direct", destination=name)
    channel.call("exchange.unbind", source=name, destination="amq.direct")
    channel.call("exchange.unbind", source="amq.direct", destination=name)
    channel.call("exchange.unbind", source="amq.direct", destination="amq.fanout", routing_key=name)


@pytest.mark.checklist("amqp", 112)
def test_repeated_binding_duplicates_no_message(broker):
    """A repeated binding succeeds and does not duplicate messages."""
    channel = broker.channel()
    queue, exchange = channel.queue(), channel.exchange("direct")
    for _ in range(2):
        channel.bind(queue, exchange, "k")
    channel.publish("k", b"once", exchange)
    assert channel.drain(queue) == [b"once"]


@pytest.mark.checklist("amqp", 113)
def test_arguments_distinguish_bindings(broker):
    """Bindings that differ only in their arguments are separate, and unbinding needs the exact arguments."""
    channel = broker.channel()
    queue, exchange = channel.queue(), channel.exchange("direct")
    both = {"one": 1, "two": "2"}
    channel.call("queue.bind", queue=queue, exchange=exchange, routing_key="k", arguments=both)
    channel.call("queue.bind", queue=queue, exchange=exchange, routing_key="k", arguments={"one": 1})
    channel.call("queue.unbind", queue=queue, exchange=exchange, routing_key="k", arguments={"one": 1})
    channel.call("queue.unbind", queue=queue, exchange=exchange, routing_key="k")
    channel.publish("k", b"by the other", exchange)
    assert channel.drain(queue) == [b"by the other"]
    reverse = dict(reversed(both.items()))
    channel.call("queue.unbind", queue=queue, exchange=exchange, routing_key="k", arguments=reverse)
    channel.publish("k", b"by none", exchange)
    assert channel.drain(queue) == []


@pytest.mark.checklist("amqp", 114)
def test_empty_name_and_key_mean_the_last_declared_queue(broker):
    """queue.bind with an empty queue name and routing key uses the name of the last declared queue for both."""
    channel = broker.channel()
    exchange, queue = channel.exchange("direct"), channel.queue()
    channel.bind("", exchange, "")
    channel.publish(queue, b"m", exchange)
    channel.publish("", b"not this", exchange)
    assert channel.drain(queue) == [b"m"]


def test_empty_name_keeps_a_given_key(broker):
    """queue.bind with an empty queue name and a routing key uses that routing key."""
    channel = broker.channel()
    exchange, queue = channel.exchange("direct"), channel.queue()
    channel.bind("", exchange, "k")
    channel.bind(queue, exchange, "")
    channel.publish("k", b"k", exchange)
    channel.publish("", b"empty", exchange)
    channel.publish(queue, b"not this", exchange)
    assert channel.drain(queue) == [b"k", b"empty"]


@pytest.mark.checklist("amqp", 115)
def test_two_matching_bindings_give_one_copy(broker):
    """A queue gets one copy of a message that matches two of its topic bindings."""
    channel = broker.channel()
    queue, exchange = channel.queue(), channel.exchange("topic")
    channel.bind(queue, exchange, "a.*")
    channel.bind(queue, exchange, "#")
    channel.publish("a.b", b"once", exchange)
    assert channel.drain(queue) == [b"once"]


def chain(channel, *exchanges):
    for source, destination in itertools.pairwise(exchanges):
        channel.call("exchange.bind", source=source, destination=destination)


@pytest.mark.checklist("amqp", 116)
def test_cycle_of_exchanges_reaches_each_queue_once(broker):
    """A message in a cycle of exchanges reaches each queue once."""
    channel = broker.channel()
    exchanges = [channel.exchange("fanout") for _ in range(3)]
    chain(channel, *exchanges, exchanges[0])
    chain(channel, exchanges[0], exchanges[0])
    queues = [channel.queue() for _ in exchanges]
    for queue, exchange in zip(queues, exchanges):
        channel.bind(queue, exchange)
    channel.publish(body=b"round", exchange=exchanges[1])
    assert [channel.drain(queue) for queue in queues] == [[b"round"]] * 3


@pytest.mark.checklist("amqp", 117)
def test_delivery_names_the_original_exchange(broker):
    """A delivery has the exchange and routing key of the publish, even if other exchanges forwarded the message."""
    channel = broker.channel()
    first, second, queue = channel.exchange("fanout"), channel.exchange("fanout"), channel.queue()
    chain(channel, first, second)
    channel.bind(queue, second, "other")
    channel.publish("key", exchange=first)
    message = channel.get(queue)
    assert (message.exchange, message.routing_key) == (first, "key")


@pytest.mark.checklist("amqp", 118)
def test_internal_exchange_accepts_only_routed_messages(broker):
    """Publishing to an internal exchange fails with 403, but other exchanges can route to it."""
    channel = broker.channel()
    internal, public, queue = channel.exchange("fanout", internal=True), channel.exchange("fanout"), channel.queue()
    chain(channel, public, internal)
    channel.bind(queue, internal)
    channel.publish(body=b"through", exchange=public)
    assert channel.drain(queue) == [b"through"]
    channel.publish(exchange=internal)
    channel.expect_channel_error(403, f"cannot publish to internal exchange '{internal}' in vhost '/'", of=(60, 40))


def with_alternate(channel, alternate, type="direct"):
    return channel.exchange(type, arguments={"alternate-exchange": alternate})


def expect_return(channel):
    returned = channel.expect("basic.return")
    assert (returned.reply_code, returned.reply_text) == (312, "NO_ROUTE")


@pytest.mark.checklist("amqp", 124)
def test_unmatched_message_goes_to_the_alternate(broker):
    """A message without a matching binding goes to the alternate exchange and is not returned if mandatory."""
    channel = broker.channel()
    fanout, queue = channel.exchange("fanout"), channel.queue()
    channel.bind(queue, fanout)
    exchange = with_alternate(channel, fanout)
    channel.publish("unmatched", b"m", exchange, mandatory=True)
    assert channel.drain(queue) == [b"m"]
    channel.expect_silence()


def test_matched_message_skips_the_alternate(broker):
    """A message with a matching binding does not go to the alternate exchange."""
    channel = broker.channel()
    fanout, queue, matched = channel.exchange("fanout"), channel.queue(), channel.queue()
    channel.bind(queue, fanout)
    exchange = with_alternate(channel, fanout)
    channel.bind(matched, exchange, "k")
    channel.publish("k", b"m", exchange)
    assert (channel.drain(matched), channel.drain(queue)) == ([b"m"], [])


@pytest.mark.checklist("amqp", 125)
def test_message_is_returned_if_the_alternate_is_missing(broker):
    """An unroutable mandatory message is returned if the alternate exchange is missing."""
    channel = broker.channel()
    channel.publish("k", exchange=with_alternate(channel, unique("x")), mandatory=True)
    expect_return(channel)


@pytest.mark.checklist("amqp", 126)
def test_message_is_returned_if_the_alternate_has_no_bindings(broker):
    """An unroutable mandatory message is returned if the alternate exchange has no bindings."""
    channel = broker.channel()
    channel.publish("k", exchange=with_alternate(channel, channel.exchange("fanout")), mandatory=True)
    expect_return(channel)


def test_message_is_returned_from_a_cycle_of_alternates(broker):
    """An unroutable mandatory message is returned if two exchanges are each other's alternate."""
    channel = broker.channel()
    name = unique("x")
    other = with_alternate(channel, name)
    channel.exchange("direct", exchange=name, arguments={"alternate-exchange": other})
    channel.publish("k", exchange=name, mandatory=True)
    expect_return(channel)


@pytest.mark.checklist("amqp", 127)
def test_match_of_an_exchange_binding_skips_the_alternate(broker):
    """A message that matches a binding to another exchange does not go to the alternate exchange, even if it reaches
    no queue."""
    channel = broker.channel()
    fanout, queue, dead_end = channel.exchange("fanout"), channel.queue(), channel.exchange("fanout")
    channel.bind(queue, fanout)
    exchange = with_alternate(channel, fanout, "fanout")
    chain(channel, exchange, dead_end)
    channel.publish(exchange=exchange, mandatory=True)
    expect_return(channel)
    assert channel.drain(queue) == []
