"""The everyday events. Each function returns when its event is over."""

import contextlib
import dataclasses
import itertools
import os
import signal
import tempfile
import time
from collections.abc import Callable
from functools import partial

from tests.differential.everyday.table import COMPARED
from tests.support import network
from tests.support.cpu_quota import limited_to

LENGTHS_S = (1, 5, 20)
AWAY_S = 2  # between the end of a node and its start
OUTAGE_S = 8  # between a crash and the start
DECLARING_CUT_S, DECLARE_AFTER_S = 6, 1.5
SPLIT_S = 120  # twice net_ticktime, so both nodes of a pair continue alone for a minute
STRAIN_S = 8  # of a CPU quota or a busy disk
QUOTA_MS, QUOTA_PERIOD_MS = 2, 100  # the period is the default of Docker and Kubernetes
FILE_MIB = 512


@dataclasses.dataclass
class Event:
    name: str
    title: str
    description: str
    happen: Callable  # gets the Trial
    declares_queues: bool = False  # the queues do not exist before the event
    nodes_min: int = 2
    nodes_max: int = 3
    has_idle_node: bool = False  # node a is the affected one, and no client connects to it
    settings: tuple = ()  # lines of the configuration of both brokers
    known_worse: tuple = ()  # the columns in which a pair is worse than on RabbitMQ; see docs/known-issues.md


def pause(seconds, trial):
    pid = trial.broker.pid(trial.affected)
    os.kill(pid, signal.SIGSTOP)
    try:
        time.sleep(seconds)
    finally:
        os.kill(pid, signal.SIGCONT)


def isolated(trial):
    return network.cut(*((trial.affected, peer) for peer in trial.nodes[1:]))


def cut(seconds, trial):
    with isolated(trial):
        time.sleep(seconds)


def declarations_during_cut(trial):
    with isolated(trial):
        time.sleep(DECLARE_AFTER_S)
        trial.begin_flows()
        time.sleep(DECLARING_CUT_S - DECLARE_AFTER_S)


@contextlib.contextmanager
def restarting(trial, node):
    """Starts the node again after the block, which must end its process."""
    trial.stopping[node] = time.monotonic()
    yield
    node.start()
    del trial.stopping[node]
    trial.restarted.add(node)


def restart_node(trial, node):
    with restarting(trial, node):
        node.stop()
        time.sleep(AWAY_S)


def kill(trial):
    with restarting(trial, trial.affected):
        trial.affected.kill()
        time.sleep(OUTAGE_S)


def power_loss(trial):
    with restarting(trial, trial.affected), isolated(trial):
        trial.affected.lose_power()
        time.sleep(OUTAGE_S)


def reboot(trial, nodes):
    """The network fails first, so that no node reacts to the failure of another while they are killed in turn."""
    trial.stopping.update(dict.fromkeys(nodes, time.monotonic()))
    with network.cut(*itertools.combinations(trial.nodes, 2)):
        for node in nodes:
            node.lose_power()
        time.sleep(OUTAGE_S)
    trial.broker.start_together(nodes)
    trial.stopping.clear()
    trial.restarted.update(nodes)


def reboot_all(trial):
    trial.was_all_down = True
    reboot(trial, trial.nodes)


def reboot_others(trial):
    reboot(trial, trial.nodes[1:])


def two_absent(trial):
    with restarting(trial, trial.nodes[-1]):
        trial.nodes[-1].stop()
        time.sleep(AWAY_S)
        kill(trial)


def restart(trial):
    restart_node(trial, trial.affected)


def rolling_restart(trial):
    restart(trial)
    for node in trial.nodes[1:]:
        trial.await_cluster()
        trial.await_service()
        trial.await_replicas(node)
        restart_node(trial, node)


def cpu_quota(trial):
    with limited_to(trial.broker.pid(trial.affected), QUOTA_MS / QUOTA_PERIOD_MS, QUOTA_PERIOD_MS * 1000):
        time.sleep(STRAIN_S)


