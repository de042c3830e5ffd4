"""The steps of tools/test. Earlier ones start first."""

import dataclasses
import os
import subprocess
import sys

from tests.runner.schedule import Lane, Step

# Enough to give way to the timers of nodes. With the lowest priority, any other busy process would almost stop the tests.
COMPUTING_NICENESS = 5
LANES = {
    "install": Lane(width=1, niceness=0),
    "build": Lane(width=1, niceness=COMPUTING_NICENESS),
    "compute": Lane(width=os.cpu_count(), niceness=COMPUTING_NICENESS),
    "nodes": Lane(width=2, niceness=0),  # each runs several tests at a time
    "systems": Lane(width=1, niceness=0),  # each builds Warren in its own way, and then runs nodes
}
# The limit of the long steps of --all. They share the cores with several builds, and get about a quarter of one.
CROWDED_S = 7200
SCENARIO_JOBS = 4
CONFORMANCE_JOBS = 6
# If CI is set, pytest explains a failed comparison with a complete diff, which takes minutes for long lists of messages.
PYTEST = f"env -u CI {sys.executable} -m pytest -p tests.runner.outcomes -q -rN"
SHOVELS_REFERENCE = "tests/scenarios/shovels/test_reference_rabbitmq.py"  # needs RabbitMQ 3.13 and 4, which only --all installs
DIFFERENTIAL = "tests/differential/test_differences.py tests/differential/test_tooling.py tests/differential/ctl/test_sequences.py"
KEYCLOAK = "tests/scenarios/auth/test_keycloak.py"
OPENAPI_TOOLS = "tests/clients/test_openapi_tools.py"
MEMORY_LIMIT = "tests/scenarios/bounds/test_memory_limit.py"  # writes about 25 GB
TENANT_FUZZER = "tests/scenarios/bounds/test_tenant.py -k random"
PORT_FUZZER = "tests/scenarios/bounds/test_ports.py"
KUBERNETES = f"tests/scenarios/kubernetes/run.sh {PYTEST} -p no:cacheprovider tests/scenarios/kubernetes"
CLANG_TIDY = f"{sys.executable} -m tests.tidy.clang_tidy"
UNIT_PROGRAMS = [f"tests/{name}-tests" for name in ("base", "broker", "cluster", "manage", "shard", "server")]
THREADED_PROGRAMS = [f"tests/{name}-tests" for name in ("base", "shard", "server")]  # the others test state machines
SIMULATORS = "warren-sim cluster-sim tests/cluster/raft/sim/raft-sim"


def build(name, kind, targets):
    return Step(name, f"tools/build {kind} {targets}", "build", limit_s=3600)


def units(name, kind, needs, programs=UNIT_PROGRAMS, only="", limit_s=1800):
    paths = " ".join(f"build/{kind}/{program}" for program in programs)
    return Step(name, f"{only and f'UNIT_FILTER={only} '}tests/run_units.sh {paths}", "compute", (needs,), limit_s=limit_s)


def seeds(name, kind, needs, share=1, first=1, options="", limit_s=1800):
    return Step(name, f"tests/sim/seeds.py run build/{kind} --first {first} --share {share} {options}", "compute", (needs,), limit_s=limit_s)


def live(name, command, *needs):
    return Step(name, command, "nodes", ("build", *needs), limit_s=1200)


def scenarios(directory, *needs, jobs=SCENARIO_JOBS, options=""):
    return live(directory, f"{PYTEST} -n {jobs} tests/scenarios/{directory} {options}", *needs)


def calm(step):
    """For tests in which no node may become unresponsive. A low priority does not keep compilers from the memory and the disk, nor
    several simulators and sanitizers from the cores."""
    return dataclasses.replace(step, avoids=("build", "compute", "systems"))


def conformance(name, options, *needs, environment=""):
    return live(name, f"{environment}{PYTEST} -n {CONFORMANCE_JOBS} tests/conformance {options}", *needs)


def first_fresh_seed():
    """Depends on the commit, so that a failure can be repeated, and the next commit tries other seeds."""
    commit = subprocess.run(["git", "rev-parse", "HEAD"], capture_output=True, text=True, check=False).stdout
    return 1_000_000 + int(commit[:7] or "0", 16)


def basic(has_units):
    """One build without sanitizers, which tools/run shares. Without `has_units`, continuous() is left to run the unit tests."""
    unit_steps = [build("build-units", "release", " ".join(UNIT_PROGRAMS)), units("units", "release", "build-units")]
    return [
        build("build", "release", "warren warrenctl"),
        build("build-simulators", "release", SIMULATORS),
        calm(scenarios("mirror", jobs=5)),
        calm(scenarios("cluster", jobs=5)),
        conformance("conformance", "--shards 3"),
        live("pika", f"{PYTEST} tests/clients/test_pika.py"),
        seeds("seeds", "release", "build-simulators", options="--chosen"),
        Step("reach", "tests/sim/reach.py build/release", "compute", ("build-simulators",)),
        Step("check", "tools/check", "compute", limit_s=1800),
        *(unit_steps if has_units else []),
    ]


