"""Configuration files, environment, signals and the log."""

import json
import re
import signal
import socket
import ssl
import os
import subprocess

import pytest

from tests.support.api import single
from tests.support.certificates import Authority
from tests.support.operated import request
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.waiting import WITHIN, wait_for


def configured(cluster, settings, **files):
    """Returns a node that is not started. `files` maps environment variables to the name and content of their files."""
    node = cluster.node("a")
    for variable, (name, content) in {"CONFIG_FILE": ("rabbitmq.conf", settings), **files}.items():
        (node.directory / name).parent.mkdir(exist_ok=True)
        (node.directory / name).write_text(content)
        node.environment[f"RABBITMQ_{variable}"] = str(node.directory / name.split("/")[0])
    return node


def protocols(node):
    return {listener["protocol"] for listener in node.rows("status")["listeners"]}


def await_log(node, pattern):
    wait_for(lambda: re.search(pattern, node.log(), re.MULTILINE), what=f"the log has {pattern!r}")


@pytest.mark.checklist("management", 106)
def test_conf_d_overrides_the_main_file(cluster):
    """The files of conf.d override the main file."""
    node = configured(
        cluster, "default_user = a\ndefault_vhost = v", CONFIG_FILES=("conf.d/1.conf", "default_user = b")
    ).start()
    assert [row["user"] for row in node.rows("list_permissions", "-p", "v")] == ["b"]


@pytest.mark.checklist("management", 107)
def test_sizes_have_units(cluster):
    """Sizes have decimal and binary units."""
    (node,) = single(cluster, "vm_memory_high_watermark.absolute = 2GiB\ndisk_free_limit.absolute = 3MB").get("nodes")
    assert (node["mem_limit"], node["disk_free_limit"]) == (2 << 30, 3_000_000)


@pytest.mark.checklist("management", 108)
def test_unknown_keys_prevent_the_start(cluster):
    """Unknown keys prevent the start; the error has file, line and the nearest key of each."""
    node = configured(cluster, "\nheartbeet = 5\nchanel_max = 1\n").launch()
    assert node.process.wait(WITHIN) != 0
    await_log(node, r"rabbitmq.conf\D+2\b.*heartbeat.*\n.*rabbitmq.conf\D+3\b.*channel_max")


@pytest.mark.checklist("management", 109)
def test_keys_without_effect_are_explained(cluster):
    """A key that has no effect is accepted and explained."""
    await_log(single(cluster, "num_acceptors.tcp = 10").node, "num_acceptors.tcp.*no effect")


@pytest.mark.checklist("management", 110)
def test_absolute_limit_overrides_a_relative_one(cluster):
    """An absolute limit overrides a relative one, with a warning."""
    api = single(cluster, "vm_memory_high_watermark.absolute = 1GB\nvm_memory_high_watermark.relative = 0.5")
    assert api.get("nodes")[0]["mem_limit"] == 10**9
    await_log(api.node, r"\[warning\].*vm_memory_high_watermark.relative")


@pytest.mark.checklist("management", 111)
def test_plain_listener_can_be_turned_off(cluster):
    """listeners.tcp = none opens no port for clients without TLS."""
    certificate, key = Authority(cluster).certify("server")
    port = free_port()
    tls = f"listeners.ssl.1 = {port}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}"
    node = configured(cluster, f"listeners.tcp = none\n{tls}")
    node.port, node.ports = port, ["--cluster-port", str(node.cluster_port)]
    assert protocols(node.start()) & {"amqp", "amqp/ssl"} == {"amqp/ssl"}


@pytest.mark.checklist("management", 112)
def test_http_api_can_require_tls(cluster):
    """With only management.ssl.port, the HTTP API needs TLS."""
    authority, port = Authority(cluster), free_port()
    certificate, key = authority.certify("server")
    settings = f"management.ssl.port = {port}\nmanagement.ssl.certfile = {certificate}\nmanagement.ssl.keyfile = {key}"
    assert protocols(configured(cluster, settings).start()) & {"http", "https"} == {"https"}
    context = ssl.create_default_context(cafile=authority.certificate)
    context.check_hostname = False
    assert request(port, "whoami", context=context)[0] == 200


