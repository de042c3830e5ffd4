"""Defines shovels and upstreams, and reads their state."""

import json

from tests.support.waiting import wait_for

LOCAL = "amqp://"


def uri(broker, login="guest:guest"):
    return f"amqp://{login}@127.0.0.1:{broker.port}"


def keys(**named):
    return {"reconnect-delay": 1, **{key.replace("_", "-"): value for key, value in named.items()}}


def shovel(node, name, **named):
    node.ctl("set_parameter", "shovel", name, json.dumps(keys(**{"src_uri": LOCAL, "dest_uri": LOCAL, **named})))


def await_state(node, name, state, reason=""):
    """Returns the row of the shovel, which must be listed all the time."""

    def row():
        (found,) = (one for one in node.rows("shovel_status") if one["name"] == name)
        return found["state"] == state and reason in (found["termination_reason"] or "") and found

    return wait_for(row, what=f"shovel {name} is {state} with {reason!r}")


def fill(broker, queue, count, size=0, **arguments):
    """Declares the queue, and returns the bodies that it has confirmed."""
    channel = broker.connect().channel()
    channel.call("queue.declare", queue=queue, durable=True, arguments=arguments)
    channel.call("confirm.select")
    bodies = [(b"%d" % number).ljust(size) for number in range(count)]
    for body in bodies:
        channel.publish(queue, body, delivery_mode=2)
    assert all(channel.outcomes(count))
    channel.connection.close()
    return bodies


def receive(broker, queue, count):
    channel = broker.connect().channel()
    wait_for(
        lambda: channel.exists("queue", queue) and channel.ready(queue) >= count, what=f"{queue} has {count} messages"
    )
    return channel.drain(queue)
