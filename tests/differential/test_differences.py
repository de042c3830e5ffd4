"""Sends the same requests to RabbitMQ 3.13 and Warren, and compares."""

import concurrent.futures
import dataclasses
import re

import pytest

from tests.differential import commands
from tests.differential.broker import Broker
from tests.differential.compare import compare, read_deliberate, unexplained
from tests.differential.examples import EXAMPLES, PLAIN_EXAMPLES
from tests.differential.reference import Reference
from tests.differential.special_cases import SPECIAL_CASES
from tests.differential.variants import variants
from tests.support.fixtures import running_cluster
from tests.support.operated import operated
from tests.support.paths import ROOT

REFERENCE_PAGE = ROOT / "docs/reference/http-api.md"
# The socket of the fixture stays in its handshake.
SETTINGS = "handshake_timeout = 3600000\n"
# RabbitMQ shows current statistics.
REFERENCE_SETTINGS = "collect_statistics_interval = 500\nmanagement.db_cache_multiplier = 0\n"

# Both brokers answer all requests first.
pytestmark = [pytest.mark.xdist_group("differential"), pytest.mark.timeout(1200)]


def routes_of_warren(warren):
    """Returns method and path of all rows of the table of routes, in the order in which they are matched."""
    return re.findall(r"<td>([A-Z]+)</td><td>(/api/[^<]+)</td>", warren.send("GET", "/api/index.html")[2].decode())


def documented_routes():
    """The same from the generated reference, because the tests need their names before a node runs."""
    return re.findall(r"^\| `([A-Z]+) (/api/[^`]+)` \|", REFERENCE_PAGE.read_text(), re.MULTILINE)


def matches(route, case):
    return re.fullmatch(re.sub(r"\{[^}]*\}", "[^/]+", route), case.target.split("?")[0]) is not None


def route_of(case, routes):
    return next(((method, path) for method, path in routes if method == case.method and matches(path, case)), None)


def all_cases(routes):
    """Those that disturb no statistics come first, because RabbitMQ's statistics follow changes with a delay."""
    derived = [variant for case in EXAMPLES for variant in variants(case, (route_of(case, routes) or ("", ""))[1])]
    unique = {case.name: case for case in (*derived, *PLAIN_EXAMPLES, *SPECIAL_CASES)}
    return sorted(unique.values(), key=lambda case: (case.may_change, case.wakes_channels))


def forgotten_routes(routes, paths_of_rabbitmq):
    examples = EXAMPLES + PLAIN_EXAMPLES
    covered = {route_of(case, routes) for case in examples}
    yield from (
        f"Warren's route {method} {path} has no example" for method, path in routes if (method, path) not in covered
    )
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


CASES = all_cases(documented_routes())
NAMES = [*(case.name for case in CASES), *commands.QUESTIONS]


@dataclasses.dataclass
class Comparison:
    differences: dict  # by the name of each selected request: those that no entry of `deliberate` explains
    deliberate: list  # the entries of deliberate.toml, which know their unused patterns
    routes: list  # of the running Warren
    paths_of_rabbitmq: list


def selected_names(session):
    """Returns the names of the requests that remain after -k."""
    return {item.callspec.params["name"] for item in session.items if item.originalname == "test_both_brokers_agree"}


@pytest.fixture(scope="module")
def comparison(request):
    names = selected_names(request.session)
    cases = [case for case in CASES if case.name in names]
    questions = {name: words for name, words in commands.QUESTIONS.items() if name in names}
    with concurrent.futures.ThreadPoolExecutor() as threads, running_cluster(request) as cluster:
        rabbitmq = Reference(cluster, "rabbitmq", SETTINGS + REFERENCE_SETTINGS)
        (warren,) = operated(cluster, ("rabbit",), SETTINGS, "localhost")
        rabbitmq.await_serving()
        brokers = {node: Broker(node.port, node.http_port) for node in (rabbitmq, warren)}
        routes = routes_of_warren(brokers[warren])
        theirs, ours = threads.map(lambda node: observe_all(brokers[node], node, cases, questions), brokers)
        paths = commands.paths_of_rabbitmq(rabbitmq)
    deliberate = read_deliberate("api")
    differences = {name: unexplained(name, compare(theirs[name], ours[name]), deliberate) for name in theirs}
    return Comparison(differences, deliberate, routes, paths)


@pytest.mark.parametrize("name", NAMES)
def test_both_brokers_agree(comparison, name):
    assert comparison.differences[name] == []


def test_every_route_has_an_example(comparison):
    assert list(forgotten_routes(comparison.routes, comparison.paths_of_rabbitmq)) == []


def test_documented_routes_give_the_requests_of_the_real_ones(comparison):
    assert {case.name for case in all_cases(comparison.routes)} == {case.name for case in CASES}


def test_every_documented_difference_still_applies(comparison):
    if len(comparison.differences) < len(NAMES):
        pytest.skip("needs all requests")
    assert [pattern for row in comparison.deliberate for pattern in row.unused()] == []
