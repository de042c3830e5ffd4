"""Measures delayed messages: memory while they are held, the start after kill -9, and their lateness. Prints table
rows.

The messages become due at a steady rate, in the order of publishing or in a random one. Fails if one is early or
missing.
"""

import argparse
import contextlib
import json
import os
import random
import re
import signal
import struct
import time
from array import array

from tests.bench.figures.brokers import Warren, three_nodes
from tests.support.amqp.connection import Connection
from tests.support.waiting import wait_for

BATCH_BYTES = 512 << 10  # the time that a batch takes to arrive counts as lateness
DUE_MARKER = re.compile(rb"<due (\d{17}) (\d{10})>")
DUE_MARKER_BYTES = 34


def open_channel(node):
    return Connection((node.host, node.port)).open().channel()


def frame(kind, payload):
    return struct.pack(">BHI", kind, 1, len(payload)) + payload + b"\xce"


def now_us():
    return time.monotonic_ns() // 1000


def fill(node, ranks, first_due_us, options):
    """Publishes frames that are made here, because a client library would take longer than the broker."""
    channel = open_channel(node)
    channel.exchange("x-delayed-message", exchange="x", durable=True, arguments={"x-delayed-type": "fanout"})
    channel.bind(channel.queue(queue="q", durable=True), "x")
    channel.call("tx.select")
    header = struct.pack(">HHQHI", 60, 0, options.body, 0x3000, 13) + b"\x07x-delayIDDDD\x02"
    whole = (
        frame(1, b"\0\x3c\0\x28\0\0\x01x\0\0")
        + frame(2, header)
        + frame(3, (b"S" * DUE_MARKER_BYTES).ljust(options.body, b"."))
    )
    template = whole.replace(b"%", b"%%").replace(b"DDDD", b"%b").replace(b"S" * DUE_MARKER_BYTES, b"<due %017d %010d>")
    batch = 1 + BATCH_BYTES // len(whole)
    for begin in range(0, len(ranks), batch):
        sent = now_us()
        assert sent < first_due_us, "publishing takes longer than --lead"
        delays = (
            (rank, (first_due_us - sent) // 1000 + 1 + rank * 1000 // options.rate)
            for rank in ranks[begin : begin + batch]
        )
        channel.connection.send(
            b"".join(template % (struct.pack(">i", ms), sent + ms * 1000, rank) for rank, ms in delays)
        )
        channel.call("tx.commit")


def lateness_ms(node, count, timeout_s):
    """Of the first messages, ascending. It counts from before the publish to the arrival at a consumer."""
    channel = open_channel(node)
    channel.send("basic.consume", queue="q", no_ack=True)
    stream = channel.connection.socket
    stream.settimeout(timeout_s)
    found, rest = {}, b""
    while len(found) < count:
        more = stream.recv(1 << 20)
        assert more, "the node has closed the connection"
        data, arrived = rest + more, now_us()
        found.update((rank, (arrived - int(due)) / 1000) for due, rank in DUE_MARKER.findall(data) if int(rank) < count)
        rest = data[1 - DUE_MARKER_BYTES :]
    return sorted(found.values())


def held(node):
    with contextlib.suppress(RuntimeError):
        return json.loads(node.ctl("list_delayed", "--formatter", "json"))[0]["messages_delayed"]


def measure(first, nodes, order, options):
    def report(meaning, value):
        print(f"| {options.messages:,} delayed messages, {order}: {meaning} | {value} |", flush=True)

    ranks = array("I", range(options.messages))
    if order == "random":
        random.Random(1).shuffle(ranks)
    began = now_us()
    lead_s = options.lead or 10 + options.messages * len(nodes) // 50_000
    fill(first, ranks, began + lead_s * 1_000_000, options)
    report("publishing throughput", f"{options.messages * 1e6 / (now_us() - began):,.0f} /s")
    report("highest memory use of a node", f"{max(node.resident_mb() for node in nodes):.0f} MB")
    os.kill(first.pid, signal.SIGKILL)
    os.waitid(os.P_PID, first.pid, os.WEXITED | os.WNOWAIT)
    killed = time.monotonic()
    first.restart()
    wait_for(lambda: held(first) == options.messages, 60, "all messages")
    report("restart time after kill -9, until all messages are counted", f"{time.monotonic() - killed:.2f} s")
    late = lateness_ms(first, min(options.messages, options.rate * options.seconds), lead_s + 30)
    report(
        f"lateness at {options.rate:,} messages/s: p50, p99, maximum",
        f"{late[len(late) // 2]:.0f}, {late[len(late) * 99 // 100]:.0f}, {late[-1]:.0f} ms",
    )
    report("highest memory use after delivery", f"{max(node.resident_mb() for node in nodes):.0f} MB")
    assert late[0] >= 0, f"a message was {-late[0]} ms early"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=10_000_000)
    parser.add_argument("--body", type=int, default=1024, help=f"bytes, at least {DUE_MARKER_BYTES}")
    parser.add_argument("--rate", type=int, default=10_000, help="messages that become due per second")
    parser.add_argument("--seconds", type=int, default=30, help="for which lateness is measured")
    parser.add_argument("--lead", type=int, help="seconds until the first message is due")
    parser.add_argument("--order", nargs="+", choices=("ascending", "random"), default=("ascending", "random"))
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=1)
    options = parser.parse_args()
    start = Warren
    for order in options.order:
        with start() if options.nodes == 1 else three_nodes(start) as first:
            measure(first, [first] if options.nodes == 1 else first.members, order, options)


if __name__ == "__main__":
    main()
