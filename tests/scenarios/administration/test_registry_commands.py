"""The registry as operators see it: commands, routes, metrics, doctor, definitions and backups."""

import hashlib
import json
import subprocess
import urllib.parse
import urllib.request

from tests.support.api import Api, names
from tests.support.backups import restore
from tests.support.doctor import find, follow, problems
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.registry.operated import listed_weights, nacos, register, with_registry
from tests.support.waiting import wait_for

TEXT = "---\r\nname: 店 100% a+b&c\n\n"
CONFIG = "registry/configs/%2F/DEFAULT_GROUP"


def piped(node, *words, given=b"", exit_code=0):
    """Runs warrenctl with this standard input, and returns the bytes that it prints."""
    command = [BUILD / "warrenctl", "-n", node.name, *words]
    done = subprocess.run(command, env=node.environment, input=given, capture_output=True, timeout=60, check=False)
    assert done.returncode == exit_code, f"the exit code of {words}, which printed {done.stderr}"
    return done.stdout


def edits(node, name, *options):
    return [row["edit"] for row in node.rows("config_history", name, *options)]


def configure(node, *lines):
    """Appends settings for the next start."""
    with open(node.directory / "rabbitmq.conf", "a") as config:
        print(*lines, sep="\n", file=config)


def test_commands_edit_values(cluster):
    """A text returns byte for byte; a stale MD5 changes nothing; a rollback undoes an edit; the log has no text."""
    node = with_registry(cluster).node
    piped(node, "set_config", "app", "--type", "yaml", given=TEXT.encode())
    assert piped(node, "get_config", "app") == TEXT.encode()
    assert nacos(node, "GET", "cs/configs", dataId="app", group="DEFAULT_GROUP") == TEXT
    node.ctl("set_config", "app", "secret-text", "--expected-md5", "0" * 32, exit_code=65, output="has changed")
    node.ctl("set_config", "app", "secret-text", "--expected-md5", "", exit_code=65, output="32 lowercase hexadecimal digits")
    node.ctl("set_config", "app", "secret-text", "--expected-md5", hashlib.md5(TEXT.encode()).hexdigest())
    assert node.rows("list_configs", "name", "type", "bytes") == [{"name": "app", "type": "yaml", "bytes": 11}]
    entry = str(node.rows("config_history", "app")[0]["entry"])
    assert piped(node, "get_config", "app", "--entry", entry) == TEXT.encode()
    node.ctl("clear_config", "app")
    for command in ("get_config", "clear_config"):
        node.ctl(
            command, "app", exit_code=65, output="config 'app' of group 'DEFAULT_GROUP' does not exist in vhost '/'"
        )
    node.ctl("rollback_config", "app", entry)
    assert piped(node, "get_config", "app") == TEXT.encode()
    assert edits(node, "app") == ["created", "removed", "changed", "created"]
    node.ctl("rollback_config", "app", "999", exit_code=65, output="has no entry 999")
    node.ctl("get_config", "app", "-p", "nowhere", exit_code=65, output="Virtual host 'nowhere' does not exist")
    long_text = b"\n" * (2 << 20)
    piped(node, "set_config", "long", "--group", "G", given=long_text)
    assert piped(node, "get_config", "long", "--group", "G") == long_text
    for invalid in (long_text + b"x", b"\xff", b""):
        piped(node, "set_config", "invalid", given=invalid, exit_code=65)
    assert node.rows("list_configs", "--global", "--group", "G", "name") == [{"vhost": "/", "name": "long"}]
    wait_for(lambda: f"admin: rollback_config: name 'app', entry '{entry}'" in node.log(), what="the change log")
    assert (
        "admin: set_config: name 'app', type 'yaml', vhost '/': done by warrenctl" in node.log()
        and "secret-text" not in node.log()
    )


