"""Problems that the log and the counters show, and their repair by the advice of doctor."""

import contextlib
import json
import signal
import socket
import threading
import time

from tests.support.amqp.expectations import Timeout
from tests.support.certificates import Authority, certified
from tests.support.clients import confirming
from tests.support.doctor import find, healthy, problems, repair
from tests.support.mirrored import drained, fill
from tests.support.ports import free_port
from tests.support.waiting import wait_for


def test_different_secrets_are_named(cluster):
    """Both sides name the secret, and neither is told to continue alone."""
    a, _, c = healthy(cluster, "disc", "disc", "disc")
    c.kill()
    secret = cluster.directory / "other_secret"
    secret.write_text("not the secret of the others\n")
    secret.chmod(0o400)
    c.launch("--cluster-secret-file", str(secret)).await_operators()
    for node in (a, c):
        wait_for(
            lambda node=node: any("secrets differ" in one["text"] for one in find(node, "link_refused")),
            what="the secret is named",
        )
        text = node.ctl("doctor", exit_code=69)
        assert "force_boot" not in text and (node is c or "forget_cluster_node" not in text), text
    repair(a, "link_refused", by_hand=c.restart)


def test_different_tls_settings_are_named(cluster):
    """A member that restarts without TLS is named on both sides, whichever of them connects."""
    a, b = certified(cluster, Authority(cluster), "ab")
    a.start()
    b.start("--join", f"localhost:{a.cluster_port}")
    for node in (a, b):
        cluster.await_running(a, b)
        node.kill()
        with_tls, node.options = node.options, []
        node.launch().await_operators()
        for asked in (a, b):
            wait_for(
                lambda asked=asked: any("TLS" in one["text"] for one in find(asked, "link_refused")),
                what=f"{asked.name} names TLS",
            )
        node.kill()
        node.options = with_tls
        node.start()


def test_invalid_configuration_is_reported(cluster):
    """The error is reported without a reload, and ends with its correction."""
    (a,) = healthy(cluster)
    config = cluster.directory / "care.conf"
    config.write_text("hartbeat = 5\n")
    a.ctl("doctor", exit_code=69, output="hartbeat")
    config.write_text("listeners.ssl.default = 5671\nssl_options.certfile = /absent.pem\n")
    a.ctl("doctor", exit_code=69, output="cannot use the file /absent.pem")
    repair(a, "configuration_invalid", by_hand=lambda: config.write_text("heartbeat = 5\n"))


def test_certificate_that_failed_to_reload_is_reported(cluster):
    """The corrected files are loaded."""
    key, certificate = cluster.directory / "key", cluster.directory / "certificate"

    def issue():
        Authority.request("-x509", "-days", 90, "-out", certificate, key=key, subject="a")

    issue()
    (a,) = healthy(
        cluster,
        settings=f"listeners.ssl.default = {free_port()}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}",
    )
    certificate.write_text("half a file")
    a.process.send_signal(signal.SIGHUP)
    repair(a, "certificate_not_reloaded", by_hand=issue)


def test_failed_listener_is_repaired(cluster):
    """The port is freed, and the node is restarted."""
    with socket.create_server(("", port := free_port())) as taken:
        (a,) = healthy(cluster, settings=f"prometheus.tcp.port = {port}")
        repair(a, "listener_failed", by_hand=taken.close)


def test_default_password_is_replaced(cluster):
    """Guest gets another password."""
    (a,) = healthy(cluster, settings="loopback_users = none")
    (problem,) = find(a, "default_password")
    assert "guest" in problem["text"], problem
    a.ctl("change_password", "guest", "another")
    assert find(a, "default_password") == []


def test_repeated_warning_is_reported(cluster):
    """An error that clients cause again and again is reported with its text."""
    (a,) = healthy(cluster)
    for _ in range(10):
        a.channel().expect_refusal("queue.declare", 404, queue="missing", passive=True)
    (problem,) = wait_for(lambda: find(a, "repeated_warning"))
    assert "10 lines" in problem["text"] and "missing" in problem["text"], problem


def test_exchange_that_drops_messages_is_named(cluster):
    """The exchange that drops messages is named, and a returned message is no problem."""
    (a,) = healthy(cluster)
    channel = confirming(a.channel())
    channel.publish("key", b"returned", "amq.direct", mandatory=True)
    channel.expect("basic.return"), channel.expect("basic.ack")
    channel.publish_confirmed("key", b"dropped", "amq.topic")
    (problem,) = find(a, "messages_unroutable")
    assert "amq.topic" in problem["text"], problem


def test_overflowing_queue_is_named(cluster):
    """The queue that drops its oldest messages is named until it has room."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True, arguments={"x-max-length": 1})
    fill(a, [b"old", b"new"], "q")

    def consume():
        assert drained(a, "q") == [b"new"]

    repair(a, "queue_overflowing", by_hand=consume)


def test_requeue_loop_is_reported(cluster):
    """The finding names the message and its consumer on another node, and its remedy parks the message."""
    a, b = healthy(cluster, "disc", "disc")
    a.declare(queue="q", durable=True)
    confirming(a.channel()).publish_confirmed("q", b"poison", message_id="order-4711")
    channel = b.channel()
    channel.consume("q", consumer_tag="worker-1")

    def consume():
        with contextlib.suppress(Timeout, OSError):
            while True:
                channel.send("basic.reject", delivery_tag=channel.expect("basic.deliver").delivery_tag, requeue=True)
                time.sleep(0.02)

    threading.Thread(target=consume, daemon=True).start()
    (problem,) = wait_for(lambda: find(a, "requeue_loop"), what="doctor reports the loop")
    assert "message 'order-4711'" in problem["text"] and "Consumer 'worker-1'" in problem["text"]
    repair(a, "requeue_loop")
    wait_for(lambda: drained(a, "q.parked") == [b"poison"], what="the message is parked")


def test_a_long_pause_is_reported(cluster):
    """An import brings the time of the pause."""
    (a,) = healthy(cluster)
    queue = {"vhost": "/", "name": "q", "paused_since": int(time.time()) - 3 * 3600}
    (cluster.directory / "paused.json").write_text(json.dumps({"queues": [queue]}))
    a.ctl("import_definitions", cluster.directory / "paused.json")
    fill(a, [b"x"] * 1000, "q")
    assert [problem["text"] for problem in problems(a) if "'q'" in problem["text"]] == [
        "Queue 'q' in vhost '/' has been paused for 3 h."
    ]
    repair(a, "queue_paused")
