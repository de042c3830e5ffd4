"""The steps of tools/test. Earlier ones start first."""

import os
import subprocess

from schedule import Lane, Step

LANES = {
    "install": Lane(width=1, niceness=0),
    "build": Lane(width=1, niceness=19),
    "compute": Lane(width=os.cpu_count(), niceness=19),
    "nodes": Lane(width=2, niceness=0),  # of SCENARIO_JOBS scenarios each
}
SCENARIO_JOBS = 4
UNIT_PROGRAMS = [f"tests/{name}-tests" for name in ("base", "broker", "cluster", "manage", "shard", "server")]
THREADED_PROGRAMS = [f"tests/{name}-tests" for name in ("base", "shard", "server")]  # the others test state machines
SIMULATORS = "warren-sim cluster-sim tests/cluster/raft/sim/raft-sim"


def build(name, kind, targets):
    return Step(name, f"tools/build {kind} {targets}", "build", limit_s=3600)


def units(name, kind, needs, programs=UNIT_PROGRAMS, only=""):
    paths = " ".join(f"build/{kind}/{program}" for program in programs)
    return Step(name, f"{only and f'UNIT_FILTER={only} '}tests/run_units.sh {paths}", "compute", (needs,), limit_s=1800)


def seeds(name, kind, needs, share=1, first=1, options=""):
    return Step(name, f"tests/sim/seeds.py run build/{kind} --first {first} --share {share} {options}", "compute", (needs,), limit_s=1800)


def live(name, command, *needs):
    return Step(name, command, "nodes", ("build", "install", *needs), limit_s=1200)


def scenarios(folder, *needs):
    return live(folder, f"CLUSTER_PATIENCE=5 tests/scenarios/{folder}/run.py --jobs {SCENARIO_JOBS}", *needs)


def first_fresh_seed():
    """Depends on the commit, so that a failure can be repeated, and the next commit tries other seeds."""
    commit = subprocess.run(["git", "rev-parse", "HEAD"], capture_output=True, text=True, check=False).stdout
    return 1_000_000 + int(commit[:7] or "0", 16)


def basic(has_units):
    """One build without sanitizers, which tools/run shares. Without `has_units`, continuous() is left to run the unit tests."""
    unit_steps = [build("build-units", "release", " ".join(UNIT_PROGRAMS)), units("units", "release", "build-units")]
    return [
        Step("install", "tools/install clang-format-14 node-typescript python3-pika procps iproute2 openssl", "install"),
        build("build", "release", "warren warrenctl"),
        build("build-simulators", "release", SIMULATORS),
        scenarios("mirror"),
        scenarios("cluster"),
        live("conformance", "tests/conformance/run.py --shards 3"),
        live("pika", "tests/clients/run.py --no-install --only '^pika$'"),
        seeds("seeds", "release", "build-simulators", options="--chosen"),
        Step("check", "tools/check", "compute", ("install",)),
        *(unit_steps if has_units else []),
    ]


def continuous():
    clients, operators = "install-clients", "install-operators"
    return [
        Step(clients, "tools/install e2fsprogs && tests/clients/install.sh", "install"),
        Step(operators, "tests/scenarios/operators/install.sh", "install"),
        Step("install-registry", "tests/scenarios/registry/install.sh", "install"),
        Step("install-care", "tests/scenarios/care/install.sh", "install"),
        Step("install-clang", "tools/install clang-16 libclang-rt-16-dev mold", "install"),
        build("build-tools", "release", "warren-perf warren-logdump tests/bench/bench-stages"),
        Step("build-asan", f"tools/build asan fuzz-replays {' '.join(UNIT_PROGRAMS)}", "build", ("install-clang",), 3600),
        live("clients", "tests/clients/run.py --no-install --only '^(?!pika$)'", clients),
        scenarios("partitions", clients, operators),
        scenarios("registry", "install-registry"),
        scenarios("operators", operators),
        scenarios("shovels", operators),
        scenarios("management", clients, operators),
        live("conformance-1-shard", "tests/conformance/run.py --shards 1"),
        live("conformance-no-affinity", "tests/conformance/run.py --shards 2 --no-affinity"),
        live("crash-kills", "tests/crash/kill_cycles.py --cycles 10", clients),
        live("crash-restarts", "tests/crash/restart_clients.py", clients),
        live("crash-full-disk", "tests/crash/full_disk.py", clients),
        live("crash-backlog", "tests/crash/backlog.py", clients, "build-tools"),
        live("crash-damage", "tests/crash/damage.py --sample 60", clients),
        live("documents", "tests/docs/run.py", clients, operators),
        scenarios("care", "install-care", "build-tools"),
        Step("allocations", "build/release/tests/bench/bench-stages --allocations", "compute", ("build-tools",), tests=1),
        # A few long random runs would take most of the time.
        units("units-asan", "asan", "build-asan", only="--test-suite-exclude=long"),
        Step("corpus-asan", "tests/fuzz/replay.sh build/asan", "compute", ("build-asan",)),
    ]


def remaining():
    tsan = f"tools/build tsan warren warrenctl {' '.join(THREADED_PROGRAMS)}"
    return [
        Step("install-rabbitmq", "tests/differential/install.sh", "install"),
        build("build-mutants", "mutants", SIMULATORS),
        Step("build-simulators-asan", f"tools/build asan {SIMULATORS}", "build", ("build-asan",), 3600),
        Step("build-tsan", tsan, "build", ("install-clang",), 3600),
        Step("build-package", "tools/package", "build", ("install",), 3600),
        Step("build-next-version", "tests/scenarios/care/upgrade/run.sh --list", "build", limit_s=3600),
        # Not in CI: a bug that a new seed finds is older than the commit, and must be no reason to keep that back.
        seeds("fresh-seeds", "release", "build-simulators", share=4, first=first_fresh_seed()),
        Step("mutants", "tests/sim/seeds.py mutants build/mutants", "compute", ("build-mutants",), limit_s=3600),
        seeds("seeds-asan", "asan", "build-simulators-asan", share=0.05),
        units("long-units-asan", "asan", "build-asan", only="--test-suite=long"),
        units("units-tsan", "tsan", "build-tsan", THREADED_PROGRAMS),
        # The sanitizer never frees its own memory, so a memory alarm would not end.
        live("conformance-tsan", "tests/conformance/run.py --bin build/tsan/warren --shards 3 --jobs 8 --without little_memory", "build-tsan"),
        live("differential", "CLUSTER_PATIENCE=5 tests/differential/run.py", "install-rabbitmq"),
        live("shovels-reference", "CLUSTER_PATIENCE=5 tests/scenarios/shovels/reference/run.py", "install-rabbitmq"),
        live("package", "tests/package/run.sh", "build-package"),
        live("upgrade", "CLUSTER_PATIENCE=5 tests/scenarios/care/upgrade/run.sh", "build-next-version"),
    ]