def test_commands_drain_instances(cluster):
    """An operator's weight and disabling reach clients and outlast a registration; metrics and checks know the
    registry."""
    api = with_registry(cluster)
    node = api.node
    for port in (80, 81):
        register(node, port, weight=2)
    assert [(row["name"], row["instances"]) for row in node.rows("list_services")] == [("shop", 2), ("warren-amqp", 1)]
    node.ctl("set_instance", "shop", "10.0.0.1", 80, "--enabled", "false")
    node.ctl("set_instance", "shop", "10.0.0.1", 81, "--weight", "0.5")
    register(node, 80, weight=2)
    assert listed_weights(node) == {81: 0.5}
    assert [list(row.values()) for row in node.rows("list_instances", "shop", "port", "weight", "enabled")] == [
        [80, 2, False],
        [81, 0.5, True],
    ]
    node.ctl(
        "set_instance", "shop", "10.0.0.1", 82, "--weight", "1", exit_code=65, output="has no instance 10.0.0.1:82"
    )
    node.ctl("set_instance", "shop", "10.0.0.1", 80, "--weight", "-1", exit_code=65, output="from 0 to 10000")
    node.ctl("set_instance", "shop", "10.0.0.1", 80, exit_code=64)
    node.ctl("list_instances", "other", exit_code=65, output="service 'other' of group 'DEFAULT_GROUP' does not exist")
    node.ctl("check_protocol_listener", "grpc/registry")
    node.ctl("check_port_connectivity")
    assert str(node.registry_port) not in [context["port"] for context in api.get("overview")["contexts"]]
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics", timeout=30) as response:
        assert {"rabbitmq_registry_services 1", "rabbitmq_registry_instances 2"} - set(
            response.read().decode().splitlines()
        ) == set()


def test_routes_apply_the_permissions_of_the_registry(cluster):
    """Over HTTP a user reads and writes only what its patterns allow, and is the author in the history."""
    api = with_registry(cluster)
    user = api.user(
        "dev",
        "management",
        {"configure": "", "write": "^config:DEFAULT_GROUP:own$", "read": "^config:.*:(own|shared)$"},
    )
    for name in ("shared", "hidden"):
        api.put(f"{CONFIG}/{name}", {"content": name}, 204)
    user.put(f"{CONFIG}/own", {"content": "1"}, 204)
    user.put(f"{CONFIG}/own", {"content": "2", "expected_md5": "0" * 32}, 409)
    assert (names(user.get("registry/configs")), user.get("registry/services")) == (["own", "shared"], [])
    assert (user.get(f"{CONFIG}/shared")["content"], user.get(f"{CONFIG}/own/history")[0]["user"]) == ("shared", "dev")
    entry = api.get(f"{CONFIG}/shared/history")[0]["entry"]
    for method, path in (
        ("GET", "hidden"),
        ("GET", "hidden/history"),
        ("PUT", "shared"),
        ("DELETE", "absent"),
        ("POST", f"shared/history/{entry}/rollback"),
    ):
        user.fails(method, f"{CONFIG}/{path}", {"content": "x"}, 401, "user 'dev' may not")
    user.delete(f"{CONFIG}/own")
    user.get(f"{CONFIG}/own", 404)


def test_definitions_have_the_registry(cluster):
    """An export has all but ephemeral instances; an invalid or equal import changes nothing; a new node loads the
    file."""
    api = with_registry(cluster, "registry.values_max = 400\n")
    node, file = api.node, cluster.directory / "definitions.json"
    assert "registry" not in api.get("definitions")
    node.ctl("add_vhost", "v")
    node.ctl("set_config", "-p", "v", "--type", "yaml", "--", "app", TEXT)
    nacos(node, "POST", "ns/service", serviceName="db", protectThreshold=0.5, metadata="tier=1")
    register(node, 5432, "db", ephemeral="false", metadata="zone=a")
    register(node, 80)
    node.ctl("set_instance", "db", "10.0.0.1", 5432, "--weight", 3)
    many = [{"kind": "config", "name": f"c{number}", "content": "x"} for number in range(400)]
    for entries, reason in (
        (many, "registry.values_max is 400"),
        (many[:1] * 2, "twice"),
        ([{"kind": "instance", "name": "shop", "ip": "h", "port": 1}], "only ephemeral"),
    ):
        api.fails("POST", "definitions/%2F", {"queues": [{"name": "q"}], "registry": entries}, 400, reason)
    assert (node.queues(), node.rows("list_configs")) == ([], [])
    api.post("definitions/%2F", {"registry": many[:300]}, 204)
    node.ctl("export_definitions", file)
    exported = json.loads(file.read_text())["registry"]
    assert [one["kind"] for one in exported] == ["service", "instance", "override"] + ["config"] * 301
    assert api.get("definitions/v")["registry"] == [
        {"kind": "config", "group": "DEFAULT_GROUP", "name": "app", "type": "yaml", "content": TEXT}
    ]
    node.ctl("import_definitions", file)
    assert edits(node, "app", "-p", "v") == ["created"]
    node.stop()
    (node.directory / "data").rename(node.directory / "former")
    configure(node, f"load_definitions = {file}")
    node.start().restart()
    assert api.get("definitions")["registry"] == exported
    assert (edits(node, "app", "-p", "v"), listed_weights(node, "db")) == (["created"], {5432: 3})


