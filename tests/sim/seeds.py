#!/usr/bin/env python3
"""Runs the simulators on all cores. The last line is 'N passed, N failed, N skipped'.

`run` checks seeds; a seed is a test. `mutants` checks that a simulator finds each mutant of tests/mutants, with a seed that has no
violation without the mutant. chosen_seeds.txt remembers these seeds.
"""

import argparse
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tomllib

HERE = pathlib.Path(__file__).resolve().parent
CHOSEN = HERE / "chosen_seeds.txt"
TABLES = HERE.parent / "mutants"
SIMULATORS = {
    "node": "warren-sim",
    "durable": "warren-sim --mix durable",
    "raft": "tests/cluster/raft/sim/raft-sim",
    "cluster": "cluster-sim",
    "membership": "cluster-sim --mix membership",
    "mirrors": "cluster-sim --mix mirrors",
    "failovers": "cluster-sim --mix failovers",
    "partitions": "cluster-sim --mix partitions",
    "registry": "cluster-sim --mix registry",
    "quorum": "cluster-sim --mix quorum",
    "disks": "cluster-sim --mix disks",
    "shovels": "cluster-sim --mix shovels",
    "swarm": "cluster-sim --mix swarm",
    "splits": "cluster-sim --mix splits",
    "forced": "cluster-sim --mix forced",
    "controls": "cluster-sim --mix controls",
    "elastic": "cluster-sim --mix elastic",
    "pauses": "cluster-sim --mix pauses",
    "overload": "cluster-sim --mix overload",
    "everyday": "cluster-sim --mix everyday",
    "remedies": "cluster-sim --mix remedies",
    "retries": "cluster-sim --mix retries",
}
# Seeds per simulator when the command line names none. They take one to two minutes of CPU time.
USUAL_COUNTS = {"node": 400, "raft": 400, "cluster": 120, "membership": 60, "mirrors": 80, "failovers": 30, "partitions": 30}
USUAL_COUNTS |= {"registry": 30, "quorum": 30, "disks": 50, "shovels": 40, "swarm": 260, "elastic": 90, "pauses": 200}
USUAL_COUNTS |= {"overload": 200, "everyday": 120, "retries": 150, "splits": 70, "forced": 40, "remedies": 100, "controls": 80}
# The most seeds that the search for one mutant tries.
SEARCHED_SEEDS_MAX = 6000
SEEDS_PER_PROCESS = 10


def command(directory, simulator, seed, count=1):
    program, *options = SIMULATORS[simulator].split()
    return [str(directory / program), *options, "--seed", str(seed), "--seeds", str(count)]


