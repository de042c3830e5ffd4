"""Routing of each exchange type."""

import collections

import pytest

from tests.support.amqp.codec import Typed
from tests.support.amqp.expectations import unique

# pattern, matching keys, other keys
TOPICS = [
    ("#", ["", "a", "a.b"], []),
    ("*", ["a"], ["", "a.b"]),
    ("a.*", ["a.", "a.b"], ["a", "a.."]),
    ("a.#", ["a", "a.", "a.b.c"], ["ab"]),
    ("*.#.*", ["a.b", "a.b.c"], ["a"]),
    ("#.#", ["", "a", "a.b"], []),
    ("a.#.b", ["a.b", "a.x.b", "a.b.b", "a.x.y.b"], ["ab"]),
    ("", [""], [".", "a"]),
    ("..", [".."], [".", "..."]),
    ("a*", ["a*"], ["ab"]),
    ("#.a", ["a", "b.a", ".a"], []),
    ("*.", ["a.", "."], ["a.b"]),
    ("#.A", ["A"], ["a"]),
    ("*.b", ["#.b", "*.b"], ["#"]),
]


@pytest.mark.checklist("amqp", 128)
def test_topic_wildcards_match_words(broker):
    """In topic patterns, `*` matches one word and `#` any number of words."""
    channel = broker.channel()
    for pattern, matching, others in TOPICS:
        queue, exchange = channel.queue(), channel.exchange("topic")
        channel.bind(queue, exchange, pattern)
        for key in others + matching:
            channel.publish(key, key.encode(), exchange)
        assert (pattern, channel.drain(queue)) == (pattern, [key.encode() for key in matching])


def headers_match(channel, binding, headers):
    """Returns whether a message with these headers (None: no headers) matches a binding with these arguments."""
    queue, exchange = channel.queue(), channel.exchange("headers")
    channel.call("queue.bind", queue=queue, exchange=exchange, arguments=binding)
    properties = {} if headers is None else {"headers": headers}
    channel.publish("ignored", b"m", exchange, **properties)
    return channel.get(queue) is not None


# binding arguments, headers, match
HEADERS = [
    ({"a": 1, "b": 2}, {"a": 1, "b": 2, "c": 3}, True),
    ({"a": 1, "b": 2}, {"a": 1}, False),
    ({"x-match": "all", "a": 1, "b": 2}, {"a": 1, "b": 3}, False),
    ({"x-match": "any", "a": 1, "b": 2}, {"b": 2}, True),
    ({"x-match": "any", "a": 1, "b": 2}, {"a": 2, "b": 1}, False),
    ({"x-match": "all"}, {}, True),
    ({}, None, True),
    ({"x-match": "any"}, {"a": 1}, False),
    ({"a": 1}, None, False),
    ({"a": None}, {"a": "whatever"}, True),
    ({"a": None}, {"b": 1}, False),
    ({"x-match": "any", "a": None, "b": 2}, {"a": 0}, True),
    ({"A": 1}, {"a": 1}, False),
    ({"x-a": 1, "b": 2}, {"b": 2}, True),
    ({"x-match": "any", "x-a": 1}, {"x-a": 1}, False),
    ({"x-match": "all-with-x", "x-a": 1}, {"x-a": 1}, True),
    ({"x-match": "all-with-x", "x-a": 1}, {"x-a": 2}, False),
    ({"x-match": "any-with-x", "x-a": 1, "b": 2}, {"x-a": 1}, True),
    ({"a": Typed("b", 5)}, {"a": Typed("l", 5)}, True),
    ({"a": Typed("u", 5)}, {"a": Typed("i", 5)}, True),
    ({"a": Typed("S", "v")}, {"a": Typed("x", "v")}, True),
    ({"a": True}, {"a": True}, True),
    ({"a": True}, {"a": 1}, False),
    ({"a": 1}, {"a": "1"}, False),
    ({"a": {"in": [1, "x"]}}, {"a": {"in": [1, "x"]}}, True),
    ({"a": [1, 2]}, {"a": [2, 1]}, False),
    ({"a": Typed("T", 1589673600)}, {"a": Typed("T", 1589673600)}, True),
    ({"a": Typed("T", 1589673600)}, {"a": Typed("T", 1589673601)}, False),
    ({"a": Typed("d", 0.5)}, {"a": Typed("d", 0.5)}, True),
]


