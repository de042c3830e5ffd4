"""The users and other definitions of a small shop on RabbitMQ."""

import base64
import hashlib

PASSWORD = "old pässword"
ALGORITHMS = ("sha256", "sha512", "md5")
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
QUEUE = {"vhost": "shop", "durable": True, "auto_delete": False}
BINDING = {"vhost": "shop", "arguments": {}, "routing_key": ""}


def password_hash(algorithm):
    salt = b"\x01\xfe\x00s"
    return base64.b64encode(salt + hashlib.new(algorithm, salt + PASSWORD.encode()).digest()).decode()


def a_shop():
    """Returns definitions of every kind, with a user for each algorithm that RabbitMQ has for passwords."""
    users = [
        {
            "name": name,
            "password_hash": password_hash(name),
            "hashing_algorithm": f"rabbit_password_hashing_{name}",
            "tags": ["monitoring", "till"],
            "limits": {"max-connections": 5},
        }
        for name in ALGORITHMS
    ]
    return {
        "users": [*users, {"name": "locked", "password_hash": "", "tags": []}],
        "vhosts": [{"name": "shop"}],
        "permissions": [{"user": name, "vhost": "shop", **EVERYTHING} for name in ("guest", *ALGORITHMS)],
        "topic_permissions": [{"user": "md5", "vhost": "shop", "exchange": "sales", "write": "^sale", "read": ""}],
        "global_parameters": [{"name": "owner", "value": {"floors": [1, 2]}}],
        "parameters": [
            {"vhost": "shop", "component": "vhost-limits", "name": "limits", "value": {"max-queues": 9}},
            {
                "vhost": "shop",
                "component": "operator_policy",
                "name": "most",
                "priority": 0,
                "value": {"pattern": ".*", "definition": {"max-length": 500}, "apply-to": "queues", "priority": 0},
            },
        ],
        "policies": [
            {
                "vhost": "shop",
                "name": "mirrored",
                "pattern": "^orders\\.",
                "apply-to": "queues",
                "priority": 2,
                "definition": {"ha-mode": "all", "ha-sync-mode": "automatic", "message-ttl": 900000},
            },
        ],
        "queues": [
            {**QUEUE, "name": "orders.new", "arguments": {"x-max-priority": 5, "x-dead-letter-exchange": "late"}},
            {**QUEUE, "name": "späte/orders", "arguments": {"x-queue-type": "classic", "x-queue-mode": "lazy"}},
        ],
        "exchanges": [
            {**QUEUE, "name": "sales", "type": "topic", "internal": False, "arguments": {"alternate-exchange": "late"}},
            {**QUEUE, "name": "late", "type": "headers", "internal": True, "arguments": {}},
        ],
        "bindings": [
            {
                **BINDING,
                "source": "sales",
                "destination": "orders.new",
                "destination_type": "queue",
                "routing_key": "sale.#",
            },
            {**BINDING, "source": "sales", "destination": "late", "destination_type": "exchange"},
            {
                **BINDING,
                "source": "late",
                "destination": "späte/orders",
                "destination_type": "queue",
                "arguments": {"x-match": "any", "days": 3},
            },
        ],
    }
