"""Dead letters."""

import time

import pytest

from tests.support.amqp.expectations import unique

QUIET = 0.6  # seconds in which a dead letter would have arrived


class DeadLettering:
    """A queue with a dead-letter exchange, a queue bound to that exchange, and a consumer of the second queue."""

    def __init__(self, broker, **arguments):
        self.channel = broker.channel()
        self.exchange = self.channel.exchange("fanout")
        self.consumer = broker.channel()
        self.dead = self.consumer.queue()
        self.consumer.bind(self.dead, self.exchange)
        self.consumer.consume(self.dead, no_ack=True)
        names = {key.replace("_", "-"): value for key, value in arguments.items()}
        self.queue = self.channel.queue(arguments={"x-dead-letter-exchange": self.exchange, **names})

    def publish(self, body=b"m", **properties):
        self.channel.publish(self.queue, body, **properties)

    def reject(self):
        tag = self.channel.get(self.queue, no_ack=False).delivery_tag
        self.channel.send("basic.reject", delivery_tag=tag)

    def dead_letter(self):
        return self.consumer.expect("basic.deliver")

    def expect_no_dead_letter(self):
        self.consumer.expect_silence(QUIET)


def deaths(message):
    return message.properties["headers"]["x-death"]


def check_death(death, reason, queue, keys, count=1, exchange="", **more):
    death_time = death["time"]
    expected = {
        "count": count,
        "reason": reason,
        "queue": queue,
        "time": death_time,
        "exchange": exchange,
        "routing-keys": keys,
        **more,
    }
    assert dict(death) == expected
    assert abs(time.time() - death_time) <= 60, f"dead-lettered at {death_time}"


@pytest.mark.checklist("amqp", 247)
def test_rejected_message_is_dead_lettered(broker):
    """Rejected messages are dead-lettered with the reason `rejected` in x-death."""
    setup = DeadLettering(broker)
    for method in ("basic.reject", "basic.nack"):
        setup.publish(b"m", headers={"mine": 1}, message_id="id")
        tag = setup.channel.get(setup.queue, no_ack=False).delivery_tag
        setup.channel.send(method, delivery_tag=tag)
        letter = setup.dead_letter()
        assert (letter.exchange, letter.routing_key, letter.redelivered) == (setup.exchange, setup.queue, False)
        assert (letter.body, letter.properties["message_id"]) == (b"m", "id")
        assert letter.properties["headers"]["mine"] == 1
        [death] = deaths(letter)
        check_death(death, "rejected", setup.queue, [setup.queue])
        expected = {"count": "l", "reason": "S", "queue": "S", "time": "T", "exchange": "S", "routing-keys": "A"}
        assert death.tags == expected


@pytest.mark.checklist("amqp", 247)
def test_expired_message_is_dead_lettered(broker):
    """Expired messages are dead-lettered with the reason `expired` in x-death."""
    setup = DeadLettering(broker, x_message_ttl=100)
    setup.publish()
    check_death(deaths(setup.dead_letter())[0], "expired", setup.queue, [setup.queue])


@pytest.mark.checklist("amqp", 242)
def test_expiration_0_dead_letters_without_a_consumer(broker):
    """A message with expiration 0 is dead-lettered if no consumer is waiting."""
    setup = DeadLettering(broker)
    setup.publish(expiration="0")
    check_death(deaths(setup.dead_letter())[0], "expired", setup.queue, [setup.queue], **{"original-expiration": "0"})


@pytest.mark.checklist("amqp", 247)
def test_dropped_message_is_dead_lettered(broker):
    """Messages that a full queue drops are dead-lettered with the reason `maxlen` in x-death."""
    setup = DeadLettering(broker, x_max_length=1)
    setup.publish(b"1")
    setup.publish(b"2")
    letter = setup.dead_letter()
    assert letter.body == b"1"
    check_death(deaths(letter)[0], "maxlen", setup.queue, [setup.queue])


