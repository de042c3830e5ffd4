"""Code for several scenarios with mirrored queues."""

import contextlib
import json
import re

from tests.support.amqp.expectations import QUIET, WITHIN, Timeout
from tests.support.clients import PERSISTENT, confirming
from tests.support.speed import measured
from tests.support.waiting import wait_for

SOON = 10.0  # seconds until a change that needs no command
AUTOMATIC = {"ha-sync-mode": "automatic"}
# Possible replies to a publish in confirm mode.
OUTCOMES = ("basic.ack", "basic.nack")


def policy(node, mode="all", params=None, pattern="^m", **keys):
    """Sets a policy that mirrors the queues whose names match; `keys` are policy keys such as ha_sync_mode."""
    settings = {"ha-mode": mode, **{key.replace("_", "-"): value for key, value in keys.items()}}
    if params is not None:
        settings["ha-params"] = params
    node.ctl("set_policy", "ha", pattern, json.dumps(settings))


def names(*nodes):
    return [node.name for node in nodes]


def queue_nodes(node, queue="m"):
    """Returns the short names of the owner, the mirrors and the in-sync mirrors, such as ('a', 'bc', 'b'); None without
    a queue."""
    columns = ("name", "node", "slave_pids", "synchronised_slave_pids")
    for row in node.rows("list_queues", *columns):
        if row["name"] == queue:
            return (
                row["node"].split("@")[0],
                short_names(row["slave_pids"]),
                short_names(row["synchronised_slave_pids"]),
            )
    return None


def short_names(pids):
    return "".join(sorted(re.findall(r"<(\w+)@", str(pids))))


def await_mirrors(node, owner, mirrors, in_sync=None, queue="m", within=SOON):
    """Waits until this node lists this owner and these mirrors. Without `in_sync`, all mirrors must be in sync."""
    wanted = (owner, mirrors, mirrors if in_sync is None else in_sync)
    try:
        wait_for(lambda: queue_nodes(node, queue) == wanted, within)
    except AssertionError:
        assert queue_nodes(node, queue) == wanted, f"the owner and mirrors of {queue} at {node.short} after {within} s"


def await_owner(node, *owners, queue="m", within=SOON):
    """Waits until one of these nodes owns the queue. Returns that node."""
    wanted = [owner.short for owner in owners]

    def found():
        name = (queue_nodes(node, queue) or ("",))[0]
        return owners[wanted.index(name)] if name in wanted else None

    return wait_for(found, within, f"one of {wanted} owns {queue}")


def mirrored(cluster, *kinds, queue="m", options=(), **keys):
    """Starts a cluster whose first node owns a durable queue, with in-sync mirrors at all other nodes."""
    members = cluster.form(*(kinds or ("disc",) * 3), options=options)
    return declared(members, queue, **keys)


def declared(members, queue="m", **keys):
    first, *others = members
    policy(first, **{"ha_sync_mode": "automatic", **keys})
    first.declare(queue=queue, durable=True)
    await_mirrors(first, first.short, "".join(node.short for node in others), queue=queue)
    return members


def members_of(node, queue="m"):
    """Returns the short names of the members that are online and in sync, such as 'ab'."""
    return "".join(
        sorted(row["node"].split("@")[0] for row in node.rows("list_members", queue) if row["state"] == "in sync")
    )


def await_members(node, members, queue="m"):
    wait_for(
        lambda: members_of(node, queue) == members,
        what=f"{node.short} lists {members} as the in-sync members of {queue}",
    )


