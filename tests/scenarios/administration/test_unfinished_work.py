"""A command or request reports success only if its work is done."""

import json
from concurrent.futures import ThreadPoolExecutor

from tests.support.api import Api, single
from tests.support.mirrored import await_members, declared_quorum
from tests.support.operated import operated
from tests.support.waiting import wait_for


def test_member_changes_that_wait_for_a_node_are_not_reported_as_done(cluster):
    """While a change waits for a node that is down, the HTTP API answers 202, and shrink exits with 75."""
    a, b, c = operated(cluster, "abc")
    api = Api(a)
    for queue in ("m", "other"):
        declared_quorum([a, b, c], queue)
    a.declare(queue="classic", durable=True)
    api.send("POST", "queues/quorum/%2F/m/replicas/add", {"node": b.name}, status=204)
    c.kill()
    cluster.await_running(a, b)
    api.send("DELETE", "queues/quorum/%2F/m/replicas/delete", {"node": b.name}, status=202)
    api.send("POST", "queues/%2F/classic/convert", {"type": "quorum"}, status=202)
    a.ctl("shrink", b.name, "--queue-pattern", "other", exit_code=75, output="pending")
    c.start()
    for queue in ("m", "other"):
        await_members(a, "ac", queue)
    a.ctl("shrink", b.name, "--queue-pattern", "other")


def test_closing_connections_fails_while_a_node_may_keep_some(cluster):
    """The commands exit with 75 while a node is frozen, and succeed once it has crashed."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    b.freeze()
    wait_for(lambda: a.running() == "ac", what="b is down")
    a.ctl("close_all_user_connections", "guest", "test", exit_code=75, output=f"Node {b.name} did not respond")
    b.kill()
    wait_for(lambda: a.ctl_code("close_all_connections", "test") == 0, 20, "the command succeeds")


def test_check_definitions_fails_if_it_lists_errors(cluster):
    """The exit code tells a script whether the file can be imported."""
    (node,) = cluster.standalone("a")
    file = cluster.directory / "definitions.json"
    exchange = {"name": "e", "vhost": "/", "type": "direct", "durable": True, "auto_delete": False, "arguments": {}}
    file.write_text(json.dumps({"exchanges": [exchange]}))
    node.ctl("check_definitions", file)
    file.write_text(json.dumps({"exchanges": [{**exchange, "type": "unknown"}]}))
    node.ctl("check_definitions", file, exit_code=65, output="exchanges\t0")


def test_simultaneous_requests_to_a_node_create_a_user_once(cluster):
    """One request succeeds, and its password is the one that works."""
    api = single(cluster)

    def create(name, password):
        return api.send("PUT", f"users/{name}", {"password": password, "tags": ""}, if_none_match="*").status

    passwords = [f"password{number}" for number in range(4)]
    with ThreadPoolExecutor(len(passwords)) as pool:
        for name in (f"user{number}" for number in range(10)):
            statuses = list(pool.map(create, [name] * len(passwords), passwords))
            assert sum(status < 300 for status in statuses) == 1, f"the successful requests among {statuses}"
            api.node.ctl("authenticate_user", name, passwords[statuses.index(201)])
    api.node.ctl("delete_user", "user0")
    api.node.ctl("add_user", "user0", "again")


def test_simultaneous_commands_on_two_nodes_create_a_user_once(cluster):
    nodes = cluster.form("disc", "disc")
    with ThreadPoolExecutor(len(nodes)) as pool:
        for name in (f"user{number}" for number in range(15)):
            codes = list(pool.map(lambda node, name=name: node.ctl_code("add_user", name, node.short), nodes))
            assert codes.count(0) == 1, f"the successful commands among the exit codes {codes}"
            nodes[0].ctl("authenticate_user", name, nodes[codes.index(0)].short)