@pytest.mark.checklist("amqp", 248)
def test_expiration_moves_to_x_death(broker):
    """dead-lettering moves the expiration property to `original-expiration` in x-death."""
    setup = DeadLettering(broker)
    setup.publish(expiration="100")
    letter = setup.dead_letter()
    assert "expiration" not in letter.properties
    check_death(deaths(letter)[0], "expired", setup.queue, [setup.queue], **{"original-expiration": "100"})


def death_loop(channel):
    """Returns two queues that dead-letter to each other."""
    first, second = unique("q"), unique("q")
    for queue, other in ((first, second), (second, first)):
        arguments = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": other}
        channel.queue(queue=queue, arguments=arguments)
        channel.consume(queue, consumer_tag=queue)
    return first, second


def next_and_reject(channel, queue):
    message = channel.expect("basic.deliver")
    assert message.consumer_tag == queue
    channel.send("basic.reject", delivery_tag=message.delivery_tag)
    return message


@pytest.mark.checklist("amqp", 249)
def test_repeated_death_raises_its_count(broker):
    """A repeated dead-lettering moves its x-death entry to the front and changes only its count."""
    channel = broker.channel()
    first, second = death_loop(channel)
    channel.publish(first)
    for queue in (first, second, first, second):
        next_and_reject(channel, queue)
    history = deaths(channel.expect("basic.deliver"))
    assert [(death["queue"], death["count"]) for death in history] == [(second, 2), (first, 2)]
    check_death(history[0], "rejected", second, [second], count=2)


@pytest.mark.checklist("amqp", 250)
def test_first_death_headers_stay(broker):
    """The x-first-death headers keep the first dead-lettering."""
    channel = broker.channel()
    first, second = death_loop(channel)
    channel.publish(first)
    for queue in (first, second):
        next_and_reject(channel, queue)
    headers = channel.expect("basic.deliver").properties["headers"]
    expected = {"x-first-death-queue": first, "x-first-death-reason": "rejected", "x-first-death-exchange": ""}
    assert {key: headers.get(key) for key in expected} == expected


@pytest.mark.checklist("amqp", 250)
@pytest.mark.target_only
def test_last_death_headers_follow(broker):
    """The x-last-death headers describe the latest dead-lettering."""
    channel = broker.channel()
    first, second = death_loop(channel)
    channel.publish(first)
    for queue in (first, second):
        next_and_reject(channel, queue)
    headers = channel.expect("basic.deliver").properties["headers"]
    expected = {"x-last-death-queue": second, "x-last-death-reason": "rejected", "x-last-death-exchange": ""}
    assert {key: headers.get(key) for key in expected} == expected


def test_counts_continue_after_a_republish(broker):
    """The counts in x-death continue if a client publishes a dead letter again with its headers."""
    setup, headers, counts = DeadLettering(broker), {}, []
    for _ in range(3):
        setup.publish(headers=headers)
        setup.reject()
        letter = setup.dead_letter()
        headers = letter.properties["headers"]
        counts.append([(death["queue"], death["count"]) for death in deaths(letter)])
    assert counts == [[(setup.queue, 1)], [(setup.queue, 2)], [(setup.queue, 3)]]


@pytest.mark.target_only
def test_invalid_x_death_is_replaced(broker):
    """An invalid x-death header is replaced."""
    for header in ("text", [1, "x"], [{"count": 9}]):
        setup = DeadLettering(broker)
        setup.publish(headers={"x-death": header})
        setup.reject()
        [death] = deaths(setup.dead_letter())
        check_death(death, "rejected", setup.queue, [setup.queue])


@pytest.mark.checklist("amqp", 251)
def test_dead_letter_keeps_its_keys_except_bcc(broker):
    """Without x-dead-letter-routing-key, a dead letter keeps its routing key and CC keys, but not its BCC keys."""
    channel = broker.channel()
    exchange = channel.exchange("direct")
    by_key, by_cc = unique("k"), unique("k")
    source = channel.queue(queue=by_key, arguments={"x-dead-letter-exchange": exchange, "x-max-length": 0})
    for key in (by_key, by_cc):
        queue = channel.queue()
        channel.bind(queue, exchange, key)
        channel.consume(queue, consumer_tag=key, no_ack=True)
    channel.publish(source, headers={"CC": [by_cc], "BCC": [unique("k")]})
    letters = {letter.consumer_tag: letter for letter in channel.expect_bodies(b"", b"")}
    assert sorted(letters) == sorted([by_key, by_cc])
    for letter in letters.values():
        check_death(deaths(letter)[0], "maxlen", source, [by_key, by_cc])
        assert letter.routing_key == by_key