def test_a_backup_has_values_and_their_history(cluster):
    """A restored node has the value and the history of the time of the backup."""
    node = with_registry(cluster).node
    for text in ("first", "second"):
        node.ctl("set_config", "app", text)
    node.ctl("backup", cluster.directory / "backup")
    node.ctl("set_config", "app", "third")
    restore(node, cluster.directory / "backup").start()
    assert (node.ctl("get_config", "app"), edits(node, "app")) == ("second", ["changed", "created"])
    node.ctl("rollback_config", "app", node.rows("config_history", "app")[0]["entry"])
    assert node.ctl("get_config", "app") == "first"


def test_doctor_examines_the_registry(cluster):
    """A missing and a writing anonymous user, a near limit and instances without probes are reported and repaired."""
    node = with_registry(
        cluster, "registry.anonymous_user = nobody\nregistry.values_max = 1\nregistry.probes = false\n"
    ).node
    follow(node, "registry_anonymous_user_missing")
    assert problems(node) == []
    node.ctl("set_permissions", "nobody", "", "^service:", ".*")
    follow(node, "registry_open_to_writes")
    node.ctl("set_config", "app", "x")
    follow(node, "registry_limit", by_hand=lambda: node.ctl("clear_config", "app"))
    register(node, 5432, "db", ephemeral="false")
    follow(node, "registry_without_probes", by_hand=lambda: configure(node, "registry.probes = true"))


def test_a_node_without_the_registry_says_so(cluster):
    """Its commands name the setting, it has no metrics of the registry, and doctor reports it when a peer has it on."""
    a, b = operated(cluster, "ab")
    configure(a, f"registry.tcp.port = {free_port(1000)}")
    cluster.await_running(a.restart(), b)
    a.ctl("set_config", "app", "x")
    b.ctl("get_config", "app", exit_code=78, output="set registry.tcp.port")
    Api(b).fails("GET", "registry/services", None, 400, "set registry.tcp.port")
    with urllib.request.urlopen(f"http://127.0.0.1:{b.metrics_port}/metrics", timeout=30) as response:
        assert b"registry" not in response.read()
    wait_for(lambda: find(b, "registry_on_some_nodes"), what="the advice")
    follow(a, "registry_on_some_nodes", by_hand=lambda: configure(b, f"registry.tcp.port = {free_port(1000)}"))
    assert b.ctl("get_config", "app") == "x"


def test_joining_a_cluster_asks_before_it_erases_values(cluster):
    """join_cluster requires --accept-loss on a node that has the only copy of configuration values."""
    node, other = with_registry(cluster).node, cluster.node("other").start()
    node.ctl("set_config", "app", "kept")
    address = f"localhost:{other.cluster_port}"
    node.ctl("join_cluster", address, exit_code=69, output="configuration values")
    node.restart().ctl("stop_app")
    node.ctl("join_cluster", address, exit_code=69, output="configuration values")
    node.ctl("start_app")
    assert piped(node, "get_config", "app") == b"kept"
    node.ctl("join_cluster", "--accept-loss", address)
