#!/usr/bin/python3
"""Sends the same requests to RabbitMQ 3.13 and Warren, and compares. The last line is 'N passed, N failed, N skipped'."""

import argparse
import concurrent.futures
import pathlib
import re
import signal
import subprocess
import sys

import places

import commands
import nodes
from broker import Broker
from compare import compare, read_deliberate, unexplained
from examples import EXAMPLES, PLAIN_EXAMPLES
from operated import CACHE, operated
from rabbitmq import RabbitMQ
from special_cases import SPECIAL_CASES
from variants import variants

DELIBERATE = "docs/differences.md"
# The socket of the fixture stays in its handshake.
SETTINGS = "handshake_timeout = 3600000\n"
# RabbitMQ shows current statistics.
REFERENCE_SETTINGS = "collect_statistics_interval = 500\nmanagement.db_cache_multiplier = 0\n"


class Reference(RabbitMQ):
    """The release whose behaviour Warren has. It needs one core at most."""

    programs = (CACHE / "rabbitmq-3.13.7/bin",)
    plugins = ("rabbitmq_management", "rabbitmq_federation_management", "rabbitmq_shovel_management")
    erlang_flags = "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"


def routes_of_warren(warren):
    """Returns method and path of all rows of the table of routes, in the order in which they are matched."""
    return re.findall(r"<td>([A-Z]+)</td><td>(/api/[^<]+)</td>", warren.send("GET", "/api/index.html")[2].decode())


def matches(route, case):
    return re.fullmatch(re.sub(r"\{[^}]*\}", "[^/]+", route), case.target.split("?")[0]) is not None


def route_of(case, routes):
    return next(((method, path) for method, path in routes if method == case.method and matches(path, case)), None)


def all_cases(routes):
    """Those that only read come first, because RabbitMQ's statistics follow changes with a delay."""
    derived = [variant for case in EXAMPLES for variant in variants(case, (route_of(case, routes) or ("", ""))[1])]
    unique = {case.name: case for case in (*derived, *PLAIN_EXAMPLES, *SPECIAL_CASES)}
    return sorted(unique.values(), key=lambda case: case.may_change)


def forgotten_routes(routes, paths_of_rabbitmq):
    examples = EXAMPLES + PLAIN_EXAMPLES
    covered = {route_of(case, routes) for case in examples}
    yield from (f"Warren's route {method} {path} has no example" for method, path in routes if (method, path) not in covered)
    for path in paths_of_rabbitmq:
        if not any(matches(path, case) for case in examples):
            yield f"RabbitMQ's route {path} has no example"


def observe_all(broker, node, cases, questions):
    broker.set_up()
    seen = {}
    for case in cases:
        try:
            seen[case.name] = broker.observe(case)
        except Exception as error:
            raise RuntimeError(f"{type(node).__name__}, {case.name}: {error}") from error
    # Last, because RabbitMQ lists the connections of its tools as links of the cluster.
    return seen | {name: commands.observe(node, words) for name, words in questions.items()}


def report(theirs, ours, other_failures, is_complete):
    """Returns the number of failures."""
    deliberate = read_deliberate((places.ROOT / DELIBERATE).read_text())
    found = {name: unexplained(name, compare(theirs[name], ours[name]), deliberate) for name in theirs}
    failures = [f"{name} -- {'; '.join(differences)}" for name, differences in found.items() if differences]
    passed = len(found) - len(failures)
    failures += other_failures
    if is_complete:
        failures += [f"{DELIBERATE} -- `{pattern}` no longer applies" for row in deliberate for pattern in row.unused()]
    for failure in failures:
        print(f"FAIL {failure}")
    print(f"{passed} passed, {len(failures)} failed, 0 skipped")
    return len(failures)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=lambda path: pathlib.Path(path).resolve(), default=nodes.programs, help="directory of warren and warrenctl")
    parser.add_argument("--only", default="", metavar="PATTERN", help="run only the cases whose name matches")
    options = parser.parse_args()
    nodes.programs = options.bin
    if subprocess.run([places.HERE / "install.sh"], check=False).returncode != 0:
        return "install.sh failed"
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with concurrent.futures.ThreadPoolExecutor() as threads, nodes.Cluster() as cluster:
        rabbitmq = Reference(cluster, "rabbitmq", SETTINGS + REFERENCE_SETTINGS)
        (warren,) = operated(cluster, ("rabbit",), SETTINGS, "localhost")
        rabbitmq.await_serving()
        brokers = {node: Broker(node.port, node.http_port) for node in (rabbitmq, warren)}
        routes = routes_of_warren(brokers[warren])
        cases = [case for case in all_cases(routes) if re.search(options.only, case.name)]
        questions = {name: words for name, words in commands.QUESTIONS.items() if re.search(options.only, name)}
        theirs, ours = threads.map(lambda node: observe_all(brokers[node], node, cases, questions), brokers)
        forgotten = list(forgotten_routes(routes, commands.paths_of_rabbitmq(rabbitmq)))
    return 1 if report(theirs, ours, forgotten, not options.only) else 0


if __name__ == "__main__":
    sys.exit(main())
