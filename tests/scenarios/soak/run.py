#!/usr/bin/python3
"""Runs three nodes with all features under a steady load; the last line is 'N passed, N failed, N skipped'."""

import argparse
import collections
import functools
import pathlib
import signal
import subprocess
import sys
import time

import places  # noqa: F401  first, because it and `nodes` extend sys.path
import nodes
import flows
import levels
import served
from chores import chores

SAMPLE_EVERY_S = 5
FAULTS = 12  # four in each third of the run
LEVELS_FROM_MINUTES = 45  # a shorter run has not filled the WALs after a third
GAP_MAX_S = 60


def form(cluster):
    members = []
    for name in "abc":
        http, metrics = nodes.free_port(), nodes.free_port()
        members.append(served.Node(cluster, name, f"{served.STEADY}management.tcp.port = {http}\nprometheus.tcp.port = {metrics}\n"))
        members[-1].http_port, members[-1].metrics_port = http, metrics
    return served.start_all(cluster, members)


def disturb(members, number):
    """Stops or kills the second or third node, and starts it again. The first one keeps running, so that a leak adds up."""
    node, is_killed = members[1 + number % 2], number % 4 in (1, 2)
    print(f"{node.short} is {'killed' if is_killed else 'stopped'}", flush=True)
    node.kill() if is_killed else node.stop()
    nodes.wait_for(lambda: node.short not in (members[0].running() or node.short), within=60, what=f"{node.short} is down")
    node.start(within=60)
    node.cluster.await_running(*members)


def observe(members, seconds):
    """Returns the samples of each node."""
    samples, began, faults, minute = collections.defaultdict(list), time.monotonic(), 0, 0
    fault_count = min(FAULTS, int(seconds // 30))
    while (elapsed := time.monotonic() - began) < seconds:
        for node in members:
            assert node.alive(), f"{node.name} has ended: {node.last_words()}"
            samples[node].append(levels.sample(node))
        if elapsed >= minute * 60:
            for node in members:
                print(f"minute {minute}, {node.short}:", ", ".join(f"{key} {levels.text(key, value)}" for key, value in samples[node][-1].items()))
            sys.stdout.flush()
            minute += 1
        if elapsed / seconds * fault_count > faults + 0.5:
            disturb(members, faults)
            faults += 1
        time.sleep(SAMPLE_EVERY_S)
    return samples, faults


def check_flow(flow, ended_at):
    history = flow.history
    assert not history.errors, history.errors[0]
    nodes.wait_for(lambda: not history.lost(), within=flows.BACKLOG_PERIOD_S, what="all confirmed messages arrive")
    assert not history.unexpected(), f"nobody has published {history.unexpected()[:5]}"
    gap_s = max(flow.longest_gap_s, ended_at - flow.last_confirm)
    assert gap_s < GAP_MAX_S, f"no confirm for {gap_s:.0f} s"
    return f"{len(history.confirmed)} confirmed, {len(history.duplicates())} duplicates, longest time between confirms {gap_s:.1f} s"


def judge(name, check):
    try:
        outcome, text = ("PASS", check()) if check else ("SKIP", f"it needs {LEVELS_FROM_MINUTES} minutes")
    except AssertionError as error:
        outcome, text = "FAIL", error
    print(f"{outcome} {name} -- {text}", flush=True)
    return outcome


def soak(cluster, minutes):
    """Returns the count of each outcome."""
    members = form(cluster)
    all_flows, all_chores = flows.define(*members), chores(members)
    publishers = [flows.Publisher(flow, members[at % 3 :] + members[: at % 3]) for at, flow in enumerate(all_flows)]
    consumers = [flows.Consumer(flow, members) for flow in all_flows]
    for thread in publishers + consumers + all_chores:
        thread.start()
    samples, faults = observe(members, minutes * 60)
    ended_at = time.monotonic()
    outcomes = [judge(f"chore {chore.name}", chore.check) for chore in all_chores]
    for thread in all_chores + publishers:
        thread.ending.set()
    for thread in all_chores + publishers:
        thread.join()
    outcomes += [judge(f"flow {flow.name}", functools.partial(check_flow, flow, ended_at)) for flow in all_flows]
    for node in members:
        for measure in levels.RULES:
            check = functools.partial(levels.check, measure, samples[node]) if minutes >= LEVELS_FROM_MINUTES else None
            outcomes.append(judge(f"{measure} of {node.short}", check))
    confirmed, lost = sum(len(flow.history.confirmed) for flow in all_flows), sum(len(flow.history.lost()) for flow in all_flows)
    print(f"soak: {minutes:g} minutes, {faults} restarts, {confirmed:,} messages confirmed, {lost} lost")
    return collections.Counter(outcomes)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--bin", type=lambda path: pathlib.Path(path).resolve(), default=nodes.programs, help="directory of warren and warrenctl")
    options = parser.parse_args()
    nodes.programs = options.bin
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # leaves `with cluster`, which kills the nodes
    print("program:", subprocess.check_output([options.bin / "warren", "--version"], text=True).strip())
    with nodes.Cluster() as cluster:
        print(f"logs and data are in {cluster.folder}, and stay there after a failure", flush=True)
        count = soak(cluster, options.minutes)
        print("{PASS} passed, {FAIL} failed, {SKIP} skipped".format_map(count))
        if count["FAIL"]:
            sys.exit(1)


if __name__ == "__main__":
    main()