@pytest.mark.checklist("management", 113)
def test_environment_overrides_its_file(cluster):
    """The environment overrides rabbitmq-env.conf."""
    node = configured(cluster, "", CONF_ENV_FILE=("rabbitmq-env.conf", "DEFAULT_USER=a\nDEFAULT_VHOST=v\n"))
    node.environment["RABBITMQ_DEFAULT_USER"] = "b"
    assert [row["user"] for row in node.start().rows("list_permissions", "-p", "v")] == ["b"]


@pytest.mark.checklist("management", 114)
def test_advanced_config_takes_effect_or_is_reported(cluster):
    """The terms of advanced.config take effect, or the log says that they do not."""
    terms = '[{rabbit, [{default_user, <<"ann">>}, {fhc_read_buffering, false}]}].'
    node = configured(cluster, "", ADVANCED_CONFIG_FILE=("advanced.config", terms)).start()
    assert [row["user"] for row in node.rows("list_users")] == ["ann"]
    await_log(node, "advanced.config:1: rabbit.fhc_read_buffering has no effect")


def test_the_pid_file_exists_while_the_node_runs(cluster):
    """RABBITMQ_PID_FILE names a file for `wait`, which a stop removes."""
    node = configured(cluster, "", PID_FILE=("pid", ""))
    (node.directory / "pid").unlink()
    node.launch().ctl("wait", node.directory / "pid")
    assert int((node.directory / "pid").read_text()) == node.process.pid
    node.stop()
    assert not (node.directory / "pid").exists()


def test_only_open_sockets_are_listeners(cluster):
    """A port that is taken and suspended listeners are not reported, and a listener on loopback has that address."""
    with socket.create_server(("", 0)) as taken:
        node = configured(
            cluster, f"prometheus.tcp.port = {taken.getsockname()[1]}\nmanagement.tcp.port = {free_port()}"
        ).start()
    assert protocols(node) == {"clustering", "amqp", "http"}
    node.ctl("check_protocol_listener", "http/prometheus", exit_code=69)
    node.ctl("doctor", exit_code=69, output="cannot open port")
    assert re.search(r"127.0.0.1, port: \d+, protocol: http,", node.ctl("listeners"))
    node.ctl("add_user", "remote", "secret")
    wait_for(lambda: "127.0.0.1" not in node.ctl("listeners"), what="HTTP has left loopback")
    node.ctl("suspend_listeners")
    node.ctl("check_port_listener", node.port, exit_code=69)
    node.ctl("resume_listeners")
    node.ctl("check_port_listener", node.port)


def test_a_node_waits_for_its_port(cluster):
    """A node whose AMQP port was taken while it did not listen says so once, and listens when the port is free."""
    node = cluster.node("a").start()
    commands = (("drain", "revive", 0), ("stop_app", "start_app", 0), ("suspend_listeners", "resume_listeners", 69))
    for times, (close, reopen, exit_code) in enumerate(commands, 1):
        node.ctl(close)
        wait_for(lambda: "amqp" not in protocols(node), what="the port is closed")
        with socket.create_server(("", node.port)):
            node.ctl(reopen, exit_code=exit_code)
            wait_for(lambda: node.log().count("the node keeps trying") == times, what="the error in the log")
            node.ctl("check_port_listener", node.port, exit_code=69)
        wait_for(lambda: "amqp" in protocols(node), what="the port is open")
        node.connect().close()


def test_a_node_without_a_log_says_so(cluster):
    """log_tail fails instead of showing the lines from before the settings were read."""
    configured(cluster, "log.console = false\nlog.file = false").start().ctl(
        "log_tail", exit_code=69, output="not logging to a file or"
    )


def test_data_of_rabbitmq_stops_the_start(cluster):
    """A node does not begin empty in RabbitMQ's data directory, and leaves that unchanged."""
    node = cluster.node("a")
    (node.directory / "data").mkdir()
    (node.directory / "data" / "schema.DAT").touch()
    assert node.launch().process.wait(WITHIN) == 69
    await_log(node, "contains RabbitMQ data")
    assert [path.name for path in (node.directory / "data").iterdir()] == ["schema.DAT"]


