"""Requests of operators that overlap, or that a node does not answer."""

import concurrent.futures
import contextlib
import json
import subprocess

from tests.support.api import Api, quote, single
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.waiting import wait_for


def test_listings_name_nodes_that_do_not_answer(cluster):
    """A listing without the rows of a frozen node names it, on the command line and over HTTP."""
    a, b = operated(cluster, ("a", "b"), "cluster_down_after = 600000\n")
    assert Api(a).send("GET", "connections", status=200).headers["x-unanswered-nodes"] is None
    client = a.channel()
    b.freeze()
    response = Api(a).send("GET", "connections", status=200)
    assert (len(response.json), response.headers["x-unanswered-nodes"]) == (1, b.name), f"the listing with {client}"
    words = [BUILD / "warrenctl", "-n", a.name, "-s", "list_connections", "user"]
    done = subprocess.run(words, env=a.environment, capture_output=True, text=True, timeout=60, check=True)
    assert (done.stdout, done.stderr) == ("guest\n", f"Warning: the listing is incomplete: no response from {b.name}\n")


def test_a_node_that_is_down_is_named_while_it_may_run(cluster):
    """Listings, also of queues, name a frozen node after it is marked as down, until its process has ended."""
    a, b, _ = operated(cluster, ("a", "b", "c"))
    b.declare(queue="q", durable=True)
    b.freeze()
    wait_for(lambda: a.running() == "ac", what="b is down")
    for path in ("connections", "queues"):
        assert Api(a).send("GET", path, status=200).headers["x-unanswered-nodes"] == b.name, path
    a.ctl("close_all_connections", "test", exit_code=75, output=f"Node {b.name} did not respond")
    b.kill()
    wait_for(lambda: Api(a).send("GET", "connections", status=200).headers["x-unanswered-nodes"] is None)


def test_unknown_components_cause_warnings(cluster):
    """An imported parameter of a plugin that Warren lacks causes a warning of the command, and in the log."""
    node = cluster.node("a").start()
    (cluster.directory / "d.json").write_text(
        json.dumps({"parameters": [{"vhost": "/", "component": "other", "name": "u", "value": {}}]})
    )
    done = node.run_ctl(BUILD, ("import_definitions", cluster.directory / "d.json"), 60)
    warning = "'u' in vhost '/' is stored, but has no effect"
    assert (done.returncode, warning in done.stderr) == (0, True), done.stderr
    wait_for(lambda: warning in node.log())


def test_no_path_sets_an_unknown_default_type(cluster):
    """A vhost with an unknown default_queue_type is refused by commands, requests and imports."""
    api, unknown = single(cluster), {"default_queue_type": "unknown"}
    api.node.ctl("add_vhost", "v", "--default-queue-type", "unknown", exit_code=69, output="not supported")
    api.node.ctl("update_vhost_metadata", "/", "--default-queue-type", "unknown", exit_code=69, output="not supported")
    for body in (unknown, {"defaultqueuetype": "unknown"}):
        api.put("vhosts/v", body, 400)
    for fields in (unknown, {"metadata": unknown}, {**unknown, "metadata": {"description": "x"}}):
        api.post("definitions", {"vhosts": [{"name": "v", **fields}]}, 400)
    assert [vhost["name"] for vhost in api.get("vhosts")] == ["/"]
    queues = [
        {"name": "a", "vhost": "v", "arguments": {"x-quorum-initial-group-size": 1}},
        {"name": "b", "vhost": "v", "durable": False},
    ]
    api.post("definitions", {"vhosts": [{"name": "v", "default_queue_type": "quorum"}], "queues": queues}, 204)
    assert [queue["type"] for queue in api.get("queues/v")] == ["quorum", "classic"], "a known one applies where it can"


def test_a_line_break_in_a_name_deletes_no_other_object(cluster):
    """An import refuses the name of a queue or exchange that AMQP methods would take for another name."""
    api = single(cluster)
    for kind, fields in (("queues", {}), ("exchanges", {"type": "direct"})):
        api.put(f"{kind}/%2F/orders", fields)
        refusal = api.post("definitions", {kind: [{"name": "orders\n", "vhost": "/", **fields}]}, 400)
        assert "line break" in refusal.json["reason"], refusal.json
        api.send("DELETE", f"{kind}/%2F/orders%0A", status=404)
        api.get(f"{kind}/%2F/orders")


