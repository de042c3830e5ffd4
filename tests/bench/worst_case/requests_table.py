"""One request for every command and route. They come from docs/reference, which is generated from the table of
operations, so a new operation is measured without a change here. If its request fails, it needs a value below."""

import dataclasses
import pathlib
import re

REFERENCE = pathlib.Path(__file__).resolve().parents[3] / "docs/reference"
VHOST = "big"

# Commands that no client can wait for, or that operations.py runs on a cluster.
NOT_RUN = {
    "ends the broker or its clients": "stop_app start_app stop shutdown drain revive reset force_reset close_all_connections "
    "close_all_user_connections close_user_connections suspend_listeners resume_listeners",
    "needs a stopped broker or a lost cluster": "change_cluster_node_type force_boot restore",
    "needs a quorum queue or a stream": "add_member delete_member convert_queue list_members quorum_status peek "
    "reclaim_quorum_memory add_replica delete_replica restart_stream stream_status",
    "needs an archive": "import_configs export_configs",
    "would keep the vhost from its deletion": "enable_vhost_protection_from_deletion",
    "needs a second node": "decommission",
    "needs another broker": "migrate set_migration restart_federation_link",
    "does not end": "log_tail_stream wait",
    "measured with its own input": "delete_vhost check_definitions import_definitions join_cluster forget_cluster_node sync_queue cancel_sync_queue "
    "sync_state verify_queue transfer_queue run_queue_action",
}

# The values of arguments and path segments by name; an operation's own values come first. operations.py replaces
# CONNECTION and CHANNEL.
VALUES = {
    "vhost": VHOST, "queue": "full", "exchange": "x", "source": "x", "destination": "q0", "properties_key": "k0",
    "username": "user", "user": "user", "password": "secret", "name": "name", "node": "a@localhost", "member": "a@localhost",
    "configure": ".*", "write": ".*", "read": ".*", "pattern": "^q", "definition": '{"max-length":5}', "component": "shovel",
    "value": "{}", "reason": "test", "count": "1", "protocol": "amqp", "within": "1", "unit": "days", "type": "all",
    "properties": "{}", "routing_key": "k0", "payload": "x", "payload_encoding": "string", "ackmode": "ack_requeue_true",
    "encoding": "auto", "level": "info", "hostname": "localhost", "shell": "bash", "users": "user", "tags": "",
    "expression": "node().", "strategy": "all",
}  # fmt: skip
SHOVEL = '{"src-uri":"amqp://","src-exchange":"amq.match","dest-uri":"amqp://"}'
OWN_VALUES = {
    "set_parameter": {"value": SHOVEL},
    "get_messages": {"count": "1000"},
    "update_queue": {"changes": '{"x-max-length":1000000000}'},
    "list_queues": {"name": "full"},
    "list_exchanges": {"name": "x"},
    "list_vhosts": {"name": VHOST},
    "list_users": {"name": "user"},
    "list_nodes": {"name": "a@localhost"},
    "get_node_memory": {"name": "a@localhost"},
    "enable_feature_flag": {"name": "all"},
    "set_vhost_limits": {"definition": '{"max-connections":1000}'},
    "set_user_limits": {"definition": '{"max-connections":1000}'},
    "clear_user_limits": {"limit": "all"},
    "set_vm_memory_high_watermark": {"limit": "0.6"},
    "set_disk_free_limit": {"limit": "1MB"},
    "set_vhost_limit": {"name": "max-connections", "value": 1000},
    "set_user_limit": {"name": "max-connections", "value": 1000},
    "get_connection": {"name": "CONNECTION"},
    "close_connection": {"name": "CONNECTION"},
    "get_channel": {"name": "CHANNEL"},
    "list_channels": {"connection_details.name": "CONNECTION"},
    "declare_exchange": {"exchange": "other"},
    "declare_binding": {"exchange": "x1"},
    "delete_binding": {"exchange": "x1", "queue": "q0"},
    "declare_queue": {"queue": "other"},
    "move_messages": {"destination": "other"},
    "run_command": {"operation": "list_bindings"},
    "change_own_password": {"password": "guest"},  # the later requests log in with it
}
OPTIONS = {
    "declare_binding": ["--queue", "full"],
    "delete_binding": ["--queue", "full", "--routing-key", "k0"],
    "purge_messages": ["--count", "1"],
}
# Beyond the required arguments.
BODIES = {
    "put_user": {"password": "secret", "tags": ""},
    "set_policy": {"definition": {"max-length": 5}},
    "set_operator_policy": {"definition": {"max-length": 5}},
    "set_topic_permissions": {"exchange": "x"},
    "declare_exchange": {"type": "direct", "durable": True},
    "declare_queue": {"durable": True},
    "purge_messages": {"count": 1},
}
REMOVALS = ("clear_", "purge_", "delete_")
ADD_USER = "add_user user secret"
BIND = [f"declare_binding -p {VHOST} --routing-key k0 {to} x" for to in ("--exchange x1", "--queue q0", "--queue full")]
# The commands that create what an operation reads or removes.
PREPARATIONS = {
    "clear_permissions": [f"set_permissions -p {VHOST} user .* .* .*"],
    "clear_topic_permissions": [f"set_topic_permissions -p {VHOST} user x .* .*"],
    "clear_policy": [f'set_policy -p {VHOST} name ^q {{"max-length":5}}'],
    "clear_operator_policy": [f'set_operator_policy -p {VHOST} name ^q {{"max-length":5}}'],
    **dict.fromkeys(("clear_parameter", "delete_shovel"), [f"set_parameter -p {VHOST} shovel name {SHOVEL}"]),
    "clear_global_parameter": ["set_global_parameter name {}"],
    "list_bindings": BIND,
    "delete_binding": BIND,
    "delete_user": [ADD_USER],
    "delete_users": [ADD_USER],
}


