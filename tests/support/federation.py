"""Shovels and federation between Warren and a real RabbitMQ, in both directions."""

import json
import urllib.parse

from tests.support.certificates import Authority, openssl
from tests.support.operated import request
from tests.support.ports import free_port
from tests.support.rabbitmq import RabbitMQ
from tests.support.shovels import await_state, fill, keys, receive, shovel, uri
from tests.support.waiting import WITHIN, wait_for


class FederatingRabbitMQ(RabbitMQ):
    plugins = ("rabbitmq_management", "rabbitmq_federation_management", "rabbitmq_auth_mechanism_ssl")


def tls_settings(authority, port):
    certificate, key = authority.certify("localhost")
    return (
        f"listeners.ssl.1 = {port}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}\n"
        f"ssl_options.cacertfile = {authority.certificate}\nssl_options.verify = verify_peer\nssl_options.fail_if_no_peer_cert = false\n"
        "auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = EXTERNAL\nssl_cert_login_from = common_name\n"
    )


def shovel_there_and_back(node, rabbit, authority, tls_port):
    secure = f"amqps://localhost:{tls_port}?cacertfile={authority.certificate}"
    certificate, key = authority.certify("guest")
    certified = f"{secure}&certfile={certificate}&keyfile={key}&auth_mechanism=external"
    for name, address in ("plain", uri(rabbit)), ("tls", secure), ("certified", certified):
        bodies = fill(node, name, 10, size=300_000)
        shovel(node, name, src_queue=name, dest_uri=address, dest_queue=name)
        shovel(node, f"{name} back", src_uri=address, src_queue=name, dest_queue=f"{name} back")
        assert receive(node, f"{name} back", 10) == bodies
    expired = authority.directory / "expired.pem"
    openssl("x509", "-in", authority.certificate, "-signkey", authority.key, "-days", "-1", "-out", expired)
    for name, address, reason in (
        ("name", f"{secure}&server_name_indication=other", "mismatch"),
        ("authority", f"amqps://localhost:{tls_port}", "certificate"),
        ("expired", f"amqps://localhost:{tls_port}?cacertfile={urllib.parse.quote(str(expired))}", "expired"),
    ):
        shovel(node, name, src_uri=address, src_queue="q", dest_queue="q")
        await_state(node, name, "terminated", reason)


def change_source_of_shovel(node, rabbit):
    """The messages that wait for the former key are forwarded first, and then their queue is deleted."""

    def own_queues():
        return [one["name"] for one in request(rabbit.http_port, "queues")[1] if "x-internal-purpose" in one["arguments"]]

    def copy(key):
        shovel(node, "copy", src_uri=uri(rabbit), src_exchange="amq.direct", src_exchange_key=key, dest_queue="copies")

    node.ctl("set_policy", "full", "^copies$", json.dumps({"max-length": 0, "overflow": "reject-publish"}))
    copy("former")
    await_state(node, "copy", "running")
    (former,) = wait_for(own_queues)
    publisher = rabbit.connect().channel()
    publisher.publish("former", b"1", exchange="amq.direct")
    await_state(node, "copy", "running", "nack")
    copy("present")
    wait_for(lambda: len(own_queues()) == 2)
    node.ctl("clear_policy", "full")
    assert receive(node, "copies", 1) == [b"1"]
    publisher.publish("present", b"2", exchange="amq.direct")
    assert receive(node, "copies", 1) == [b"2"]
    wait_for(lambda: former not in own_queues(), what="the former queue is deleted")


def federate_each_other(node, rabbit):
    channels = [broker.connect().channel() for broker in (node, rabbit)]
    for channel in channels:
        for queue in ("news", "work"):
            channel.call("queue.declare", queue=queue, durable=True)
        channel.bind("news", "amq.topic", "news.#")
    pattern, definition = "^(amq.topic|work)$", {"federation-upstream": "other"}
    node.ctl("set_parameter", "federation-upstream", "other", json.dumps(keys(uri=uri(rabbit), max_hops=5)))
    node.ctl("set_policy", "f", pattern, json.dumps(definition))
    wait_for(lambda: node.rows("federation_status", "status") == [{"status": "running"}] * 2)
    theirs = {
        "parameters": [
            {
                "vhost": "/",
                "component": "federation-upstream",
                "name": "other",
                "value": keys(uri=uri(node), max_hops=5),
            }
        ],
        "policies": [{"vhost": "/", "name": "f", "pattern": pattern, "definition": definition}],
    }
    assert request(rabbit.http_port, "definitions", method="POST", body=theirs)[0] == 204
    wait_for(lambda: [one["status"] for one in request(rabbit.http_port, "federation-links")[1]] == ["running"] * 2)
    wait_for(lambda: node.rows("list_bindings", "source_name").count({"source_name": "amq.topic"}) >= 2)
    # An echo of the first round would precede the second.
    for number, channel in enumerate(channels * 2):
        channel.publish("news.today", b"%d" % number, exchange="amq.topic")
        assert [receive(broker, "news", 1) for broker in (node, rabbit)] == [[b"%d" % number]] * 2
    for publisher, consumer in (channels, channels[::-1]):
        publisher.publish("work", b"job")
        tag = consumer.consume("work", no_ack=True)
        assert consumer.expect("basic.deliver", within=WITHIN).properties["headers"]["x-original-routing-key"] == "work"
        consumer.call("basic.cancel", consumer_tag=tag)
    node.ctl("clear_policy", "f")
    wait_for(lambda: not any(one["name"].startswith("federation") for one in request(rabbit.http_port, "exchanges")[1]))


def link_with(cluster, kind):
    authority, tls_port = Authority(cluster), free_port()
    rabbit = kind(cluster, settings=tls_settings(authority, tls_port)).await_serving()
    node = cluster.node("a").start()
    shovel_there_and_back(node, rabbit, authority, tls_port)
    change_source_of_shovel(node, rabbit)
    federate_each_other(node, rabbit)
