"""Large numbers of channels, connections, queues and consumers."""

from tests.support.amqp.expectations import Timeout, unique
from tests.support.amqp.frames import BODY, frame_bytes, header_bytes, method_bytes
from tests.support.waiting import wait_for

CHANNELS = range(1, 201)


def test_connection_uses_200_channels(broker):
    """A connection can use 200 channels at the same time."""
    connection = broker.connect()
    for number in CHANNELS:
        connection.send_method(number, "channel.open")
        connection.send_method(number, "queue.declare", exclusive=True)
    queues = {}
    for number in CHANNELS:
        connection.expect("channel.open-ok", number)
        queues[number] = connection.expect("queue.declare-ok", number).queue
    for number, queue in queues.items():
        connection.send_method(number, "basic.consume", queue=queue, consumer_tag=str(number), no_ack=True)
    send_interleaved(connection, [(number, queues[201 - number], str(201 - number)) for number in CHANNELS])
    for number in CHANNELS:
        connection.expect("basic.consume-ok", number)
        message = connection.expect("basic.deliver", number)
        assert (message.consumer_tag, message.body) == (str(number), str(number).encode() * 20)


def send_interleaved(connection, publishes):
    """Publishes on many channels and interleaves the frames of the messages."""
    rounds = [[], [], [], []]
    for number, queue, text in publishes:
        half = text.encode() * 10
        rounds[0].append(method_bytes(number, "basic.publish", routing_key=queue))
        rounds[1].append(header_bytes(number, 2 * len(half)))
        rounds[2].append(frame_bytes(BODY, number, half))
        rounds[3].append(frame_bytes(BODY, number, half))
    for frames in rounds:
        connection.send(b"".join(frames))


def test_all_negotiated_channels_can_be_reopened(broker):
    """A connection can open, close and reopen all negotiated channels."""
    connection = broker.connect()
    for _ in range(2):
        connection.send(b"".join(method_bytes(number, "channel.open") for number in range(1, 2048)))
        for number in range(1, 2048):
            connection.expect("channel.open-ok", number, within=30)
        connection.send(b"".join(method_bytes(number, "channel.close") for number in range(1, 2048)))
        for number in range(1, 2048):
            connection.expect("channel.close-ok", number, within=30)


def test_channel_error_affects_no_other_channel(broker):
    """An error on one channel does not affect other channels."""
    connection = broker.connect()
    channels = [connection.channel(number) for number in range(1, 21)]
    queue = channels[0].queue()
    for channel in channels[1::2]:
        channel.send("basic.ack", delivery_tag=5)
    for channel in channels[::2]:
        channel.publish(queue)
    for channel in channels[1::2]:
        channel.expect_channel_error(406)
    for channel in channels[::2]:
        assert channel.get(queue) is not None


def test_closed_connections_leave_no_consumers(broker):
    """Connections that close, cleanly or not, leave no consumers behind."""
    other = broker.channel()
    queue = other.queue()
    for number in range(150):
        channel = broker.channel()
        channel.queue(exclusive=True)
        channel.consume(queue)
        if number % 3 == 0:
            channel.connection.close()
        elif number % 3 == 1:
            channel.connection.reset()
        else:
            channel.connection.close_socket()
    wait_for(lambda: other.call("queue.declare", queue=queue).consumer_count == 0)


def test_exchange_delivers_to_a_thousand_queues(broker):
    """An exchange can deliver a message to a thousand queues."""
    channel = broker.channel()
    exchange = channel.exchange("topic")
    queues = [unique("q") for _ in range(1000)]
    for number, queue in enumerate(queues):
        channel.send("queue.declare", queue=queue, exclusive=True, nowait=True)
        channel.send("queue.bind", queue=queue, exchange=exchange, routing_key=f"{number}.#", nowait=True)
        channel.send("queue.bind", queue=queue, exchange=exchange, routing_key="all", nowait=True)
        channel.send("basic.consume", queue=queue, consumer_tag=queue, no_ack=True, nowait=True)
    channel.send("basic.qos")
    channel.expect("basic.qos-ok", within=60)
    channel.publish("all", b"to all", exchange)
    channel.publish("7.seven", b"to one", exchange)
    got = [channel.expect("basic.deliver", within=30) for _ in range(1001)]
    assert sorted(message.consumer_tag for message in got if message.body == b"to all") == sorted(queues)
    assert [message.consumer_tag for message in got if message.body == b"to one"] == [queues[7]]


def test_many_clients_neither_lose_nor_duplicate_messages(broker):
    """Many publishers and consumers on one queue neither lose nor duplicate messages."""
    channel = broker.channel()
    queue = channel.queue()
    consumers = [broker.channel() for _ in range(8)]
    for consumer in consumers:
        consumer.call("basic.qos", prefetch_count=10)
        consumer.consume(queue)
    sent = set()
    for number in range(8):
        publisher = broker.channel()
        for index in range(100):
            body = b"%d.%d" % (number, index)
            publisher.publish(queue, body)
            sent.add(body)
    got = []
    wait_for(lambda: take_ready(consumers, got) >= len(sent), within=20)
    assert len(got) == len(sent)
    assert set(got) == sent


def take_ready(consumers, got):
    """Acks the deliveries that have arrived, adds their bodies to `got` and returns the length of `got`."""
    for consumer in consumers:
        try:
            while True:
                message = consumer.expect("basic.deliver", within=0.01)
                got.append(message.body)
                consumer.send("basic.ack", delivery_tag=message.delivery_tag)
        except Timeout:
            pass
    return len(got)