@dataclasses.dataclass
class Request:
    operation: str
    text: str  # the command, or the method and the path
    words: list = None  # of warrenctl
    method: str = None
    path: str = None
    body: dict = None

    def preparation(self):
        return [command.split() for command in PREPARATIONS.get(self.operation, [])]

    def order(self):
        """What creates comes first, then what reads, then what removes."""
        removal = [self.operation.startswith(prefix) for prefix in REMOVALS]
        if any(removal):
            return 2 + removal.index(True) + (self.operation in ("delete_exchange", "delete_queue", "delete_user"))
        return 0 if self.operation.startswith(("add_", "put_", "set_", "declare_")) else 1


def sections(page):
    skipped = " ".join(NOT_RUN.values()).split()
    for section in (REFERENCE / page).read_text().split("\n### ")[1:]:
        name, _, text = section.partition("\n")
        if name not in skipped:
            yield name, text


def all_requests(values):
    """`values`: further ones, which depend on the node."""
    requests = []
    for name, text in sections("commands.md"):
        known = VALUES | values | OWN_VALUES.get(name, {})
        usage = re.search(r"^    warrenctl (.*)", text, re.M)[1]
        words = [name, *(["-p", VHOST] if "--vhost" in usage else []), *OPTIONS.get(name, [])]
        words += [known.get(argument, argument) for argument in re.findall(r"<(\w+)>", re.sub(r"\[[^]]*]", "", usage))]
        words += ["-"] if name == "export_definitions" else []
        requests.append(Request(name, f"warrenctl {name}", words))
    for name, text in sections("http-api.md"):
        known = VALUES | values | OWN_VALUES.get(name, {})
        body = {
            argument: known.get(argument, argument)
            for argument in re.findall(r"^- `(\w+)` \([^)]*required", text, re.M)
        }
        body |= BODIES.get(name, {})
        for method, pattern in re.findall(r"^\| `([A-Z]+) (\S+)`", text, re.M):
            path = re.sub(
                r"{([\w.]+)}",
                lambda found, known=known: known.get(found[1], found[1]),
                pattern.replace("/e/{destination}", "/e/x1"),
            )
            requests.append(Request(name, f"{method} {pattern}", None, method, path, None if method == "GET" else body))
    return sorted(requests, key=Request.order)