def continuous():
    clients, operators = "install-clients", "install-operators"
    return [
        Step(clients, "tools/install e2fsprogs && tests/clients/install.sh", "install"),
        Step(operators, "tests/scenarios/operators/install.sh", "install"),
        Step("install-registry", "tests/scenarios/registry/install.sh", "install"),
        Step("install-examples", "tests/examples/install.sh", "install"),
        Step("install-web", "tools/install lmdb-utils && tests/scenarios/web/install.sh", "install"),
        Step("install-auth", "tests/scenarios/auth/install.sh", "install"),
        Step("install-documents", "tests/docs/install.sh", "install"),
        Step("install-site", "tools/install mkdocs mkdocs-material nodejs", "install"),
        Step("install-clang-tidy", "tests/tidy/install.sh", "install"),
        Step("install-clang", "source tools/lib.sh && ensure_clang", "install"),
        build("build-tools", "release", "warren-perf warren-logdump tests/bench/bench-stages"),
        Step("build-asan", f"tools/build asan fuzz-replays {' '.join(UNIT_PROGRAMS)}", "build", ("install-clang",), 3600),
        live("clients", f"{PYTEST} tests/clients --ignore tests/clients/test_pika.py --ignore {OPENAPI_TOOLS}", clients),
        scenarios("partitions", clients, operators, "build-tools"),
        scenarios("registry", "install-registry"),
        scenarios("operators", operators),
        scenarios("shovels", operators, options=f"--ignore {SHOVELS_REFERENCE}"),
        scenarios("management", clients, operators),
        conformance("conformance-1-shard", "--shards 1"),
        conformance("conformance-no-affinity", "--shards 2 --no-affinity"),
        live("crash-kills", f"{PYTEST} tests/crash/test_kill_cycles.py", clients),
        live("crash-restarts", f"{PYTEST} -n 6 tests/crash/test_restart_*.py", clients),
        live("crash-full-disk", f"{PYTEST} tests/crash/test_full_disk.py", clients),
        live("crash-backlog", f"{PYTEST} tests/crash/test_backlog.py", clients, "build-tools"),
        live("crash-damage", f"{PYTEST} tests/crash/test_damage.py", clients),
        live("documents", f"{PYTEST} -n {SCENARIO_JOBS} tests/docs/test_pages.py", clients, operators, "install-documents", "install-auth", "build-tools"),
        live("baselines", f"{PYTEST} -n 3 tests/scenarios/upgrade/test_baselines.py tests/scenarios/upgrade/test_incidents.py"),
        Step("site", f"{PYTEST} tests/docs/test_site.py tests/docs/test_manual.py", "compute", ("install-site",)),
        live("examples", f"{PYTEST} -n 3 tests/examples", "install-examples"),
        scenarios("doctor", "build-tools"),
        scenarios("bounds", jobs=2, options=f"--ignore {MEMORY_LIMIT} --ignore {PORT_FUZZER}"),
        live("ports", f"{PYTEST} {PORT_FUZZER} --fuzz-seconds 15", "install-auth"),
        scenarios("administration", "install-web"),
        scenarios("auth", "install-auth", "install-web", options=f"--ignore {KEYCLOAK}"),
        scenarios("web", "install-web", "build-tools"),
        Step("clang-tidy-new", f"{CLANG_TIDY} --new", "compute", ("install-clang-tidy", "build"), limit_s=3600),
        Step("allocations", "build/release/tests/bench/bench-stages --allocations", "compute", ("build-tools",), tests=1),
        # A few long random runs would take most of the time.
        units("units-asan", "asan", "build-asan", only="--test-suite-exclude=long"),
        Step("corpus-asan", "tests/fuzz/replay.sh build/asan", "compute", ("build-asan",)),
    ]


