"""Measures idle quorum queues on three nodes: their memory and CPU time per node, and how soon all serve after their
owner is killed."""

import argparse
import os
import pathlib
import signal
import time

from tests.bench.figures.brokers import RabbitMQ, Warren, three_nodes
from tests.bench.figures.scenarios import QUORUM
from tests.support.amqp.fast import Client
from tests.support.waiting import wait_for

SETTLED_AFTER_S = 3
TIMEOUT_S = 300


def cpu_s(node):
    return (
        sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{node.pid}/task").glob("*/schedstat"))
        / 1e9
    )


def use_at_rest(members, seconds):
    """Returns the resident MB and the percentage of a core of each node."""
    time.sleep(SETTLED_AFTER_S)
    before = [cpu_s(node) for node in members]
    time.sleep(seconds)
    return [(node.resident_mb(), 100 * (cpu_s(node) - used) / seconds) for node, used in zip(members, before)]


def serve_again(owner, other, queues):
    """Kills the owner, and publishes to each queue until it confirms. Returns the seconds and the number of nacks."""
    client = Client(other)
    client.channel(1).call("confirm.select")
    waiting = {number + 1: client.content(1, "", f"idle.declared.{number}", b"x", {}) for number in range(queues)}
    last_tag, answered = queues, 0
    os.kill(owner.pid, signal.SIGKILL)
    killed_at = time.monotonic()
    client.socket.settimeout(TIMEOUT_S)
    client.send(b"".join(waiting.values()))
    while waiting:
        assert time.monotonic() < killed_at + TIMEOUT_S, f"{len(waiting)} queues do not confirm"
        for confirm in client.receive(1):
            for tag in range(answered + 1 if confirm.multiple else confirm.tag, confirm.tag + 1):
                if (frames := waiting.pop(tag, None)) and not confirm.ok:
                    last_tag += 1
                    waiting[last_tag] = frames
                    client.send(frames)
            answered = confirm.tag if confirm.multiple else answered
    return time.monotonic() - killed_at, last_tag - queues


def measure(name, start_node, queues, seconds):
    with three_nodes(start_node) as first:
        empty = use_at_rest(first.members, seconds)
        first.load(f"--prefix idle --declare-queues {queues} --durable {QUORUM} --keep --duration 0.1")
        wait_for(
            lambda: first.in_sync_members(f"idle.declared.{queues - 1}") == 3, TIMEOUT_S, "the members are in sync"
        )
        full = use_at_rest(first.members, seconds)
        memory = " / ".join(f"{(after[0] - before[0]) * 1024 / queues:.1f}" for before, after in zip(empty, full))
        cpu = (f"{max(share for _, share in use):.2f}" for use in (empty, full))
        took_s, nacked = serve_again(first, first.members[1], queues)
        print("| " + " | ".join((name, str(queues), memory, *cpu, f"{took_s:.2f}", str(nacked))) + " |", flush=True)


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--queues", type=int, default=10000, help="of Warren (10000)")
    options.add_argument(
        "--peer-queues", type=int, default=0, help="of RabbitMQ, as installed by tests/differential/install.sh (0)"
    )
    options.add_argument("--seconds", type=float, default=10, help="of each measurement of CPU time (10)")
    options = options.parse_args()
    print(
        "| broker | queues | KiB per queue on each node, owner first | CPU without the queues, % of a core | CPU with the queues, % of a core | failover time, s | nacked |"
    )
    print("| --- |" + " ---: |" * 6)
    measure("Warren", Warren, options.queues, options.seconds)
    if options.peer_queues:
        measure("RabbitMQ 3.13.7", RabbitMQ, options.peer_queues, options.seconds)


if __name__ == "__main__":
    main()
