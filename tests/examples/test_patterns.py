"""Each of the examples in Python does what its first lines say."""

import sys
import time

import pytest

from tests.examples.running import EXAMPLES, SLOW, Example, await_queues, urls_of
from tests.support.paths import CACHE
from tests.support.registry.http_client import Http
from tests.support.registry.nodes import single
from tests.support.requirements import require_file
from tests.support.waiting import wait_for

# The Nacos client does not work on a host that has only a loopback address.
WITH_LOCAL_ADDRESS = """
import runpy, sys
from v2.nacos.utils.net_util import NetUtils
NetUtils.get_local_ip = lambda: "127.0.0.1"
runpy.run_path(sys.argv.pop(1), run_name="__main__")
"""


@pytest.fixture
def node(cluster):
    pytest.importorskip("pika")
    return cluster.node("a").start()


def starter(node, script):
    """Returns a function that starts the script with its arguments, in the directory of the cluster."""
    cluster, command = node.cluster, [sys.executable, EXAMPLES / script]
    return lambda *arguments: Example(cluster, cluster.directory, [*command, *arguments], AMQP_URL=urls_of(node))


def test_each_subscriber_gets_the_topics_of_its_pattern(node):
    news = starter(node, "publish-subscribe/news.py")
    sport, everything = news("subscribe", "sport.*"), news("subscribe", "#")
    sport.await_line("subscribed to sport.*")
    everything.await_line("subscribed to #")
    news("publish", "weather.oslo", "Snow").finish()
    news("publish", "sport.tennis", "Match point").finish()
    assert sport.await_lines(2)[1:] == ["sport.tennis: Match point"]
    assert everything.await_lines(3)[1:] == ["weather.oslo: Snow", "sport.tennis: Match point"]


def test_each_caller_gets_its_own_reply(node):
    rpc = starter(node, "rpc/rpc.py")
    rpc("serve")
    callers = [rpc("call", text, str(SLOW)) for text in ("hello", "world")]
    assert [caller.finish() for caller in callers] == [["HELLO"], ["WORLD"]]


def test_call_without_a_server_fails_and_its_request_expires(node, capfd):
    assert starter(node, "rpc/rpc.py")("call", "hello", "0.2").finish(exit_code=1) == []
    assert "no reply within 0.2 s" in capfd.readouterr().err
    await_queues(node, "messages", {"to-upper": 0})


def test_failed_task_is_retried_after_pauses_then_parked_and_redriven(node):
    retry = starter(node, "delayed-retry/retry.py")
    (node.cluster.directory / "present").write_text("abc")
    retry("send", "missing", "present").finish()
    began = time.monotonic()
    worker = retry("work")
    failures = [f"missing: attempt {number} failed: No such file or directory" for number in (1, 2, 3, 4)]
    assert worker.await_lines(5) == [failures[0], "present: 3 bytes", *failures[1:]]
    assert time.monotonic() - began >= 0.5 + 1 + 1.5
    await_queues(node, "messages", {"files": 0, "files.parked": 1})

    node.ctl("redrive", "files.parked")
    assert worker.await_lines(6)[5] == failures[0]
    (node.cluster.directory / "missing").write_text("a")
    worker.await_line("missing: 1 bytes")
    await_queues(node, "messages", {"files": 0, "files.parked": 0})


def test_retried_orders_are_enqueued_once_while_their_nodes_are_killed(cluster):
    pytest.importorskip("pika")
    nodes = cluster.form("disc", "disc", "disc")

    def orders(*arguments):
        command = [sys.executable, EXAMPLES / "safe-retries/orders.py", *arguments]
        return Example(cluster, cluster.directory, command, AMQP_URLS=urls_of(*nodes))

    sender = orders("send", "3000")
    for node in nodes[:2]:
        sender.await_lines(min(len(sender.lines) + 10, 3000))
        node.kill()
        node.start()
    sender.finish()
    assert orders("count").finish() == ["3000 orders, 0 duplicates"]


def test_two_workers_share_the_accounts_and_keep_the_order_of_each(node):
    accounts = starter(node, "order-per-key/accounts.py")
    workers = [accounts("work"), accounts("work")]

    def active_workers():
        rows = node.rows("list_consumers", "consumer_tag", "active")
        return {row["consumer_tag"] for row in rows if row["active"]}

    wait_for(lambda: len(active_workers()) == 2, SLOW, "both workers have partitions")
    # One name for each of the four partitions.
    names, events = ("alice", "bob", "carol", "ivan"), [str(number) for number in range(20)]
    for sender in [accounts("send", name, *events) for name in names]:
        sender.finish()
    wait_for(lambda: sum(len(worker.lines) for worker in workers) == len(names) * len(events), SLOW, "all events arrive")
    assert all(worker.lines for worker in workers)
    for name in names:
        seen = [[line.split()[1] for line in worker.lines if line.split()[0] == name] for worker in workers]
        assert sorted(seen) == [[], events]


def test_readers_replay_the_stream_from_where_they_choose(node):
    history = starter(node, "stream-replay/history.py")
    history("append", "created", "paid", "shipped").finish()
    events = ["0 created", "1 paid", "2 shipped"]
    assert history("read", "first").await_lines(3) == events
    assert history("read", "15m").await_lines(3) == events
    follower = history("read", "2")
    history("append", "delivered").finish()
    assert follower.await_lines(2) == ["2 shipped", "3 delivered"]


def test_caller_finds_the_running_instance_of_a_service_by_name(cluster):
    directory = EXAMPLES / "service-by-name"
    client = require_file(CACHE / "nacos-python", "tests/examples/install.sh")
    assert (directory / "requirements.txt").read_text() in (client / "requirements.txt").read_text()
    node = single(cluster)
    variables = {"PYTHONPATH": str(client), "NACOS_SERVERS": f"127.0.0.1:{node.registry_port}"}

    def greeter(role):
        command = [sys.executable, "-S", "-c", WITH_LOCAL_ADDRESS, directory / "greeter.py", role]
        return Example(cluster, cluster.directory, command, **variables)

    for _ in range(2):
        server = greeter("serve")
        port = server.await_lines(1)[0].removeprefix("serving on port ")
        Http(node).await_ports("greeter", [int(port)])
        assert greeter("call").finish() == [f"Hello from port {port}"]
        server.kill()