def remaining():
    tsan = f"tools/build tsan warren warrenctl {' '.join(THREADED_PROGRAMS)}"
    return [
        Step("install-spin", "tools/install spin gcc", "install"),
        Step("install-llvm", "source tools/lib.sh && ensure_clang && ensure_packages llvm${CLANG#clang++}", "install"),
        Step("install-rabbitmq", "tests/differential/install.sh && tests/differential/install.sh 4.2.5", "install"),
        # Debian has no Helm. It comes from conda-forge, like RabbitMQ, and --ci needs nothing from there.
        Step("install-helm", "tests/scenarios/helm/install.sh", "install"),
        Step("install-keycloak", "tests/scenarios/auth/install.sh --keycloak", "install", ("install-auth",)),
        Step("install-sequels", "tests/docs/install.sh --sequels", "install"),
        Step("install-openapi-tools", "tests/clients/install.sh --openapi-tools", "install", ("install-clients",)),
        Step("install-kubernetes", "tests/scenarios/kubernetes/install.sh", "install"),
        build("build-mutants", "mutants", f"{SIMULATORS} tests/broker-tests tests/cluster-tests tests/shard-tests"),
        Step("build-simulators-asan", f"tools/build asan warren warrenctl {SIMULATORS}", "build", ("build-asan",), 3600),
        Step("build-coverage", f"tools/build coverage {SIMULATORS}", "build", ("install-clang",), 3600),
        Step("build-tsan", tsan, "build", ("install-clang",), 3600),
        Step("build-package", "tools/package", "build", limit_s=3600),
        Step("build-next-version", "tests/scenarios/upgrade/run.sh --build-only", "build", limit_s=3600),
        # Not in CI: a bug that a new seed finds is older than the commit, and must be no reason to keep that back.
        seeds("fresh-seeds", "release", "build-simulators", share=4, first=first_fresh_seed(), limit_s=CROWDED_S),
        Step("mutants", "tests/sim/seeds.py mutants build/mutants", "compute", ("build-mutants",), limit_s=3600),
        Step("coverage", "tests/sim/coverage.py build/coverage", "compute", ("build-coverage", "install-llvm"), limit_s=CROWDED_S),
        Step("model", "tests/model/check.sh", "compute", ("install-spin",), limit_s=1800),
        seeds("seeds-asan", "asan", "build-simulators-asan", share=0.05, limit_s=CROWDED_S),
        units("long-units-asan", "asan", "build-asan", only="--test-suite=long", limit_s=CROWDED_S),
        units("units-tsan", "tsan", "build-tsan", THREADED_PROGRAMS, limit_s=CROWDED_S),
        # The sanitizer never frees its own memory, so a memory alarm would not end. Two steps with TSan's nodes starve each other.
        conformance("conformance-tsan", "--shards 3 -m 'not frees_memory'", "build-tsan", "lanes-tsan", environment="WARREN_BUILD=build/tsan "),
        calm(live("lanes-tsan", f"WARREN_BUILD=build/tsan {PYTEST} tests/scenarios/cluster/test_lanes.py", "build-tsan")),
        calm(Step("memory-limit", f"{PYTEST} {MEMORY_LIMIT}", "nodes", ("build",), 3600)),
        calm(live("tenant-asan", f"WARREN_BUILD=build/asan {PYTEST} {TENANT_FUZZER} --fuzz-seconds 600 --seed {first_fresh_seed()}", "build-simulators-asan")),
        Step("work-long", f"{PYTEST} tests/scenarios/bounds/test_work.py -k random --fuzz-seconds 1200 --seed {first_fresh_seed()}", "nodes", ("build",), 1800),
        Step("ports-long", f"{PYTEST} {PORT_FUZZER} --fuzz-seconds 1200 --seed {first_fresh_seed()}", "nodes", ("build", "install-auth"), 1800),
        calm(Step("counts", f"tools/install strace valgrind && {sys.executable} -m tests.bench.figures.counts", "nodes", ("build", "build-tools"), 1200)),
        calm(Step("worst-case", f"{sys.executable} -m tests.bench.worst_case.operations", "nodes", ("build",), 3600)),
        live("keycloak", f"{PYTEST} {KEYCLOAK}", "install-keycloak", "install-web"),
        live("auth-tsan", f"WARREN_BUILD=build/tsan {PYTEST} tests/scenarios/auth -k 'service or directory'", "lanes-tsan", "install-auth", "install-web"),
        calm(live("sequels", f"{PYTEST} -n {SCENARIO_JOBS} tests/docs/test_sequels.py", "install-sequels")),
        live("openapi-tools", f"{PYTEST} {OPENAPI_TOOLS}", "install-openapi-tools"),
        scenarios("helm", "install-helm"),
        Step("differential", f"{PYTEST} {DIFFERENTIAL}", "nodes", ("build", "install-rabbitmq"), 3600),
        Step("everyday-events", f"{PYTEST} tests/differential/everyday/test_events.py", "nodes", ("build", "install-rabbitmq"), 7200),
        live("shovels-reference", f"{PYTEST} -n 3 {SHOVELS_REFERENCE}", "install-rabbitmq"),
        live("package", "tests/package/debian_package.sh", "build-package"),
        Step("build-image", "tests/package/image.sh", "systems", limit_s=3600),
        Step("containers", "tests/package/containers.sh", "systems", ("build-image",), 1200),
        calm(Step("kubernetes", KUBERNETES, "nodes", ("build-image", "install-kubernetes"), 3600)),
        Step("plain-meson", "tests/package/plain_meson.sh", "systems", ("units",), 3600),
        live("upgrade", "tests/scenarios/upgrade/run.sh -p tests.runner.outcomes -q -rN -n 2", "build-next-version"),
        Step("clang-tidy", CLANG_TIDY, "compute", ("install-clang-tidy", "build"), limit_s=7200),
    ]
