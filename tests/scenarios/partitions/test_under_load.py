"""Real clients publish and consume while slots, partitions and nodes change.

Each program gets a port and a name, publishes b'NAME NUMBER KEY' and consumes, until its connection fails. It prints
'confirmed BODY', and before each ack 'delivered NANOSECONDS FLAG BODY' with the monotonic clock of the machine.
"""

import collections
import itertools
import pathlib
import random
import subprocess
import threading
import time

from tests.support.api import Api
from tests.support.mirrored import policy
from tests.support.operated import HOST, operated
from tests.support.partitioned import SLOTS, await_rest, declare, partitions
from tests.support.paths import CACHE
from tests.support.requirements import require_file, require_programs
from tests.support.waiting import wait_for

PROGRAMS = pathlib.Path(__file__).with_name("programs")
MOVES, KILLS = 500, 5


def commands(directory):
    require_programs("javac", "java", "node")
    for name in ("java", "amqplib-0.10.9"):
        require_file(CACHE / name, "tests/clients/install.sh")
    jars = f"{CACHE}/java/*"
    subprocess.run(["javac", "-cp", jars, "-d", directory, PROGRAMS / "Keyed.java"], check=True)
    return {
        "pika": ["/usr/bin/python3", PROGRAMS / "keyed.py"],
        "java": ["java", "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}:{directory}", "Keyed"],
        "amqplib": ["env", f"NODE_PATH={CACHE}/amqplib-0.10.9/node_modules", "node", PROGRAMS / "keyed.js"],
    }


class Client(threading.Thread):
    """Runs a program, and again at the next node when it ends."""

    def __init__(self, name, command, members):
        super().__init__(daemon=True, name=name)
        self.command, self.members = command, members
        self.confirmed, self.delivered, self.process, self.is_ending = [], [], None, False

    def run(self):
        for run, node in enumerate(itertools.cycle(self.members)):
            words = [*self.command, str(node.port), f"{self.name}{run}"]
            self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
            if self.is_ending:
                self.process.kill()
            for line in self.process.stdout:
                kind, *fields = line.split()
                if line.endswith("\n"):
                    (self.confirmed if kind == "confirmed" else self.delivered).append(tuple(fields))
            self.process.wait()
            if self.is_ending:
                return

    def end(self):
        self.is_ending = True
        if self.process:
            self.process.kill()
        self.join()


def await_progress(clients):
    counts = [(len(client.confirmed), len(client.delivered)) for client in clients]
    wait_for(
        lambda: all(
            len(one.confirmed) > old[0] + 20 and len(one.delivered) > old[1] for one, old in zip(clients, counts)
        ),
        60,
        "all clients work",
    )


def check(confirmed, deliveries):
    first, unflagged = {}, collections.Counter()
    for at, flag, *body in sorted(deliveries, key=lambda one: int(one[0])):
        first.setdefault(tuple(body), int(at))
        unflagged[tuple(body)] += flag == "first"
    assert [body for body, count in unflagged.items() if count > 1] == []
    last = {}
    for body in sorted(confirmed, key=lambda one: int(one[1])):
        earlier = last.get((body[0], body[2]), body)
        assert first[earlier] <= first[body], f"{body} came before {earlier}"
        last[body[0], body[2]] = body


def test_clients_keep_their_order_through_all_changes(cluster):
    """500 moves of slots, 4 to 12 partitions and back, a join and five kills: no loss, no unflagged repeat, no key
    out of order."""
    members, rng = operated(cluster, ("a", "b", "c")), random.Random(1)
    policy(members[0], "exactly", 2, pattern="^q$", ha_sync_mode="automatic")
    declare(members[0], 4)
    clients = [
        Client(name, words, members[turn:] + members[:turn])
        for turn, (name, words) in enumerate(commands(cluster.directory).items())
    ]
    for client in clients:
        client.start()
        cluster.cleanup.callback(client.end)
        cluster.cleanup.callback(client.end)
    for number, count in enumerate((4, 12, 12, 12, 4)):
        api = Api(members[(number + 1) % 3])
        api.put("queues/%2F/q/partitions", {"count": count}, 204)
        if number == 2:
            members.append(cluster.node("d"))
            members[-1].name = f"d@{HOST}"
            members[-1].start("--join", f"{HOST}:{api.node.cluster_port}")
            api.post("rebalance/queues", status=204)
        await_progress(clients)
        for move in range(MOVES // KILLS):
            first = rng.randrange(SLOTS)
            api.post(
                "queues/%2F/q/slots",
                {"slots": f"{first}-{min(first + 999, SLOTS - 1)}", "partition": rng.randrange(count)},
                204,
            )
            if move == MOVES // KILLS // 2:
                wait_for(
                    lambda api=api: all(row["synchronised_mirrors"] for row in partitions(api.node)),
                    what="all mirrors are in sync",
                )
                members[number % 3].kill()
                cluster.await_running(*(node for node in members if node.alive()))
            time.sleep(0.005)  # paces the moves, so that messages flow between them
        members[number % 3].start()
        cluster.await_running(*members)
    await_progress(clients)
    assert f"d@{HOST}" in {row["node"] for row in await_rest(members[0])}
    confirmed = {body for client in clients for body in list(client.confirmed)}
    wait_for(
        lambda: confirmed <= {one[2:] for client in clients for one in list(client.delivered)},
        what="nothing confirmed is lost",
    )
    check(confirmed, [one for client in clients for one in list(client.delivered)])