def test_matching_policies_are_those_of_the_queue_type(cluster):
    """list_policies_that_match lists for a quorum queue no policy of classic queues."""
    node = cluster.node("a").start()
    node.declare(queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    for target in ("classic_queues", "quorum_queues"):
        node.ctl("set_policy", "--apply-to", target, target, "q", '{"max-length": 1}')
    assert [row["name"] for row in node.rows("list_policies_that_match", "q")] == ["quorum_queues"]


def test_a_connection_has_samples(cluster):
    """The request of a connection's chart gets its samples."""
    api = single(cluster)
    with contextlib.closing(api.node.connect()):
        (name,) = [one["name"] for one in api.get("connections")]
        found = api.get(f"connections/{quote(name)}?data_rates_age=60&data_rates_incr=5")
    assert len(found["recv_oct_details"]["samples"]) == 13


def test_events_of_an_import_name_its_user(cluster):
    """The events of an import name its user, also while another user sends requests."""
    api = single(cluster)
    importer = api.user("importer", "administrator")
    channel = api.node.channel()
    channel.call("queue.declare", queue="events")
    channel.bind("events", "amq.rabbitmq.event", "exchange.created")
    channel.consume("events", no_ack=True)
    exchanges = [{"name": f"x{number}", "vhost": "/", "type": "direct", "durable": True} for number in range(2000)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(importer.post, "definitions", {"exchanges": exchanges}, 204)
        while not running.done():
            api.get("cluster-name")
        running.result()
    events = [channel.expect("basic.deliver") for _ in exchanges]
    assert {event.properties["headers"]["user_who_performed_action"] for event in events} == {"importer"}


def test_consumer_timeout_is_set_by_eval_or_by_the_consumer(cluster):
    """eval changes the node's consumer_timeout, and a consumer's x-consumer-timeout replaces it, even after basic.cancel."""
    (a,) = cluster.standalone("a")
    hasty = a.channel()
    for queue in "slow", "late":
        hasty.publish(hasty.queue(queue=queue), b"task")
    hasty.consume("late", arguments={"x-consumer-timeout": 200})
    hasty.expect_bodies(b"task")
    hasty.expect_channel_error(406)

    assert a.ctl("eval", "application:set_env(rabbit, consumer_timeout, 1_000).").strip() == "ok"
    assert a.ctl("eval", "application:get_env(rabbit, consumer_timeout).").strip() == "{ok,1000}"
    patient = a.channel()
    patient.consume("slow", consumer_tag="slow", arguments={"x-consumer-timeout": 600_000})
    patient.expect_bodies(b"task")
    patient.call("basic.cancel", consumer_tag="slow")
    for _ in range(2):
        usual = a.channel()
        usual.get("late", no_ack=False)
        usual.expect_channel_error(406)
    patient.send("basic.ack", delivery_tag=1)
    patient.call("basic.qos", prefetch_count=1)
    patient.expect_refusal("basic.consume", 406, queue="slow", arguments={"x-consumer-timeout": -1})
    a.ctl("eval", "application:unset_env(rabbit, consumer_timeout).")
    assert a.ctl("eval", "application:get_env(rabbit, consumer_timeout).").strip() == "undefined"


def test_add_vhost_keeps_the_other_metadata_of_an_existing_vhost(cluster):
    """Repeating add_vhost with an option changes only that option."""
    (node,) = cluster.standalone("a")
    node.ctl("add_vhost", "v", "--default-queue-type", "quorum")
    node.ctl("enable_vhost_protection_from_deletion", "v")
    node.ctl("add_vhost", "v", "--description", "text")
    assert node.ctl_code("delete_vhost", "v") != 0, "the vhost is still protected"
    rows = node.rows("list_vhosts", "name", "description", "default_queue_type")
    assert {"name": "v", "description": "text", "default_queue_type": "quorum"} in rows


def test_delete_binding_finds_an_integer_argument_of_any_width(cluster):
    """A client sends a small integer in 32 bits or fewer, whereas JSON has only one type of integer."""
    (node,) = cluster.standalone("a")
    channel = node.channel()
    channel.queue(queue="q", durable=True)
    channel.call("queue.bind", queue="q", exchange="amq.headers", arguments={"size": 5})
    words = ("delete_binding", "amq.headers", "--queue", "q", "--arguments")
    node.ctl(*words, '{"size": 6}', exit_code=69, output="No such binding")
    node.ctl(*words, '{"size": 5}', "--routing-key", "other", exit_code=69, output="No such binding")
    node.ctl(*words, '{"size": 5}')
    assert "amq.headers" not in node.ctl("list_bindings")
