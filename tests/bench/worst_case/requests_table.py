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
    "needs a stopped broker or a lost cluster": "join_cluster change_cluster_node_type force_boot restore",
    "does not end": "log_tail_stream wait",
    "measured with its own input": "delete_vhost import_definitions forget_cluster_node",
}

# The values of arguments and path segments by name; an operation's own values come first.
VALUES = {
    "vhost": VHOST, "queue": "full", "exchange": "x", "source": "x", "destination": "q0", "properties_key": "k0",
    "username": "user", "user": "user", "password": "secret", "name": "name", "node": "a@localhost", "member": "a@localhost",
    "configure": ".*", "write": ".*", "read": ".*", "pattern": "^q", "definition": '{"max-length":5}', "component": "shovel",
    "value": "{}", "reason": "test", "count": "1", "protocol": "amqp", "within": "1", "unit": "days", "type": "all",
    "properties": "{}", "routing_key": "k0", "payload": "x", "payload_encoding": "string", "ackmode": "ack_requeue_true",
    "encoding": "auto", "level": "info", "hostname": "localhost", "shell": "bash", "users": "user", "tags": "",
}  # fmt: skip
OWN_VALUES = {
    "get_messages": {"count": "1000"},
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
    "declare_exchange": {"exchange": "other"},
    "declare_queue": {"queue": "other"},
    "run_command": {"operation": "list_bindings"},
}
OPTIONS = {
    "declare_binding": ["--queue", "full"],
    "delete_binding": ["--queue", "full"],
    "purge_messages": ["--count", "1"],
}
REMOVALS = ("clear_", "purge_", "delete_")


@dataclasses.dataclass
class Request:
    operation: str
    text: str  # the command, or the method and the path
    words: list = None  # of warrenctl
    method: str = None
    path: str = None
    body: dict = None

    def order(self):
        """What creates comes first, then what reads, then what removes."""
        removal = [self.operation.startswith(prefix) for prefix in REMOVALS]
        if any(removal):
            return 2 + removal.index(True) + (self.operation in ("delete_exchange", "delete_queue", "delete_user"))
        return 0 if self.operation.startswith(("add_", "put_", "set_", "declare_")) else 1


def sections(page):
    skipped = " ".join(NOT_RUN.values()).split()
    for section in (REFERENCE / page).read_text().split("\n## ")[1:]:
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
        body = {argument: known.get(argument, argument) for argument in re.findall(r"^- `(\w+)` \([^)]*required", text, re.M)}
        for method, pattern in re.findall(r"^\| `([A-Z]+) (\S+)`", text, re.M):
            path = re.sub(r"{(\w+)}", lambda found, known=known: known.get(found[1], found[1]), pattern)
            requests.append(Request(name, f"{method} {pattern}", None, method, path, None if method == "GET" else body))
    return sorted(requests, key=Request.order)