def test_check_config_names_unusable_files(cluster):
    """--check-config reads the certificates and definitions that a start would read."""
    config, definitions = cluster.directory / "files.conf", cluster.directory / "definitions.json"
    definitions.write_text("{")
    config.write_text(
        f"load_definitions = {definitions}\nmanagement.ssl.port = 15671\nmanagement.ssl.certfile = /absent.pem\n"
    )
    said = subprocess.run(
        [BUILD / "warren", "--check-config", config], capture_output=True, text=True, check=True
    ).stdout
    for text in ("/absent.pem (management.ssl.certfile)", "invalid JSON", "refers to cannot be used"):
        assert text in said, said


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_does_not_export_definitions_through_another_users_symlink(cluster):
    node = cluster.node("a").start()
    victim, link = cluster.directory / "victim", cluster.directory / "definitions.json"
    victim.write_text("intact")
    link.symlink_to(victim)
    os.lchown(link, 999, 999)
    assert node.ctl_code("export_definitions", str(link)) != 0
    assert victim.read_text() == "intact"


def test_check_config_rejects_a_tls_listener_without_a_certificate_setting(cluster):
    config = cluster.directory / "tls.conf"
    config.write_text("listeners.ssl.default = 5671\n")
    done = subprocess.run([BUILD / "warren", "--check-config", config], capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "ssl_options.certfile" in done.stderr


def test_a_node_name_with_two_hosts_is_rejected():
    done = subprocess.run([BUILD / "warren", "--name", "a@b@c"], capture_output=True, text=True, timeout=10, check=False)
    assert done.returncode != 0 and "--name" in done.stderr


def test_the_key_may_be_in_the_certfile(cluster):
    """Without a keyfile, a listener uses the key in its certfile."""
    key, both, port = cluster.directory / "key", cluster.directory / "both.pem", free_port()
    Authority.request("-x509", "-days", 90, "-out", both, key=key, subject="a")
    certificate = both.read_text()
    both.write_text(certificate + key.read_text())
    configured(cluster, f"listeners.ssl.default = {port}\nssl_options.certfile = {both}\n").start()
    assert ssl.get_server_certificate(("127.0.0.1", port)) == certificate


@pytest.mark.checklist("management", 115)
def test_systemd_is_notified(cluster):
    """A node sends READY=1 to systemd when it serves clients."""
    node = cluster.node("a")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.settimeout(WITHIN)
        manager.bind(str(node.directory / "notify"))
        node.environment["NOTIFY_SOCKET"] = manager.getsockname()
        node.launch()
        wait_for(lambda: b"READY=1" in manager.recv(4096))
    node.declare(queue="q")


@pytest.mark.checklist("management", 116)
def test_sigterm_closes_clients_and_exits(cluster):
    """SIGTERM closes clients with 320 and ends the process with 0."""
    node = single(cluster).node
    connection = node.connect()
    node.process.terminate()
    connection.expect_connection_error(320, "broker forced connection closure with reason 'shutdown'")
    assert node.process.wait(WITHIN) == 0


@pytest.mark.checklist("management", 117)
def test_log_has_rabbitmqs_layout_or_json(cluster):
    """Log lines have RabbitMQ's layout, or are JSON objects."""
    time = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{6}[+-]\d\d:\d\d"
    await_log(single(cluster).node, rf"^{time} \[info\] <[\d.]+> Server startup complete")
    node = configured(cluster, "log.console.formatter = json").start()
    node.stop()
    assert {json.loads(line).keys() >= {"time", "level", "msg", "pid"} for line in node.log().splitlines()} == {True}


def test_reload_names_settings_that_wait(cluster):
    """A reload names the changed settings that require a restart, and no others."""
    node = configured(cluster, "heartbeat = 10\nchannel_max = 5").start()
    (node.directory / "rabbitmq.conf").write_text("heartbeat = 20\nchannel_max = 5\ndisk_free_limit.absolute = 3MB")
    node.process.send_signal(signal.SIGHUP)
    await_log(node, "changed settings that require a restart: heartbeat$")