def await_equal_replicas(node, replicas, queue="m"):
    """Waits until this many replicas of an idle queue are in sync, and can read the same messages."""

    def are_equal():
        try:
            result = node.rows("verify_queue", queue)
        except AssertionError:  # the replicas differ or are damaged, or the queue has no owner at present
            return False
        compared = [(mirror["state"], mirror.get("compared_by_content")) for mirror in result["mirrors"]]
        return compared == [("same", result["messages"])] * (replicas - 1)

    def are_in_sync():
        # A replica is compared as soon as it has caught up. The controller adds it to the in-sync set later.
        columns = ("name", "type", "synchronised_slave_pids")
        (row,) = (row for row in node.rows("list_queues", *columns) if row["name"] == queue)
        if row["type"] == "classic":
            return len(short_names(row["synchronised_slave_pids"])) == replicas - 1
        return len(members_of(node, queue)) == replicas

    wait_for(lambda: are_equal() and are_in_sync(), what=f"{queue} has {replicas} equal replicas")


def declared_quorum(members, queue="m", size=None):
    """Declares a quorum queue at the first of the nodes; without `size`, it has as many members."""
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": size or len(members)}
    members[0].declare(queue=queue, durable=True, arguments=arguments)
    return members


def fill(node, bodies, queue="m", within=WITHIN):
    """Publishes these bodies as persistent messages and checks their confirms."""
    channel = confirming(node.channel())
    for body in bodies:
        channel.publish(queue, body, **PERSISTENT)
    outcomes = channel.outcomes(len(bodies), within) if bodies else []
    assert outcomes == [True] * len(bodies), "the confirms"
    channel.connection.close()


def fill_and_page_out(owner, bodies, queue="m"):
    """Like fill(), for a megabyte and the settings PAGED. Returns a body that the owner has only on its disk.

    A message stays in memory until the commit of its chunk has ended. The next commit begins only then."""
    path, middle, split = owner.directory / "data/store/bodies", bodies[len(bodies) // 2], len(bodies) * 2 // 3
    for part in (bodies[:split], bodies[split:]):
        fill(owner, part, queue)
        body = middle if middle in part else part[len(part) // 2]
        wait_for(lambda body=body: path.exists() and body in path.read_bytes(), what="the messages are written")
    return middle


def numbered(count, prefix="x"):
    return [f"{prefix}{number}".encode() for number in range(count)]


def drained(node, queue="m", skips_flagged_copies=False):
    """Waits until the queue serves, then consumes it. Returns all bodies in order.

    `skips_flagged_copies`: omits a body that arrives again with the flag `redelivered`, as it may after a recovery.
    """
    channel = node.channel()
    wait_for(lambda: serves(channel, queue), SOON, f"{queue} serves")
    count, bodies = channel.ready(queue), []
    channel.consume(queue, no_ack=True)
    with contextlib.suppress(Timeout):
        while True:
            message = channel.expect("basic.deliver", within=QUIET if len(bodies) >= count else SOON)
            if skips_flagged_copies and message.redelivered and message.body in bodies:
                count -= 1
            else:
                bodies.append(message.body)
    channel.connection.close()
    return bodies


def serves(channel, queue="m"):
    """Returns whether a passive declare finds the queue. If not, reopens the channel."""
    channel.send("queue.declare", queue=queue, passive=True)
    answer = channel.next(waiting_for="queue.declare-ok", within=20)
    if answer.name == "queue.declare-ok":
        return True
    assert (answer.name, answer.reply_code) == ("channel.close", 404), "the reply"
    channel.send("channel.close-ok")
    channel.call("channel.open")
    return False


def expect_404_at_once(channel, method, **arguments):
    """Expects a channel error 404, which is promised within a second. Then reopens the channel."""
    with measured(f"refusing {method}", 1.0):
        channel.expect_refusal(method, 404, **arguments)


def confirmed(channel, within=20):
    """Returns whether the only publish in flight on this channel is acked."""
    answer = channel.next(within=within, waiting_for="a confirm")
    assert answer.name in OUTCOMES, answer
    return answer.name == "basic.ack"


OLD, NEW = numbered(5, "old"), numbered(3, "new")


def half_mirrored(cluster, **keys):
    """Node a owns m; the mirror at b has only the new messages; c has no mirror."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, OLD)
    policy(a, "nodes", names(a, b), ha_sync_mode="manual", **keys)
    await_mirrors(a, "a", "b", "")
    fill(a, NEW)
    return a, b, c
