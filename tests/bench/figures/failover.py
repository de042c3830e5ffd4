"""Measures how long a mirrored or quorum queue confirms nothing after its owner's node is killed, in Warren and in
RabbitMQ 3.13.7.

The publisher and the consumer are at the two other nodes. The gap ends with the first confirm of a message that was
published after the kill. Fails if Warren nacks a message, loses one or enqueues one twice, or if its median gap is not
the shorter one.
"""

import argparse
import dataclasses
import functools
import itertools
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import time

from tests.bench.figures.brokers import RabbitMQ, Warren, mirrored
from tests.support.amqp.fast import Client
from tests.support.load import Consumer, History, Publisher
from tests.support.paths import ROOT
from tests.support.waiting import wait_for

CONFIRMS_BEFORE = 100
PAUSE_MAX_S = 10  # a longer pause is reported as this
QUEUE_NUMBERS = itertools.count()


@dataclasses.dataclass
class Failover:
    gap_ms: float
    nacked: int
    lost: int
    repeated: int  # delivered twice without the redelivered flag


def queue_in_use(owner, publishing, consuming, is_quorum):
    """Declares a queue with three replicas. Returns its name, and its running publisher and consumer."""
    queue, history = f"failover{next(QUEUE_NUMBERS)}", History()
    client = Client(owner)
    client.channel(1).call(
        "queue.declare", queue=queue, durable=True, arguments={"x-queue-type": "quorum"} if is_quorum else {}
    )
    client.close_socket()
    wait_for(
        lambda: owner.in_sync_members(queue) == 3 if is_quorum else owner.in_sync_mirrors(queue) == 2,
        60,
        "the replicas are in sync",
    )
    publisher, consumer = (
        Publisher(history, [publishing], queue, 0, window=1000, rate=1000.0),
        Consumer(history, [consuming], queue),
    )
    publisher.start()
    consumer.start()
    wait_for(lambda: len(history.confirmed) > CONFIRMS_BEFORE, what="messages flow")
    return queue, publisher, consumer


def delete_queue(node, queue):
    client = Client(node)
    client.channel(1).call("queue.delete", queue=queue)
    client.close_socket()


def node_that(first, is_leader):
    """Returns the Raft leader or another node, and the remaining nodes."""
    chosen = wait_for(
        lambda: next((node for node in first.members if node.is_leader() == is_leader), None), what="a leader"
    )
    return chosen, [node for node in first.members if node is not chosen]


def member_pause_ms(first, is_leader, stop):
    """The longest wait for a confirm of a quorum queue when a member other than the owner is killed or frozen."""
    member, (owner, other) = node_that(first, is_leader and isinstance(first, Warren))
    queue, publisher, consumer = queue_in_use(owner, owner, other, is_quorum=True)
    publisher.slowest = 0.0
    os.kill(member.pid, stop)
    stopped_at = time.monotonic()
    wait_for(
        lambda: publisher.history.first_confirm(stopped_at + 0.2) or time.monotonic() > stopped_at + PAUSE_MAX_S, 60
    )
    pause_s = publisher.slowest if publisher.history.first_confirm(stopped_at + 0.2) else PAUSE_MAX_S
    if stop == signal.SIGSTOP:
        os.kill(member.pid, signal.SIGCONT)
    publisher.finish()
    consumer.finish()
    if stop != signal.SIGSTOP:
        member.restart()
    wait_for(lambda: owner.in_sync_members(queue) == 3, 60, "the member is back")
    delete_queue(owner, queue)
    return pause_s * 1000


def fail_over(owner, others, stop=signal.SIGKILL, is_quorum=False):
    """Declares a queue at `owner`, and ends that node while the queue is in use.

    The node is running again afterwards.
    """
    queue, publisher, consumer = queue_in_use(owner, others[0], others[-1], is_quorum)
    history = publisher.history
    os.kill(owner.pid, stop)
    stopped_at = time.monotonic()
    confirmed_at = wait_for(lambda: history.first_confirm(stopped_at), 60, "a confirm")
    wait_for(lambda: not pathlib.Path(f"/proc/{owner.pid}/exe").exists(), 60, "the node has ended")
    publisher.finish()
    deadline = time.monotonic() + 10
    wait_for(lambda: not history.lost() or time.monotonic() > deadline, 20, "the consumer has all messages")
    consumer.finish()
    repeated = sum(count > 1 for count in history.unflagged.values())
    delete_queue(others[0], queue)
    owner.restart()
    return Failover(
        (confirmed_at - stopped_at) * 1000, history.nacked + len(history.errors), len(history.lost()), repeated
    )


def fail_over_at(first, is_leader, stop=signal.SIGKILL, is_quorum=False):
    """The owner is the Raft leader or another node."""
    return fail_over(*node_that(first, is_leader), stop, is_quorum)


def report(name, failovers):
    """Prints a row, and returns the median gap."""
    gaps = sorted(one.gap_ms for one in failovers)
    counts = (sum(getattr(one, count) for one in failovers) for count in ("nacked", "lost", "repeated"))
    cells = name, len(gaps), f"{statistics.median(gaps):.0f}", f"{gaps[len(gaps) * 99 // 100]:.0f}", *counts
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)
    return statistics.median(gaps)


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--times", type=int, default=50, help="kills of Warren, half of them of the Raft leader (50)")
    options.add_argument(
        "--peer-times", type=int, default=10, help="kills of RabbitMQ, and orderly stops of Warren (10)"
    )
    options.add_argument("--quorum", action="store_true", help="a quorum queue instead of a mirrored one")
    options = options.parse_args()
    end_owner = functools.partial(fail_over_at, is_quorum=options.quorum)
    print(
        "| how the owner stops | runs | p50 gap, ms | p99 gap, ms | nacked | lost | duplicated |\n| --- |"
        + " ---: |" * 6
    )
    with mirrored(Warren) as first:
        kills = [end_owner(first, number % 2 == 0) for number in range(options.times)]
        median_ms = report("Warren, `kill -9`", kills)
        report("Warren, `kill -9`, only the runs in which the owner is the Raft leader", kills[::2])
        if options.peer_times:
            report(
                "Warren, graceful shutdown",
                [end_owner(first, n % 2 == 0, signal.SIGTERM) for n in range(options.peer_times)],
            )
    is_good = not any(one.nacked or one.lost or one.repeated for one in kills)
    if options.peer_times:
        subprocess.run([ROOT / "tests/differential/install.sh"], check=True)
        with mirrored(RabbitMQ) as first:
            is_good &= median_ms < report(
                "RabbitMQ 3.13.7, `kill -9`", [end_owner(first, False) for _ in range(options.peer_times)]
            )
    return int(not is_good)


if __name__ == "__main__":
    sys.exit(main())