@pytest.mark.checklist("amqp", 129)
def test_headers_match_all_or_any(broker):
    """Headers bindings match all or any headers by value, and x- headers only if x-match says so."""
    channel = broker.channel()
    for binding, sent, expected in HEADERS:
        assert (binding, sent, headers_match(channel, binding, sent)) == (binding, sent, expected)


@pytest.mark.checklist("amqp", 129)
@pytest.mark.target_only
def test_integer_header_does_not_match_a_float(broker):
    """In headers bindings, an integer does not match a float of the same value."""
    assert headers_match(broker.channel(), {"a": 1}, {"a": 1.0}) is False


@pytest.mark.checklist("amqp", 130)
def test_invalid_x_match_is_refused(broker):
    """An x-match argument with an invalid value or type fails with 406."""
    channel = broker.channel()
    exchange, queue = channel.exchange("headers"), channel.queue()
    for value, text in (
        ("some", 'Invalid x-match field value <<"some">>; expected all, any, all-with-x, or any-with-x'),
        (1, "Invalid x-match field type signedint (value 1); expected longstr"),
    ):
        arguments = {"x-match": value}
        channel.expect_refusal("queue.bind", 406, text, queue=queue, exchange=exchange, arguments=arguments)


def test_direct_compares_keys_byte_by_byte(broker):
    """A direct exchange compares routing keys byte by byte."""
    channel = broker.channel()
    queue, exchange = channel.queue(), channel.exchange("direct")
    channel.bind(queue, exchange, "Key.*")
    for key in ("Key.*", "key.*", "Key.a", ""):
        channel.publish(key, key.encode(), exchange)
    assert channel.drain(queue) == [b"Key.*"]


@pytest.mark.checklist("amqp", 131)
def test_hash_weight_must_be_a_positive_integer(broker):
    """Binding to a consistent-hash exchange fails with 406 unless the routing key is an integer above 0."""
    channel = broker.channel()
    exchange, queue = channel.exchange("x-consistent-hash"), channel.queue()
    for key, text in (
        ("", "The binding key must be an integer: <<>>"),
        ("abc", 'The binding key must be an integer: <<"abc">>'),
        ("0", "The binding key must be greater than 0"),
        ("-1", "The binding key must be greater than 0"),
    ):
        channel.expect_refusal("queue.bind", 406, text, queue=queue, exchange=exchange, routing_key=key)


@pytest.mark.checklist("amqp", 132)
def test_invalid_hash_arguments_are_refused(broker):
    """A consistent-hash exchange with both hash-header and hash-property, or an unknown property, fails with 406."""
    channel = broker.channel()
    for arguments, text in (
        ({"hash-header": "h", "hash-property": "message_id"}, "hash-header and hash-property are mutually exclusive"),
        ({"hash-property": "foo"}, "Unsupported property: foo"),
    ):
        channel.expect_refusal(
            "exchange.declare", 406, text, exchange=unique("x"), type="x-consistent-hash", arguments=arguments
        )


def counts(channel, exchange, queues, keys, **properties):
    """Publishes a message with each key, and returns how many each queue gets. None may be lost."""
    for key in keys:
        channel.publish(key, exchange=exchange, **properties)
    got = [len(channel.drain(queue)) for queue in queues]
    assert sum(got) == len(keys)
    return got


@pytest.mark.checklist("amqp", 133)
def test_hash_weights_divide_messages(broker):
    """Consistent-hash weights 1 and 3 divide messages about 1 to 3, and binding a queue again does not change its
    weight."""
    channel = broker.channel()
    exchange = channel.exchange("x-consistent-hash")
    queues = [channel.queue(), channel.queue()]
    for queue, weight in zip(queues, "13"):
        channel.bind(queue, exchange, weight)
    keys = [f"key-{number}" for number in range(400)]
    before = counts(channel, exchange, queues, keys)
    assert 40 <= before[0] <= 170, f"weights 1 and 3 divide messages as {before}"
    channel.bind(queues[0], exchange, "5")
    assert counts(channel, exchange, queues, keys) == before