def busy_disk(trial):
    mebibyte = os.urandom(1 << 20)
    end = time.monotonic() + STRAIN_S
    while time.monotonic() < end:
        with tempfile.TemporaryFile(dir=trial.affected.directory, buffering=0) as file:
            for _ in range(FILE_MIB):
                file.write(mebibyte)
            os.fsync(file.fileno())


PAUSE = "One node is paused between `SIGSTOP` and `SIGCONT`, like a virtual machine during a snapshot."
CUT = "No packet passes between one node and its peers. Its clients still reach it."
RESTART = f"One node gets `SIGTERM`, and is started {AWAY_S} s after it has ended."
ROLLING = "Each node restarts in turn, as soon as all clients work and no replicated queue depends on it."
QUOTA = f"For {STRAIN_S} s, one node gets {QUOTA_MS} ms of CPU time in every {QUOTA_PERIOD_MS} ms."
DISK = f"For {STRAIN_S} s, another process writes and fsyncs files of {FILE_MIB} MiB on the disk of all nodes."
KILL = f"One node gets `SIGKILL`, and is started {OUTAGE_S} s later."
POWER = (
    f"One node is killed without its peers receiving another packet, and is started {OUTAGE_S} s later. "
    "Its own clients are disconnected at once, and its files keep their unsynced writes."
)
ABSENT = f"One node gets `SIGTERM`. {AWAY_S} s later the affected node is killed, and {OUTAGE_S} s after that both are started."
DECLARING = (
    f"One node is cut off for {DECLARING_CUT_S} s. All queues are declared {DECLARE_AFTER_S} s into the cut, "
    "and their clients begin as soon as the declaration is answered."
)
REBOOT = (
    f"lose power at once, and are started {OUTAGE_S} s later with a new boot id. "
    "Their clients are disconnected at once, and their files keep their unsynced writes."
)
SPLIT = f"No packet passes between the two nodes for {SPLIT_S} s. Both brokers use `{network.AUTOHEAL}`."
ONE_SIDE = f"{SPLIT} All clients connect to the second node, which is the ram node if there is one. Each node owns one of a row's two queues."
BOTH_SIDES = f"{SPLIT} Both nodes have clients."


def split(name, title, description, **options):
    happen = partial(cut, SPLIT_S)
    return Event(name, title, description, happen, nodes_max=2, settings=(network.AUTOHEAL,), known_worse=COMPARED, **options)


EVENTS = [
    *(Event(f"pause-{length}s", f"A pause of {length} s", PAUSE, partial(pause, length)) for length in LENGTHS_S),
    *(Event(f"cut-{length}s", f"A network cut of {length} s", CUT, partial(cut, length)) for length in LENGTHS_S),
    Event("declarations", "Declarations during a cut", DECLARING, declarations_during_cut, declares_queues=True),
    Event("cpu-quota", "A CPU quota", QUOTA, cpu_quota),
    Event("busy-disk", "A busy disk", DISK, busy_disk),
    Event("one-restart", "A restart", RESTART, restart),
    Event("rolling-restart", "A rolling restart", ROLLING, rolling_restart),
    Event("kill", "A kill", KILL, kill),
    Event("power-loss", "A power loss", POWER, power_loss),
    Event("two-absent", "Two absent nodes", ABSENT, two_absent, nodes_min=3),
    Event("reboot-others", "A reboot of the other hosts", f"All nodes except the affected one {REBOOT}", reboot_others),
    Event("reboot-all", "A reboot of all hosts", f"All nodes {REBOOT}", reboot_all, known_worse=("nacks",)),
    split("split-one-side", "A split with clients on one side", ONE_SIDE, has_idle_node=True),
    split("split-both-sides", "A split with clients on both sides", BOTH_SIDES),
]


def events_of(shape):
    return [event for event in EVENTS if event.nodes_min <= len(shape.nodes) <= event.nodes_max]
