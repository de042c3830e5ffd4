"""An audit of the memory accounting: whatever a tenant repeats, the node grows by at most twice what its vhost is charged.

Each operation is repeated at its largest size, so often that the bound is exceeded if the node keeps the request without
charging the vhost for it. The node may refuse the operation at any point.
"""

import contextlib
import select

import pytest

from tests.support.amqp.expectations import Failure
from tests.support.amqp.frames import method_bytes
from tests.support.api import Api
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.tenant.products import MB, PATIENCE_S, call, confirming
from tests.support.waiting import wait_for

pytestmark = pytest.mark.skipif(BUILD.name in ("asan", "tsan"), reason="a sanitizer does not return memory")

WATERMARK_BYTES = 80 * MB
DEFINITION_BYTES = 12 * MB
# The growth that does not depend on the number of operations: the buffers of the WAL and of one connection, and newly used code.
FIXED_BYTES = 8 * MB
UNACKED_STREAM_BYTES = WATERMARK_BYTES // 8  # the limit for one connection's unacknowledged stream deliveries
READY_BYTES = WATERMARK_BYTES // 8  # the shard's limit for messages in memory
CHANNELS = 600
LARGE = {"large": "x" * 125_000}  # almost a frame

OPERATIONS = {
    "declare_existing_queue": lambda channel: channel.queue(queue="q", passive=True, arguments=LARGE),
    "declare_existing_exchange": lambda channel: channel.exchange("direct", exchange="amq.direct", passive=True, arguments=LARGE),
    "declare_queue": lambda channel: channel.queue(arguments=LARGE),
    "declare_exchange": lambda channel: channel.exchange("direct", arguments=LARGE),
    "bind": lambda channel: channel.bind("q", "amq.direct", str(channel.number), **LARGE),
    "unbind": lambda channel: channel.call("queue.unbind", queue="q", exchange="amq.direct", arguments=LARGE),
    "consume": lambda channel: channel.consume("q", arguments=LARGE),
    "consume_and_cancel": lambda channel: channel.call("basic.cancel", consumer_tag=channel.consume("q", arguments=LARGE)),
    "publish_headers": lambda channel: channel.publish("", b"", "amq.direct", headers=LARGE),
    "publish_routing_keys": lambda channel: channel.publish("", b"", "amq.direct", headers={"CC": ["k" * 240] * 500}),
}


@pytest.fixture
def node(cluster):
    settings = f"vm_memory_high_watermark.absolute = {WATERMARK_BYTES}\nvhost_definitions_max = {DEFINITION_BYTES}\n"
    return operated(cluster, ("a",), settings, options=("--shards", "1"))[0]


@contextlib.contextmanager
def audited(node, other_bytes=0):
    """`other_bytes`: what the operation charges to limits other than those of the vhost."""

    def charged():
        return Api(node).get("vhosts/%2F")["memory_charged"]

    charged_before, memory_before = charged(), node.memory()
    yield
    growth_max = 2 * (charged() - charged_before + other_bytes) + FIXED_BYTES
    wait_for(lambda: node.memory() - memory_before <= growth_max, what=f"the node has grown by at most {growth_max} bytes")
    assert "the alarm persists" not in node.log(), "only the last resort has freed the memory"


@pytest.mark.parametrize("operation", OPERATIONS)
def test_idle_channels_keep_no_more_than_they_are_charged(node, operation):
    node.declare(queue="q")
    connection = node.connect()
    with audited(node):
        OPERATIONS[operation](connection.channel(1))
        with contextlib.suppress(Failure):
            for number in range(2, CHANNELS):
                OPERATIONS[operation](connection.channel(number))


def test_many_stream_readers_with_a_small_prefetch_keep_no_more_than_they_are_charged(node):
    prefetch, readers = 1024, 250
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="s", durable=True, arguments={"x-queue-type": "stream"})
    for _ in range(prefetch):
        channel.publish("s")
    assert all(channel.outcomes(prefetch, PATIENCE_S))
    channels = [channel.connection.channel(number) for number in range(2, 2 + readers)]
    for reader in channels:
        call(reader, "basic.qos", prefetch_count=prefetch)
    socket = channel.connection.socket
    with audited(node):
        for reader in channels:
            reader.send("basic.consume", queue="s", arguments={"x-stream-offset": "first"})
        while select.select([socket], [], [], 1)[0] and socket.recv(MB):
            pass


def test_stream_readers_that_never_ack_keep_no_more_than_they_are_charged(node):
    """Other clients of the vhost can still read the stream, and open channels."""
    messages, readers = 20_000, 150
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="s", durable=True, arguments={"x-queue-type": "stream"})
    for _ in range(messages):
        channel.publish("s")
    while channel.expect("basic.ack", PATIENCE_S).delivery_tag < messages:
        pass
    call(channel, "basic.qos", prefetch_count=messages)
    consume = method_bytes(1, "basic.consume", queue="s", arguments={"x-stream-offset": "first"})
    socket, received = channel.connection.socket, 0
    with audited(node, other_bytes=UNACKED_STREAM_BYTES + READY_BYTES):
        channel.connection.send(consume * readers)
        while select.select([socket], [], [], 1)[0] and (data := socket.recv(MB)):
            received += len(data)
    assert received > 50 * messages, "the readers have received messages"

    other = node.channel()
    call(other, "basic.qos", prefetch_count=5000)
    other.consume("s", arguments={"x-stream-offset": "first"})
    for _ in range(5000):
        other.expect("basic.deliver", PATIENCE_S)
    for number in range(2, 200):
        other.connection.channel(number)
