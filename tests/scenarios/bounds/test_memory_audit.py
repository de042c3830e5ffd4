"""An audit of the memory accounting: whatever a tenant repeats, the node grows by at most twice its vhost's budgets.

Each operation is repeated at its largest size, so often that the bound is exceeded if the node keeps the request without
charging the vhost for it. The node may refuse the operation at any point.
"""

import contextlib
import select

import pytest

from tests.support.amqp.expectations import Failure
from tests.support.amqp.frames import method_bytes
from tests.support.paths import BUILD
from tests.support.tenant.products import MB, PATIENCE_S, call, confirming
from tests.support.waiting import wait_for

pytestmark = pytest.mark.skipif(BUILD.name in ("asan", "tsan"), reason="a sanitizer does not return memory")

WATERMARK_BYTES = 80 * MB
DEFINITION_BYTES = 2 * MB
# A quarter of the watermark for channels and consumers, and the definitions in both copies of the catalog.
BUDGET_BYTES = WATERMARK_BYTES // 4 + 2 * DEFINITION_BYTES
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
    settings = (f"vm_memory_high_watermark.absolute = {WATERMARK_BYTES}", f"vhost_definitions_max = {DEFINITION_BYTES}")
    return cluster.node("a", "--shards", "1", *cluster.configured(*settings)).start()


@contextlib.contextmanager
def audited(node):
    bound = node.memory() + 2 * BUDGET_BYTES
    yield
    wait_for(lambda: node.memory() <= bound, what=f"the node uses at most {bound // MB} MB")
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


def test_stream_readers_that_never_ack_keep_no_more_than_they_are_charged(node):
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
    with audited(node):
        channel.connection.send(consume * readers)
        while select.select([socket], [], [], 1)[0] and (data := socket.recv(MB)):
            received += len(data)
    assert received > 50 * messages, "the readers have received messages"
