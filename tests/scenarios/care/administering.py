"""Requests of operators that overlap, or that a node does not answer."""

import concurrent.futures
import subprocess

import nodes
from api import Api, single
from nodes import same
from operated import operated


def listings_name_nodes_that_do_not_answer(cluster):
    """a listing without the rows of a frozen node names it, on the command line and over HTTP"""
    a, b = operated(cluster, ("a", "b"), "cluster_down_after = 600000\n")
    same(Api(a).send("GET", "connections", status=200).headers["x-unanswered-nodes"], None)
    client = a.channel()
    b.freeze()
    response = Api(a).send("GET", "connections", status=200)
    same((len(response.json), response.headers["x-unanswered-nodes"]), (1, b.name), f"the listing with {client}")
    words = [nodes.programs / "warrenctl", "-n", a.name, "-s", "list_connections", "user"]
    done = subprocess.run(words, env=a.environment, capture_output=True, text=True, timeout=60, check=True)
    same((done.stdout, done.stderr), ("guest\n", f"Warning: the listing is incomplete: no answer from {b.name}\n"))


def events_of_an_import_name_its_user(cluster):
    """the events of an import name its user, also while another user sends requests"""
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
    same({event.properties["headers"]["user_who_performed_action"] for event in events}, {"importer"})
