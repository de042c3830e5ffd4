"""Counters and tracing in the HTTP API, with a real client."""

import pika

from tests.support.amqp.expectations import unique
from tests.support.waiting import wait_for


def test_tags_and_permissions_limit_a_user(api):
    """A user sees and does what the tags and permissions allow."""
    user, vhost = unique("user"), unique("vhost")
    login = f"{user}:pw"
    assert api.status("PUT", f"/users/{user}", {"password": "pw", "tags": "management"}) == 201
    assert api.status("PUT", f"/vhosts/{vhost}", {}) == 201
    assert api.get("/vhosts", user=login) == []
    assert api.status("GET", "/nodes", user=login) == 401
    assert api.status("GET", f"/queues/{vhost}", user=login) == 401
    assert api.status("PUT", f"/permissions/{vhost}/{user}", {"configure": "^mine", "write": "", "read": ""}) == 201
    assert api.status("PUT", f"/queues/{vhost}/mine", {}, user=login) == 201
    assert api.call("PUT", f"/queues/{vhost}/other", {}, user=login)[1] == {
        "error": "not_authorised",
        "reason": "Access refused.",
    }
    assert api.status("DELETE", f"/vhosts/{vhost}") == 204
    assert api.status("DELETE", f"/users/{user}") == 204


def open_channel(broker):
    return pika.BlockingConnection(pika.ConnectionParameters(broker.address, broker.port)).channel()


def test_messages_are_counted(broker, api):
    """Messages are counted for their queue, exchange, channel, vhost and the cluster."""
    queue, exchange = unique("counted"), unique("counter")
    before = api.get("/overview")["message_stats"]
    channel = open_channel(broker)
    channel.confirm_delivery()
    channel.queue_declare(queue, durable=True)
    channel.exchange_declare(exchange, "fanout")
    channel.queue_bind(queue, exchange)
    for _ in range(3):
        channel.basic_publish(exchange, "", b"x", pika.BasicProperties(delivery_mode=2))
    for _ in range(2):
        channel.basic_ack(channel.basic_get(queue)[0].delivery_tag)
    counted = wait_for(
        lambda: [found for found in [api.get(f"/queues/%2F/{queue}")] if found["message_stats"]["ack"] == 2]
    )[0]
    stats = counted["message_stats"]
    assert [stats[name] for name in ("publish", "get", "deliver_get", "disk_writes")] == [3, 2, 2, 3]
    assert counted["messages"] == 1
    assert "rate" in counted["messages_details"]
    assert "rate" in stats["publish_details"]
    found = api.get(f"/exchanges/%2F/{exchange}")["message_stats"]
    assert (found["publish_in"], found["publish_out"]) == (3, 3)
    mine = [found["message_stats"] for found in api.get("/channels") if found["message_stats"]["publish"] == 3]
    assert [(found["confirm"], found["ack"]) for found in mine] == [(3, 2)]
    after = api.get("/overview")["message_stats"]
    assert [after[name] - before[name] >= 2 for name in ("publish", "confirm", "get", "ack")] == [True] * 4
    assert api.get("/vhosts/%2F")["message_stats"]["publish"] >= 3
    channel.queue_delete(queue)
    channel.exchange_delete(exchange)
    channel.connection.close()


def test_samples_follow_the_messages(broker, api):
    """Rates and samples follow the messages, until they are reset."""
    queue = unique("sampled")
    channel = open_channel(broker)
    channel.queue_declare(queue)

    def publish_rate():
        channel.basic_publish("", queue, b"x")
        return api.get(f"/queues/%2F/{queue}")["message_stats"]["publish_details"]["rate"]

    assert wait_for(publish_rate) > 0
    window = "msg_rates_age=60&msg_rates_incr=5&lengths_age=60&lengths_incr=5"
    found = api.get(f"/queues/%2F/{queue}?{window}")
    details = found["message_stats"]["publish_details"]
    taken = [one["sample"] for one in details["samples"]]
    assert len(taken) == 13
    assert taken[0] == found["message_stats"]["publish"]
    assert taken[-1] == 0
    assert taken == sorted(taken, reverse=True)
    assert details["samples"][0]["timestamp"] % 5000 == 0
    assert details["avg_rate"] > 0
    assert found["messages_details"]["samples"][0]["sample"] == found["messages"]
    assert len(api.get(f"/overview?{window}")["queue_totals"]["messages_details"]["samples"]) == 13
    assert api.status("GET", "/overview?msg_rates_age=600&msg_rates_incr=1") == 400
    assert api.status("GET", "/queues?lengths_age=x&lengths_incr=5") == 200
    assert api.status("DELETE", "/reset") == 204
    assert api.get(f"/queues/%2F/{queue}")["message_stats"]["publish_details"]["rate"] == 0
    channel.queue_delete(queue)
    channel.connection.close()


def test_bytes_and_churn_are_counted(broker, api):
    """Connections count their bytes, and the overview what comes and goes."""
    before = api.get("/overview")["churn_rates"]
    channel = open_channel(broker)
    channel.queue_delete(channel.queue_declare(unique("churn")).method.queue)
    port = channel.connection._impl._transport._sock.getsockname()[1]
    mine = wait_for(lambda: [found for found in api.get("/connections") if found["peer_port"] == port])[0]
    assert [mine[name] > 0 for name in ("recv_oct", "recv_cnt", "send_oct", "send_cnt", "connected_at")] == [True] * 5
    assert "rate" in mine["recv_oct_details"]
    channel.connection.close()
    changes = (
        "connection_created",
        "channel_created",
        "channel_closed",
        "queue_declared",
        "queue_created",
        "queue_deleted",
    )
    after = api.get("/overview")["churn_rates"]
    assert [after[name] - before[name] > 0 for name in changes] == [True] * 6


def test_tracing_copies_messages(broker, api):
    """Messages of a traced vhost are copied."""
    vhost = unique("traced")
    assert api.status("PUT", f"/vhosts/{vhost}", {"tracing": True}) == 201
    assert api.get(f"/vhosts/{vhost}")["tracing"] is True
    connection = pika.BlockingConnection(pika.ConnectionParameters(broker.address, broker.port, vhost))
    channel = connection.channel()
    for queue in ("copies", "q"):
        channel.queue_declare(queue)
    channel.queue_bind("copies", "amq.rabbitmq.trace", "#")
    channel.basic_publish("", "q", b"body", pika.BasicProperties(priority=1, headers={"a": "b"}))
    wait_for(lambda: channel.basic_get("q", auto_ack=True)[0])
    copies = [wait_for(lambda: (got := channel.basic_get("copies", auto_ack=True))[0] and got) for _ in range(2)]
    assert [(copy[0].routing_key, copy[2]) for copy in copies] == [("publish.", b"body"), ("deliver.q", b"body")]
    published, delivered = (copy[1].headers for copy in copies)
    assert (published["routing_keys"], published["routed_queues"], published["vhost"]) == (["q"], ["q"], vhost)
    assert (published["properties"], published["user"]) == ({"priority": 1, "headers": {"a": "b"}}, "guest")
    assert (delivered["redelivered"], delivered["channel"], delivered["exchange_name"]) == (0, 1, "")
    assert api.status("PUT", f"/vhosts/{vhost}", {"tracing": False}) == 204
    channel.basic_publish("", "q", b"body")
    wait_for(lambda: channel.basic_get("q", auto_ack=True)[0])
    assert channel.basic_get("copies") == (None, None, None)
    assert api.status("DELETE", f"/vhosts/{vhost}") == 204
