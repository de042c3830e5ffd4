"""Measures how long a mirror takes to get in sync: after a network partition, and from nothing while the queue is in
use.

The nodes are in network namespaces, so that connections can be cut and their traffic counted.
"""

import argparse
import datetime
import json
import pathlib
import subprocess
import time

from tests.support.cluster import Cluster
from tests.support.mirrored import await_mirrors, fill, numbered, policy
from tests.support.network import cut, three_nodes
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

BODY = 1024
QUEUE = "m.0"  # as warren-perf names it
LONG = 300.0  # seconds


def perf(node, *words):
    command = [
        BUILD / "warren-perf",
        "--host",
        node.address,
        "--port",
        node.port,
        "--prefix",
        "m",
        "--keep",
        "--no-declare",
    ]
    command += [
        "--body",
        BODY,
        "--persistent",
        "--durable",
        "--consumers",
        0,
        "--confirms",
        1000,
        "--no-check",
        "--quiet",
        *words,
    ]
    return subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, text=True)


def result(process):
    return json.loads(process.communicate(timeout=LONG)[0])


def logged_at(node, text, since):
    """Returns the time of the first log line with this text after `since`, None if there is none yet."""
    for line in node.log().splitlines():
        if text in line:
            at = datetime.datetime.strptime(line[:23], "%Y-%m-%d %H:%M:%S.%f").replace(tzinfo=datetime.timezone.utc)
            if at.timestamp() > since:
                return at.timestamp()
    return None


def bytes_to(node):
    """Returns the bytes sent to the node's namespace so far."""
    bridge, number = node.space.rsplit("x", 1)
    return int(pathlib.Path(f"/sys/class/net/{bridge}h{number}/statistics/tx_bytes").read_text())


def measure_resync(messages, missed):
    """Measures the resync of a mirror that has missed some of many messages."""
    with Cluster() as cluster:
        a, b, c = three_nodes(cluster)
        policy(a, "all", ha_sync_mode="automatic")
        a.declare(queue=QUEUE, durable=True)
        await_mirrors(a, "a", "bc", queue=QUEUE)
        result(perf(a, "--count", messages, "--warmup", 0))
        await_mirrors(a, "a", "bc", queue=QUEUE)
        with cut((c, a), (c, b)):
            wait_for(lambda: a.running() == "ab", what="c is marked down")
            fill(a, numbered(missed, "x" * (BODY - 8)), QUEUE)
            healed = time.time()
            before = bytes_to(c)
        wait_for(
            lambda: logged_at(a, f"mirror on node {c.name} joined the in-sync set", healed),
            LONG,
            "c joined the in-sync set",
        )
        synced = logged_at(a, f"mirror on node {c.name} joined the in-sync set", healed)
        connected = logged_at(a, f"connected to node {c.name}", healed) or healed
        sent = bytes_to(c) - before
        print(
            f"of {messages} messages a mirror missed {missed}: in sync {(synced - healed) * 1000:.0f} ms after the cut, "
            f"{(synced - connected) * 1000:.0f} ms after its connection; {sent} bytes sent, {sent / (missed * BODY):.2f} x what it missed",
            flush=True,
        )


def measure_first_sync(messages, seconds):
    """Measures the first catch-up of a mirror while publishers continue."""
    with Cluster() as cluster:
        a, b, c = three_nodes(cluster)
        policy(a, "nodes", [a.name, b.name], ha_sync_mode="automatic")
        a.declare(queue=QUEUE, durable=True)
        await_mirrors(a, "a", "b", queue=QUEUE)
        result(perf(a, "--count", messages, "--warmup", 0))
        alone = result(perf(a, "--duration", seconds))["confirmed_per_s"]
        began = time.time()
        policy(a, "all", ha_sync_mode="automatic")
        meanwhile = result(perf(a, "--duration", seconds))["confirmed_per_s"]
        loaded = time.time()
        synced = wait_for(
            lambda: logged_at(a, f"mirror on node {c.name} joined the in-sync set", began),
            LONG,
            "c joined the in-sync set",
        )
        assert synced > loaded, (
            f"the mirror was in sync before the load ended: more than {messages} messages are needed"
        )
        # The cost of one more in-sync mirror is not part of the cost of catch-up.
        after = result(perf(a, "--duration", seconds))["confirmed_per_s"]
        print(
            f"the first sync of {messages} messages took {synced - began:.1f} s; of {alone:.0f} confirms per second "
            f"{meanwhile:.0f} were left meanwhile ({100 * (1 - meanwhile / alone):.0f} % fewer), "
            f"and {after:.0f} with this mirror in sync",
            flush=True,
        )


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--messages", type=int, default=1_000_000)
    options.add_argument("--missed", type=int, default=1000)
    options.add_argument("--seconds", type=float, default=5)
    options = options.parse_args()
    measure_resync(options.messages, options.missed)
    measure_first_sync(options.messages, options.seconds)


if __name__ == "__main__":
    main()
