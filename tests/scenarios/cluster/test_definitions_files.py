"""Definitions files of RabbitMQ."""

import json


def definitions_file(queues):
    """Returns a file as RabbitMQ 3.8 writes it. The password of its user is 'guest'."""
    everything = {"configure": ".*", "write": ".*", "read": ".*"}
    names = [f"q{number}" for number in range(queues)]
    return json.dumps(
        {
            "rabbit_version": "3.8.9",
            "users": [
                {
                    "name": "admin",
                    "password_hash": "mI3nUVJ/Re/D2xH7NOd8qv64suMaMpdi78FkIZiy2FlAI6xe",
                    "hashing_algorithm": "rabbit_password_hashing_sha256",
                    "tags": "administrator",
                }
            ],
            "vhosts": [{"name": "orders"}],
            "permissions": [{"user": "admin", "vhost": "orders", **everything}],
            "exchanges": [{"name": "x", "vhost": "orders", "type": "fanout", "durable": True}],
            "queues": [{"name": name, "vhost": "orders", "durable": True, "arguments": {}} for name in names],
            "bindings": [
                {"source": "x", "vhost": "orders", "destination": name, "destination_type": "queue", "routing_key": ""}
                for name in names
            ],
        }
    )


def test_definitions_file_is_imported(cluster):
    """A definitions file is imported with its passwords, reaches every node, and is exported without a difference."""
    a, b = cluster.form("disc", "disc")
    file = cluster.directory / "definitions.json"
    file.write_text(definitions_file(queues=300))
    a.ctl("import_definitions", file)
    b.ctl("authenticate_user", "admin", "guest", output="Success")
    assert len(b.queues("-p", "orders")) == 300, "the number of queues"
    exported = a.ctl("export_definitions", "-")
    assert len(json.loads(exported)["bindings"]) == 300, "the number of bindings"
    assert b.ctl("export_definitions", "-") == exported, "the export of the other node"
    a.ctl("import_definitions", file)
    assert a.ctl("export_definitions", "-") == exported, "the export after another import"


def test_invalid_definitions_file_changes_nothing(cluster):
    """An invalid definitions file is rejected as a whole, and the error names the definition."""
    (a,) = cluster.standalone("a")
    file = cluster.directory / "definitions.json"
    file.write_text('{"vhosts": [{"name": "new"}], "queues": [{"name": "q", "vhost": "missing"}]}')
    a.ctl("import_definitions", file, exit_code=65, output="queue 'q' in vhost 'missing'")
    assert a.rows("list_vhosts") == [{"name": "/"}], "the vhosts"