def test_header_or_property_can_be_hashed(broker):
    """A consistent-hash exchange can hash a header or a property, and sends all messages without it to one queue."""
    channel = broker.channel()
    for arguments, properties in (
        ({"hash-header": "h"}, {"headers": {"h": "same"}}),
        ({"hash-property": "message_id"}, {"message_id": "same"}),
        ({"hash-header": "h"}, {}),
    ):
        exchange = channel.exchange("x-consistent-hash", arguments=arguments)
        queues = [channel.queue(), channel.queue()]
        for queue in queues:
            channel.bind(queue, exchange, "1")
        got = counts(channel, exchange, queues, [f"k{number}" for number in range(20)], **properties)
        assert sorted(got) == [0, 20]


@pytest.mark.checklist("amqp", 134)
def test_random_exchange_reaches_all_queues(broker):
    """A random exchange distributes messages over all bound queues."""
    channel = broker.channel()
    exchange, queues = channel.exchange("x-random"), [channel.queue(), channel.queue()]
    for queue in queues:
        channel.bind(queue, exchange)
    got = counts(channel, exchange, queues, ["same"] * 60)
    assert 0 not in got


@pytest.mark.checklist("amqp", 135)
def test_modulus_hash_keeps_a_key_on_one_queue(broker):
    """A modulus-hash exchange always sends the same routing key to the same queue."""
    channel = broker.channel()
    exchange, queues = channel.exchange("x-modulus-hash"), [channel.queue() for _ in range(3)]
    for queue in queues:
        channel.bind(queue, exchange)
    assert collections.Counter(counts(channel, exchange, queues, ["same"] * 12)) == {12: 1, 0: 2}


def test_hash_exchanges_choose_the_queues_of_rabbitmq(broker):
    """Both hash exchanges send a key to the queue that RabbitMQ 3.13 chooses, so it stays with its backlog."""
    channel = broker.channel()
    for kind, letters in ("x-consistent-hash", "baababaadd"), ("x-modulus-hash", "cbcadcabca"):
        exchange = channel.exchange(kind)
        queues = {letter: channel.queue(queue=exchange + letter) for letter in "abcd"}
        for queue in queues.values():
            channel.bind(queue, exchange, "1")
        for number, letter in enumerate(letters):
            channel.publish(f"user{number}", b"", exchange)
            assert channel.get(queues[letter]), f"{kind} sends user{number} to queue {letter}"


@pytest.mark.checklist("amqp", 136)
def test_recent_history_sends_the_last_messages(broker):
    """A recent-history exchange of length 2 sends the last two messages to a new binding, oldest first."""
    channel = broker.channel()
    exchange = channel.exchange("x-recent-history", arguments={"x-recent-history-length": 2})
    bound = channel.queue()
    channel.bind(bound, exchange)
    for body in (b"1", b"2", b"3"):
        channel.publish(f"key-{body.decode()}", body, exchange)
    channel.publish("no", b"not stored", exchange, headers={"x-recent-history-no-store": True})
    assert channel.drain(bound) == [b"1", b"2", b"3", b"not stored"]
    late = channel.queue()
    channel.bind(late, exchange)
    channel.consume(late, no_ack=True)
    messages = channel.expect_bodies(b"2", b"3")
    assert [message.routing_key for message in messages] == ["key-2", "key-3"]
    channel.expect_silence()


@pytest.mark.checklist("amqp", 137)
def test_invalid_history_length_is_refused(broker):
    """A recent-history length that is 0 or a string fails with 406."""
    channel = broker.channel()
    for value, shown in ((0, "0"), ("two", '<<"two">>')):
        channel.expect_refusal(
            "exchange.declare",
            406,
            f"Invalid argument {shown}, 'x-recent-history-length' must be a positive integer",
            exchange=unique("x"),
            type="x-recent-history",
            arguments={"x-recent-history-length": value},
        )


@pytest.mark.target_only
def test_local_random_reaches_one_queue(broker):
    """An x-local-random exchange sends each message to one bound queue and rejects binding keys."""
    channel = broker.channel()
    exchange, queues = channel.exchange("x-local-random"), [channel.queue(), channel.queue()]
    text = "Non empty binding 'k' key not permitted"
    channel.expect_refusal("queue.bind", 406, text, queue=queues[0], exchange=exchange, routing_key="k")
    for queue in queues:
        channel.call("queue.bind", queue=queue, exchange=exchange)
    counts(channel, exchange, queues, ["any"] * 20)