def test_configured_key_replaces_the_routing_key(broker):
    """x-dead-letter-routing-key replaces the routing key of dead letters."""
    setup = DeadLettering(broker, x_dead_letter_routing_key="new key")
    setup.publish()
    setup.reject()
    letter = setup.dead_letter()
    assert (letter.exchange, letter.routing_key) == (setup.exchange, "new key")
    check_death(deaths(letter)[0], "rejected", setup.queue, [setup.queue])


@pytest.mark.target_only
def test_configured_key_keeps_the_cc_header(broker):
    """x-dead-letter-routing-key does not remove the CC header of dead letters."""
    setup = DeadLettering(broker, x_dead_letter_routing_key="new key")
    setup.publish(headers={"CC": ["other"]})
    setup.reject()
    assert setup.dead_letter().properties["headers"]["CC"] == ["other"]


@pytest.mark.checklist("amqp", 252)
def test_dead_letter_for_a_missing_exchange_is_dropped(broker):
    """A dead letter for a missing exchange is dropped, and the queue keeps working."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-dead-letter-exchange": unique("x")})
    channel.publish(queue, b"dropped")
    channel.send("basic.reject", delivery_tag=channel.get(queue, no_ack=False).delivery_tag)
    channel.publish(queue, b"next")
    assert channel.drain(queue) == [b"next"]


@pytest.mark.checklist("amqp", 253)
def test_reject_publish_dlx_nacks_and_dead_letters(broker):
    """Overflow reject-publish-dlx nacks excess messages and dead-letters them."""
    setup = DeadLettering(broker, x_max_length=1, x_overflow="reject-publish-dlx")
    setup.channel.call("confirm.select")
    setup.publish(b"kept")
    setup.publish(b"excess")
    assert setup.channel.outcomes(2) == [True, False]
    letter = setup.dead_letter()
    assert letter.body == b"excess"
    check_death(deaths(letter)[0], "maxlen", setup.queue, [setup.queue])
    assert setup.channel.drain(setup.queue) == [b"kept"]


@pytest.mark.checklist("amqp", 254)
def test_cycle_of_expiries_drops_the_message(broker):
    """A message that would return to a queue through expiry alone is dropped."""
    setup = DeadLettering(broker, x_message_ttl=100)
    setup.channel.bind(setup.queue, setup.exchange)
    setup.publish()
    setup.dead_letter()
    setup.expect_no_dead_letter()
    assert setup.channel.get(setup.queue) is None


@pytest.mark.checklist("amqp", 254)
def test_cycle_with_a_rejection_continues(broker):
    """A message can return to a queue through rejection any number of times."""
    channel, queue = broker.channel(), unique("q")
    channel.queue(queue=queue, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue})
    channel.consume(queue, consumer_tag=queue)
    channel.publish(queue)
    for _ in range(5):
        message = next_and_reject(channel, queue)
    assert deaths(message)[0]["count"] == 4


@pytest.mark.checklist("amqp", 255)
def test_delete_and_purge_make_no_dead_letters(broker):
    """Deleting or purging a queue does not dead-letter its messages."""
    setup = DeadLettering(broker)
    setup.publish()
    assert setup.channel.call("queue.purge", queue=setup.queue).message_count == 1
    setup.publish()
    assert setup.channel.call("queue.delete", queue=setup.queue).message_count == 1
    setup.expect_no_dead_letter()


def test_expired_queue_makes_no_dead_letters(broker):
    """A queue that expires does not dead-letter its messages."""
    setup = DeadLettering(broker, x_expires=200)
    setup.publish()
    setup.consumer.expect_silence(1.0)
    assert not setup.channel.exists("queue", setup.queue)
