"""Three nodes with all features under a steady load. `pytest -s` shows the progress."""

import collections
import contextlib
import dataclasses
import subprocess
import sys
import time

import pytest

from tests.support.fixtures import running_cluster
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.registry.nodes import STEADY, RegistryNode, start_all
from tests.support.soak import flows, levels
from tests.support.soak.chores import PAUSES_S, Chore
from tests.support.waiting import wait_for

SAMPLE_EVERY_S = 5
FAULTS = 12  # four in each third of the run
LEVELS_FROM_MINUTES = 45  # a shorter run has not filled the WALs after a third
GAP_MAX_S = 60

pytestmark = [pytest.mark.xdist_group("soak"), pytest.mark.timeout(0)]


def form(cluster):
    members = []
    for name in "abc":
        http, metrics = free_port(), free_port()
        members.append(
            RegistryNode(cluster, name, f"{STEADY}management.tcp.port = {http}\nprometheus.tcp.port = {metrics}\n")
        )
        members[-1].http_port, members[-1].metrics_port = http, metrics
    return start_all(cluster, members)


def disturb(members, number):
    """Stops or kills the second or third node, and starts it again.

    The first one keeps running, so that a leak adds up.
    """
    node, is_killed = members[1 + number % 2], number % 4 in (1, 2)
    print(f"{node.short} is {'killed' if is_killed else 'stopped'}", flush=True)
    node.kill() if is_killed else node.stop()
    wait_for(lambda: node.short not in (members[0].running() or node.short), within=60, what=f"{node.short} is down")
    node.start(within=60)
    node.cluster.await_running(*members)


def observe(members, seconds):
    """Returns the samples of each node, and the number of restarts."""
    samples, began, faults, minute = collections.defaultdict(list), time.monotonic(), 0, 0
    fault_count = min(FAULTS, int(seconds // 30))
    while (elapsed := time.monotonic() - began) < seconds:
        for node in members:
            assert node.alive(), f"{node.name} has ended: {node.last_words()}"
            samples[node.short].append(levels.sample(node))
        if elapsed >= minute * 60:
            for node in members:
                print(
                    f"minute {minute}, {node.short}:",
                    ", ".join(f"{key} {levels.text(key, value)}" for key, value in samples[node.short][-1].items()),
                )
            sys.stdout.flush()
            minute += 1
        if elapsed / seconds * fault_count > faults + 0.5:
            disturb(members, faults)
            faults += 1
        time.sleep(SAMPLE_EVERY_S)
    return samples, faults


@dataclasses.dataclass
class Soak:
    """A run whose publishers and chores have ended. The consumers continue."""

    minutes: float
    restarts: int
    ended_at: float
    flows: dict  # by name
    chores: dict  # by function
    samples: dict  # by the short name of the node


@pytest.fixture(scope="module")
def soak(request):
    minutes = request.config.getoption("minutes") or 60
    with running_cluster(request) as cluster:
        print(f"logs and data are in {cluster.directory}, and stay there after a failure", flush=True)
        members = form(cluster)
        flows.define(*members)
        all_flows = flows.new_flows()
        chores = {function: Chore(function, members, pause_s) for function, pause_s in PAUSES_S.items()}
        publishers = [flows.Publisher(flow, members[at % 3 :] + members[: at % 3]) for at, flow in enumerate(all_flows)]
        consumers = [flows.Consumer(flow, members) for flow in all_flows]
        for thread in (*publishers, *consumers, *chores.values()):
            thread.start()
        samples, restarts = observe(members, minutes * 60)
        ended_at = time.monotonic()
        for thread in (*publishers, *chores.values()):
            thread.ending.set()
        for thread in (*publishers, *chores.values()):
            thread.join()
        yield Soak(minutes, restarts, ended_at, {flow.name: flow for flow in all_flows}, chores, samples)


@pytest.mark.parametrize("function", PAUSES_S)
def test_chore_succeeds(soak, function, record_property):
    record_property("result", soak.chores[function].check())


@pytest.mark.parametrize("name", [flow.name for flow in flows.new_flows()])
def test_flow_loses_nothing(soak, name, record_property):
    flow = soak.flows[name]
    history = flow.history
    assert history.errors == []
    wait_for(lambda: not history.lost(), within=flows.BACKLOG_PERIOD_S, what="all confirmed messages arrive")
    assert history.unexpected() == []
    gap_s = max(flow.longest_gap_s, soak.ended_at - flow.last_confirm)
    assert gap_s < GAP_MAX_S, f"no confirm for {gap_s:.0f} s"
    record_property("result", f"{history.summary()}; longest time between confirms {gap_s:.1f} s")


@pytest.mark.parametrize("measure", levels.RULES)
@pytest.mark.parametrize("node", "abc")
def test_use_levels_off(soak, node, measure, record_property):
    if soak.minutes < LEVELS_FROM_MINUTES:
        pytest.skip(f"needs {LEVELS_FROM_MINUTES} minutes")
    thirds = levels.thirds(measure, soak.samples[node])
    record_property("result", ", ".join(levels.text(measure, value) for value in thirds))
    assert thirds[2] <= levels.limit_after(measure, thirds[1]), "it still grows"


def test_no_message_is_lost_in_total(soak, record_property):
    """Its result is the summary in docs/reference/reliability.md."""
    histories = [flow.history for flow in soak.flows.values()]
    with contextlib.suppress(AssertionError):  # the summary counts what has not arrived
        wait_for(lambda: not any(history.lost() for history in histories), within=flows.BACKLOG_PERIOD_S)
    confirmed = sum(len(history.confirmed) for history in histories)
    lost = sum(len(history.lost()) for history in histories)
    program = subprocess.check_output([BUILD / "warren", "--version"], text=True).strip()
    totals = f"{soak.minutes:g} minutes, {soak.restarts} restarts, {confirmed:,} messages confirmed, {lost} lost"
    record_property("result", f"With {program}: {totals}.")
    assert lost == 0
