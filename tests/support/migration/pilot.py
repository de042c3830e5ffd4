"""Moves one queue of a broker, and then its vhost, to Warren and back, while applications stay behind."""

from tests.support.amqp.frames import plain_response
from tests.support.migration.definitions import EVERYTHING
from tests.support.operated import operated, request
from tests.support.waiting import wait_for

LOGIN = {"response": plain_response("boss", "boss")}
LIMIT = 3  # connections to the vhost of the pilot


class RetryingApplication:
    """Consumes `work`, and sends its retries through a queue with a TTL and a dead-letter exchange."""

    def __init__(self, broker, vhost):
        self.channel = broker.connect(vhost=vhost, **LOGIN).channel()
        retry = {"x-message-ttl": 2500, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "work"}
        for queue, arguments in ("work", {}), ("retry", retry):
            self.channel.call("queue.declare", queue=queue, durable=True, arguments=arguments)
        self.channel.consume("work", no_ack=True)

    def send_retry(self):
        self.channel.publish("retry", b"again")

    def expect_retry(self):
        self.channel.expect_bodies(b"again")


def declare(broker, queue, bodies, **arguments):
    channel = broker.connect(vhost="pilot", **LOGIN).channel()
    channel.call("confirm.select")
    channel.call("queue.declare", queue=queue, durable=True, arguments=arguments)
    for body in bodies:
        channel.publish_confirmed(queue, body, delivery_mode=2)
    channel.connection.close()


def drain(broker, queue):
    channel = broker.connect(vhost="pilot", **LOGIN).channel()
    bodies = channel.drain(queue)
    channel.connection.close()
    return bodies


def prepare(old):
    definitions = {
        "vhosts": [{"name": "pilot"}, {"name": "rest"}],
        "users": [{"name": "boss", "password": "boss", "tags": "administrator"}],
        "permissions": [{"user": "boss", "vhost": vhost, **EVERYTHING} for vhost in ("pilot", "rest")],
        "parameters": [
            {"vhost": "pilot", "component": "vhost-limits", "name": "limits", "value": {"max-connections": LIMIT}}
        ],
    }
    assert request(old.http_port, "definitions", method="POST", body=definitions)[0] == 204
    wait_for(
        lambda: set(request(old.http_port, "vhosts/pilot")[1]["cluster_state"].values()) == {"running"},
        what="every node has started the vhost",
    )
    assert request(old.http_port, "users/guest", method="DELETE")[0] == 204
    for number in range(9):
        declare(old, f"orders{number}", [b"old"])


def run_pilot(cluster, old):
    """`old` has an `http_port` and the user guest, and `connect()` takes the arguments of connection.open."""
    prepare(old)
    members = operated(cluster, ("a", "b", "c"), "default_queue_type = quorum\n", host="localhost")
    new = members[0]
    (password := cluster.directory / "password").write_text("boss\n")
    url = f"http://boss@127.0.0.1:{old.http_port}"
    options = "--password-file", str(password), "--vhost", "pilot"
    neighbour, stranger = RetryingApplication(old, "pilot"), RetryingApplication(old, "rest")

    new.ctl("migrate", "--from", url, *options, "--queues", "^orders0$", "--no-wait")
    new.ctl("migrate", "--from", url, *options, "--finish", exit_code=69, output="a partial migration is running")
    new.ctl("migrate", "--from", url, *options, "--queues", "^orders0$", "--finish", output="these queues is finished")
    assert (drain(new, "orders0"), drain(new, "orders1")) == ([b"old"], [])
    assert {row["name"] for row in new.rows("list_vhosts")} == {"/", "pilot"}
    queues = new.rows("list_queues", "-p", "pilot", "name", "type", "pid")
    assert {row["type"] for row in queues} == {"classic"}
    assert all(any(node.name in row["pid"] for row in queues) for node in members), "every node has queues"

    new.ctl("migrate", "--from", url, *options, "--no-wait", output="only one connection")
    for application in neighbour, stranger:
        application.send_retry()
    wait_for(lambda: drain(new, "orders8"), what="the whole vhost moves")
    assert drain(old, "orders8") == [], "a client still gets into the vhost"
    for application in neighbour, stranger:
        application.expect_retry()
    neighbour.channel.connection.close()
    new.ctl("migrate", "--from", url, *options, "--finish", output="vhost 'pilot' is finished")

    depths = {row["name"]: row["messages"] for row in new.rows("list_queues", "-p", "pilot", "name", "messages")}
    assert [depths[f"orders{number}"] for number in range(1, 8)] == [1] * 7, "every message has moved once"

    declare(new, "parts", [b"new"] * 8, **{"x-partitions": 4, "x-queue-type": "classic"})
    new.ctl("convert_queue", "-p", "pilot", "orders1", "quorum")
    for step in "--no-wait", "--finish":
        new.ctl("migrate", "--to", url, *options, step)
    assert (drain(old, "parts"), drain(old, "orders1")) == ([b"new"] * 8, [b"old"])
    stranger.send_retry()
    stranger.expect_retry()
    assert request(old.http_port, "users/guest", user="boss:boss")[0] == 404
