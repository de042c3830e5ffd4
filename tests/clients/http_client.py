#!/usr/bin/python3
"""Checks counters and tracing in the HTTP API, with a real client."""

import pika
from checks import HOST, PORT, check, eventually, run_checks, same, unique
from http_calls import call, get, status


@check("a user sees and does what the tags and permissions allow")
def users():
    user, vhost = unique("user"), unique("vhost")
    login = f"{user}:pw"
    same(status("PUT", f"/users/{user}", {"password": "pw", "tags": "management"}), 201)
    same(status("PUT", f"/vhosts/{vhost}", {}), 201)
    same(get("/vhosts", user=login), [])
    same(status("GET", "/nodes", user=login), 401)
    same(status("GET", f"/queues/{vhost}", user=login), 401)
    same(status("PUT", f"/permissions/{vhost}/{user}", {"configure": "^mine", "write": "", "read": ""}), 201)
    same(status("PUT", f"/queues/{vhost}/mine", {}, user=login), 201)
    same(call("PUT", f"/queues/{vhost}/other", {}, user=login)[1], {"error": "not_authorised", "reason": "Access refused."})
    same(status("DELETE", f"/vhosts/{vhost}"), 204)
    same(status("DELETE", f"/users/{user}"), 204)


def open_channel():
    return pika.BlockingConnection(pika.ConnectionParameters(HOST, PORT)).channel()


@check("messages are counted for their queue, exchange, channel, vhost and the cluster")
def message_stats():
    queue, exchange = unique("counted"), unique("counter")
    before = get("/overview")["message_stats"]
    channel = open_channel()
    channel.confirm_delivery()
    channel.queue_declare(queue, durable=True)
    channel.exchange_declare(exchange, "fanout")
    channel.queue_bind(queue, exchange)
    for _ in range(3):
        channel.basic_publish(exchange, "", b"x", pika.BasicProperties(delivery_mode=2))
    for _ in range(2):
        channel.basic_ack(channel.basic_get(queue)[0].delivery_tag)
    counted = eventually(lambda: [found for found in [get(f"/queues/%2F/{queue}")] if found["message_stats"]["ack"] == 2])[0]
    stats = counted["message_stats"]
    same([stats[name] for name in ("publish", "get", "deliver_get", "disk_writes")], [3, 2, 2, 3])
    same((counted["messages"], "rate" in counted["messages_details"], "rate" in stats["publish_details"]), (1, True, True))
    found = get(f"/exchanges/%2F/{exchange}")["message_stats"]
    same((found["publish_in"], found["publish_out"]), (3, 3))
    mine = [found["message_stats"] for found in get("/channels") if found["message_stats"]["publish"] == 3]
    same([(found["confirm"], found["ack"]) for found in mine], [(3, 2)])
    after = get("/overview")["message_stats"]
    same([after[name] - before[name] >= 2 for name in ("publish", "confirm", "get", "ack")], [True] * 4)
    same(get("/vhosts/%2F")["message_stats"]["publish"] >= 3, True)
    channel.queue_delete(queue)
    channel.exchange_delete(exchange)
    channel.connection.close()


@check("rates and samples follow the messages, until they are reset")
def samples():
    queue = unique("sampled")
    channel = open_channel()
    channel.queue_declare(queue)

    def publish_rate():
        channel.basic_publish("", queue, b"x")
        return get(f"/queues/%2F/{queue}")["message_stats"]["publish_details"]["rate"]

    same(eventually(publish_rate) > 0, True)
    window = "msg_rates_age=60&msg_rates_incr=5&lengths_age=60&lengths_incr=5"
    found = get(f"/queues/%2F/{queue}?{window}")
    details = found["message_stats"]["publish_details"]
    taken = [one["sample"] for one in details["samples"]]
    same((len(taken), taken[0], taken[-1], taken == sorted(taken, reverse=True)), (13, found["message_stats"]["publish"], 0, True))
    same((details["samples"][0]["timestamp"] % 5000, details["avg_rate"] > 0), (0, True))
    same(found["messages_details"]["samples"][0]["sample"], found["messages"])
    same(len(get(f"/overview?{window}")["queue_totals"]["messages_details"]["samples"]), 13)
    same(status("GET", "/overview?msg_rates_age=600&msg_rates_incr=1"), 400)
    same(status("GET", "/queues?lengths_age=x&lengths_incr=5"), 200)
    same(status("DELETE", "/reset"), 204)
    same(get(f"/queues/%2F/{queue}")["message_stats"]["publish_details"]["rate"], 0)
    channel.queue_delete(queue)
    channel.connection.close()


@check("connections count their bytes, and the overview what comes and goes")
def churn():
    before = get("/overview")["churn_rates"]
    channel = open_channel()
    channel.queue_delete(channel.queue_declare(unique("churn")).method.queue)
    port = channel.connection._impl._transport._sock.getsockname()[1]
    mine = eventually(lambda: [found for found in get("/connections") if found["peer_port"] == port])[0]
    same([mine[name] > 0 for name in ("recv_oct", "recv_cnt", "send_oct", "send_cnt", "connected_at")], [True] * 5)
    same("rate" in mine["recv_oct_details"], True)
    channel.connection.close()
    changes = ("connection_created", "channel_created", "channel_closed", "queue_declared", "queue_created", "queue_deleted")
    after = get("/overview")["churn_rates"]
    same([after[name] - before[name] > 0 for name in changes], [True] * 6)


@check("messages of a traced vhost are copied")
def tracing():
    vhost = unique("traced")
    same(status("PUT", f"/vhosts/{vhost}", {"tracing": True}), 201)
    same(get(f"/vhosts/{vhost}")["tracing"], True)
    connection = pika.BlockingConnection(pika.ConnectionParameters(HOST, PORT, vhost))
    channel = connection.channel()
    for queue in ("copies", "q"):
        channel.queue_declare(queue)
    channel.queue_bind("copies", "amq.rabbitmq.trace", "#")
    channel.basic_publish("", "q", b"body", pika.BasicProperties(priority=1, headers={"a": "b"}))
    eventually(lambda: channel.basic_get("q", auto_ack=True)[0])
    copies = [eventually(lambda: (got := channel.basic_get("copies", auto_ack=True))[0] and got) for _ in range(2)]
    same([(copy[0].routing_key, copy[2]) for copy in copies], [("publish.", b"body"), ("deliver.q", b"body")])
    published, delivered = (copy[1].headers for copy in copies)
    same((published["routing_keys"], published["routed_queues"], published["vhost"]), (["q"], ["q"], vhost))
    same((published["properties"], published["user"]), ({"priority": 1, "headers": {"a": "b"}}, "guest"))
    same((delivered["redelivered"], delivered["channel"], delivered["exchange_name"]), (0, 1, ""))
    same(status("PUT", f"/vhosts/{vhost}", {"tracing": False}), 204)
    channel.basic_publish("", "q", b"body")
    eventually(lambda: channel.basic_get("q", auto_ack=True)[0])
    same(channel.basic_get("copies"), (None, None, None))
    same(status("DELETE", f"/vhosts/{vhost}"), 204)


run_checks()
