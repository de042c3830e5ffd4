"""Measures dead-lettering on one node: a retry loop, and a backlog that expires at once.

Prints one JSON object per load. To compare two versions, run it in turns with WARREN_BUILD set to each build.
"""

import argparse
import json
import pathlib
import re
import subprocess
import time
from collections.abc import Callable

from tests.support.cluster import Cluster
from tests.support.paths import BUILD
from tests.support.tenant.products import call, confirming, count_of
from tests.support.waiting import wait_for

LONG_S = 600.0
DELIVER = b"\x00\x3c\x00\x3c"  # the class and method of basic.deliver
PREFETCH = 1000


def dying_into(target: str, **more: int) -> dict[str, object]:
    extra = {name.replace("_", "-"): value for name, value in more.items()}
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": target, **extra}


def fill(node, count: int, is_persistent: bool) -> None:
    """Publishes to the queue `q.0`."""
    words = ["--host", node.address, "--port", node.port, "--prefix", "q", "--no-declare", "--keep", "--no-check", "--quiet"]
    words += ["--consumers", 0, "--confirms", 1000, "--body", 100, "--count", count] + ["--persistent"] * is_persistent
    subprocess.run([BUILD / "warren-perf", *map(str, words)], check=True, stdout=subprocess.DEVNULL)


def cpu_s(node) -> float:
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")
    return sum(int(task.read_text().split()[0]) for task in tasks) / 1e9


def peak_mb(node) -> float:
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s*(\d+) kB", status)[0]) / 1024


def prepare_retry_loop(node, count: int, is_persistent: bool) -> Callable[[], None]:
    """A worker rejects each of 20,000 messages into a queue with a TTL, from which they return."""
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="q.0", durable=True, arguments=dying_into("wait"))
    call(channel, "queue.declare", queue="wait", durable=True, arguments=dying_into("q.0", x_message_ttl=10))
    fill(node, 20_000, is_persistent)
    call(channel, "basic.qos", prefetch_count=PREFETCH)

    # The deliveries are only counted, because decoding them would take longer than the broker's work.
    def run() -> None:
        channel.send("basic.consume", queue="q.0")
        received, tail = 0, b""
        while received < count:
            data = tail + channel.connection.socket.recv(1 << 20)
            tail = data[1 - len(DELIVER) :]
            if more := data.count(DELIVER):
                received += more
                channel.send("basic.nack", delivery_tag=0, multiple=True, requeue=False)

    return run


def prepare_expiry(node, count: int, is_persistent: bool) -> Callable[[], None]:
    """The node is paused until all messages have expired."""
    ttl_s = 2 + count / 200_000
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="dead", durable=True)
    call(channel, "queue.declare", queue="q.0", durable=True, arguments=dying_into("dead", x_message_ttl=int(ttl_s * 1000)))
    fill(node, count, is_persistent)
    assert count_of(channel, "dead") == 0, "the messages expire only after the last one is published"
    node.freeze()
    time.sleep(ttl_s)

    def run() -> None:
        node.thaw()
        wait_for(lambda: count_of(channel, "dead") == count, LONG_S, "all messages are dead-lettered")

    return run


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=1_000_000, help="rejections, and expiring messages")
    count = parser.parse_args().messages
    for load, prepare in (("retry loop", prepare_retry_loop), ("expiry", prepare_expiry)):
        for is_persistent in (True, False):
            with Cluster() as cluster:
                node = cluster.node("a", "--shards", "1").start()
                run = prepare(node, count, is_persistent)
                cpu_before, began = cpu_s(node), time.monotonic()
                run()
                figures = {"seconds": time.monotonic() - began, "cpu_s": cpu_s(node) - cpu_before, "peak_mb": peak_mb(node)}
                rounded = {name: round(value, 2) for name, value in figures.items()}
                print(json.dumps({"load": load, "persistent": is_persistent, **rounded}), flush=True)


if __name__ == "__main__":
    main()
