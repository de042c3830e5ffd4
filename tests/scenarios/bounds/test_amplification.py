"""A small input must not cause much work, or a large message, by being repeated or by colliding in a table."""

import itertools
import pathlib

from tests.support.tenant.products import PATIENCE_S, call, confirming, count_of
from tests.support.waiting import wait_for

ADDED_BYTES_MAX = 64 << 10
WORD = 1 << 64


def cpu_ticks(node):
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return int(fields[11]) + int(fields[12])


def names_with_one_stable_hash(count):
    """Returns names of 16 ASCII characters for which hash_text() in base/hash.hpp has the same result."""

    def fold_product(a, b):
        high, low = divmod(a * b, WORD)
        return high ^ low

    odd, other = 0x9E3779B97F4A7C15, 0xE7037ED1A0B428DB
    initial_state = fold_product(odd, 16 ^ other)

    def name_beginning_with(first_word):
        # The second word equals the state after the first, and so cancels it.
        state = fold_product(initial_state ^ int.from_bytes(first_word, "little") ^ other, odd)
        return first_word + state.to_bytes(8, "little")

    candidates = (name_beginning_with(b"%08d" % number) for number in itertools.count())
    return [name.decode() for name in itertools.islice(filter(bytes.isascii, candidates), count)]


def declare_chain(channel, length):
    """Declares queues in which every message expires into the next one, and returns the name of the last."""
    for number in range(length + 1):
        expiry = {"x-message-ttl": 0, "x-dead-letter-exchange": f"x{number + 1}"}
        call(channel, "exchange.declare", exchange=f"x{number}", type="fanout")
        call(channel, "queue.declare", queue=f"q{number}", arguments=expiry if number < length else {})
        call(channel, "queue.bind", queue=f"q{number}", exchange=f"x{number}")
    return f"q{length}"


def test_crafted_header_names_cost_no_more_than_ordinary_ones(cluster):
    node = cluster.node("a", "--shards", "1").start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="q")
    call(channel, "queue.bind", queue="q", exchange="amq.headers", arguments={"wanted": 1})

    def cost_of(names):
        before = cpu_ticks(node)
        for _ in range(100):
            channel.publish("", b"", exchange="amq.headers", headers=dict.fromkeys(names))
            channel.expect("basic.ack", PATIENCE_S)
        return cpu_ticks(node) - before

    count = 5000
    ordinary = cost_of([f"{number:016}" for number in range(count)])
    assert cost_of(names_with_one_stable_hash(count)) < 5 * ordinary + 10


def test_copies_are_not_repeated_in_every_entry_of_the_death_history(cluster):
    node = cluster.node("a").start()
    channel = confirming(node, {})
    last = declare_chain(channel, 70)
    copies = ["k"] * 10_000
    channel.publish("key", b"", exchange="x0", headers={"CC": copies})
    channel.expect("basic.ack")
    wait_for(lambda: count_of(channel, last) == 1, PATIENCE_S, "the message reaches the end of the chain")
    headers = channel.get(last).properties["headers"]
    assert headers["CC"] == copies
    assert [death["queue"] for death in headers["x-death"]] == [f"q{number}" for number in reversed(range(70))]
    assert sum(5 + len(key) for death in headers["x-death"] for key in death["routing-keys"]) < ADDED_BYTES_MAX


def test_a_chain_too_long_for_the_death_history_counts_as_a_cycle(cluster):
    node = cluster.node("a").start()
    channel = confirming(node, {})
    last = declare_chain(channel, 250)
    channel.publish("k" * 255, b"", exchange="x0")
    channel.expect("basic.ack")
    wait_for(lambda: "dead_letter_cycle" in node.log(), PATIENCE_S, "the loss is logged")
    assert count_of(channel, last) == 0


def test_a_trace_message_lists_a_bounded_number_of_queues(cluster):
    node = cluster.node("a").start()
    channel = confirming(node, {})
    for number in range(600):
        name = f"{number:0250}"
        call(channel, "queue.declare", queue=name)
        call(channel, "queue.bind", queue=name, exchange="amq.fanout")
    call(channel, "queue.declare", queue="trace")
    call(channel, "queue.bind", queue="trace", exchange="amq.rabbitmq.trace", routing_key="publish.#")
    node.ctl("trace_on")
    channel.publish("", b"", exchange="amq.fanout")
    channel.expect("basic.ack")
    wait_for(lambda: count_of(channel, "trace") == 1)
    listed = channel.get("trace").properties["headers"]["routed_queues"]
    assert 0 < sum(map(len, listed)) < ADDED_BYTES_MAX
