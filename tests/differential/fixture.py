"""What both brokers have before each request."""

EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
NODE = "rabbit@localhost"
# The users whose requests are compared, with their tags. `outsider` and `root` have no permissions.
ROLES = {
    "untagged": [],
    "manager": ["management"],
    "policymaker": ["policymaker"],
    "monitor": ["monitoring"],
    "outsider": ["policymaker", "monitoring"],
    "root": ["administrator"],
}
UPSTREAM = {"uri": "amqp://upstream"}
ARGUMENTS = {"x-match": "all", "colour": "red"}


def in_v(*objects):
    return [{"vhost": "v", **one} for one in objects]


def queue(name, vhost="v", **arguments):
    return {"vhost": vhost, "name": name, "durable": True, "auto_delete": False, "arguments": arguments}


def exchange(name, kind):
    return {"name": name, "type": kind, "durable": True, "auto_delete": False, "internal": False, "arguments": {}}


def binding(source, destination, key, kind="queue", **arguments):
    return {
        "source": source,
        "destination": destination,
        "destination_type": kind,
        "routing_key": key,
        "arguments": arguments,
    }


def policy(**definition):
    return {"pattern": "^busy$", "apply-to": "queues", "priority": 1, "definition": definition}


DEFINITIONS = {
    "users": [{"name": name, "password": name, "tags": tags} for name, tags in ROLES.items()]
    + [{"name": "u", "password": "u", "tags": ["management"], "limits": {"max-channels": 50}}],
    "vhosts": [{"name": name, "metadata": {"description": "about", "tags": ["t"]}} for name in ("v", "spare")],
    "permissions": in_v(
        *({"user": user, **EVERYTHING} for user in ("guest", "u", "untagged", "manager", "policymaker", "monitor"))
    ),
    "topic_permissions": in_v({"user": "u", "exchange": "x", "write": ".*", "read": ".*"}),
    "global_parameters": [{"name": "g", "value": {"a": 1}}, {"name": "cluster_name", "value": "both"}],
    "parameters": in_v(
        {"component": "federation-upstream", "name": "p", "value": UPSTREAM},
        {"component": "vhost-limits", "name": "limits", "value": {"max-queues": 100}},
        {"component": "operator_policy", "name": "p", "value": policy(**{"max-length": 1000})},
    ),
    "policies": in_v({"name": "p", **policy(**{"max-length-bytes": 100_000})}),
    "exchanges": in_v(exchange("x", "topic"), exchange("y", "fanout")),
    "queues": [
        queue("q", **{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}),
        queue("dead"),
        queue("busy"),
    ],
    "bindings": in_v(
        binding("x", "q", "k"),
        binding("x", "q", ""),
        binding("x", "q", "a b/c~d%e+f.#*é"),
        binding("x", "q", "h", **ARGUMENTS),
        binding("x", "y", "k", "exchange"),
        binding("x", "busy", "busy"),
    ),
}


def start_traffic(broker):
    """Opens the connection whose statistics are compared. It uses the queue `busy` in every way that is counted."""
    connection = broker.connect("policymaker", connection_name="named")
    channel = connection.channel()
    channel.call("queue.declare", queue="private", exclusive=True)
    channel.call("confirm.select")
    for key in ("busy", "busy", "busy", "nowhere"):
        channel.publish_confirmed(key, b"body", "x", delivery_mode=2, timestamp=1)
    channel.call("basic.get", queue="busy", no_ack=True)
    channel.call("basic.qos", prefetch_count=1)
    channel.call("basic.consume", queue="busy", consumer_tag="tag")
    channel.expect("basic.deliver")
    return connection