def violations(directory, simulator, first, count=1, mutant=None):
    """Returns {seed: what failed}. A process that crashes leaves its other seeds unchecked, so they are tried one by one."""
    environment = os.environ | {"WARREN_MUTANT": mutant or ""}
    words = command(directory, simulator, first, count)
    done = subprocess.run(words, env=environment, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode == 64:
        raise SystemExit(f"FAIL {' '.join(done.args)}: wrong options")
    if done.returncode == 0:
        return {}
    named = re.findall(r"^seed (\d+)\b(.*)", done.stdout, re.MULTILINE)
    if named and done.returncode == 1:
        return {int(seed): text for seed, text in reversed(named)}
    if count == 1:
        return {first: f": exit code {done.returncode}: {done.stderr[-3000:]}"}
    alone = {seed: text for one in range(first, first + count) for seed, text in violations(directory, simulator, one, 1, mutant).items()}
    return alone or {first: f": exit code {done.returncode} with the {count} seeds from here: {done.stderr[-3000:]}"}


def chosen_seeds():
    """Returns {mutant: (simulator, seed)}."""
    rows = (line.split() for line in CHOSEN.read_text().splitlines() if not line.startswith("#"))
    return {mutant: (simulator, int(seed)) for mutant, simulator, seed in rows}


def run(options, pool):
    counts = dict(word.split("=") for word in options.counts) or USUAL_COUNTS
    ranges = {name: range(options.first, options.first + max(1, int(int(count) * options.share))) for name, count in counts.items()}
    parts = [(name, seed, min(SEEDS_PER_PROCESS, seeds.stop - seed)) for name, seeds in ranges.items() for seed in seeds[::SEEDS_PER_PROCESS]]
    if options.chosen:
        parts += [(name, seed, 1) for name, seed in sorted(set(chosen_seeds().values())) if seed not in ranges.get(name, ())]
    failed = 0
    for (simulator, _, _), found in zip(parts, pool.map(lambda part: violations(options.directory, *part), parts)):
        for seed, text in found.items():
            print(f"FAIL {' '.join(command(options.directory, simulator, seed))}{text}", flush=True)
            failed += 1
    return sum(count for _, _, count in parts) - failed, failed


def find(directory, simulator, mutant, known):
    """Returns a seed that fails with the mutant and only with it, and what fails; or None. Tries the known seed first."""
    parts = [(known, 1)] if known else []
    parts += [(seed, SEEDS_PER_PROCESS) for seed in range(1, SEARCHED_SEEDS_MAX, SEEDS_PER_PROCESS)]
    for first, count in parts:
        for seed, text in sorted(violations(directory, simulator, first, count, mutant).items()):
            if not violations(directory, simulator, seed):
                return seed, text
    return None


def unit_tests_fail(directory, row, mutant=""):
    words = [str(directory / row["program"]), f"--test-case={row['test']}"]
    done = subprocess.run(words, env=os.environ | {"WARREN_MUTANT": mutant}, capture_output=True, check=False)
    return done.returncode != 0


def check_by_units(options):
    """Checks the mutants of units.toml. Returns the numbers of those that are found, and of the other ones."""
    results = []
    for mutant, row in tomllib.loads((TABLES / "units.toml").read_text()).items():
        if not re.search(options.only, mutant):
            continue
        is_found = unit_tests_fail(options.directory, row, mutant) and not unit_tests_fail(options.directory, row)
        print(f"PASS {mutant}: by a unit test" if is_found else f"FAIL {mutant} -- its unit test does not find it", flush=True)
        results.append(is_found)
    return results.count(True), results.count(False)


def mutants(options, pool):
    if not (options.directory.parent / f"{options.directory.name}-sources").is_dir():
        raise SystemExit(f"FAIL {options.directory} is no build with mutants; tools/build mutants makes one")
    tables = sorted(table for table in TABLES.glob("*.toml") if table.stem != "units")
    simulators = {mutant: table.stem for table in tables for mutant in tomllib.loads(table.read_text())}
    wanted = [mutant for mutant in simulators if re.search(options.only, mutant)]
    chosen = {mutant: row for mutant, row in chosen_seeds().items() if mutant in simulators}
    known = {mutant: seed for mutant, (_, seed) in chosen.items()}
    failed = 0
    for mutant, found in zip(wanted, pool.map(lambda one: find(options.directory, simulators[one], one, known.get(one)), wanted)):
        if found is None:
            print(f"FAIL {mutant} -- not found in {SEARCHED_SEEDS_MAX} seeds", flush=True)
            failed += 1
            continue
        seed, text = found
        chosen[mutant] = simulators[mutant], seed
        hint = "" if known.get(mutant) == seed else " (a new seed; --record keeps it)"
        print(f"PASS {mutant}{hint}: seed {seed}{text.strip()[:200]}", flush=True)
    if options.record:
        rows = (f"{mutant} {simulator} {seed}\n" for mutant, (simulator, seed) in sorted(chosen.items()))
        CHOSEN.write_text("# Mutant, simulator, and a seed that finds it. Written by: seeds.py mutants build/mutants --record\n" + "".join(rows))
    found_by_units, missed_by_units = check_by_units(options)
    return len(wanted) - failed + found_by_units, failed + missed_by_units


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    actions = parser.add_subparsers(required=True)
    of_run, of_mutants = actions.add_parser("run"), actions.add_parser("mutants")
    for action, function in (of_run, run), (of_mutants, mutants):
        action.set_defaults(function=function)
        action.add_argument("directory", type=pathlib.Path, help="of the build")
    of_run.add_argument("counts", nargs="*", metavar="SIMULATOR=SEEDS", help=f"simulators: {', '.join(SIMULATORS)}; default: some of each")
    of_run.add_argument("--share", type=float, default=1, help="multiplies the numbers of seeds (1)")
    of_run.add_argument("--first", type=int, default=1, help="the first seed (1)")
    of_run.add_argument("--chosen", action="store_true", help="add the seeds that find the mutants")
    of_mutants.add_argument("--only", default="", metavar="PATTERN", help="mutants whose name matches")
    of_mutants.add_argument("--record", action="store_true", help="write chosen_seeds.txt")
    options = parser.parse_args()
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        passed, failed = options.function(options, pool)
    print(f"{passed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
