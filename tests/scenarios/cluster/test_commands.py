"""Commands for nodes that warrenctl reaches through another one, and the names of RabbitMQ's tools."""

import contextlib
import subprocess

import pytest

from tests.support.paths import BUILD
from tests.support.waiting import wait_for

TOOLS = (
    "rabbitmqctl",
    "rabbitmq-diagnostics",
    "rabbitmq-queues",
    "rabbitmq-plugins",
    "rabbitmq-upgrade",
    "rabbitmq-streams",
)


def run_elsewhere(near, far, *words, exit_code=0):
    """Runs warrenctl for `far` where only the socket of `near` exists."""
    directory = near.directory / "run"
    directory.mkdir(mode=0o700, exist_ok=True)
    socket = directory / f"{near.name}.sock"
    with contextlib.suppress(FileExistsError):
        socket.symlink_to(near.cluster.directory / "run" / socket.name)
    environment = {**near.environment, "WARREN_RUN_DIR": str(directory)}
    command = [str(BUILD / "warrenctl"), "-n", far.name, *words]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == exit_code, f"the exit code of {words}, which printed {done.stderr + done.stdout!r}"
    return done.stderr if exit_code else done.stdout


def test_warrenctl_reaches_a_node_through_another(cluster):
    """A command for a node of another machine runs there, through any node of this machine, also while its broker is
    stopped."""
    a, b = cluster.form("disc", "disc")
    assert run_elsewhere(a, b, "check_running").endswith(f"node {b.name} is fully booted and running\n")
    run_elsewhere(a, b, "stop_app")
    wait_for(lambda: a.running() == "a", what="b is stopped")
    run_elsewhere(a, b, "start_app")
    wait_for(lambda: a.running() == "ab", what="b runs again")
    run_elsewhere(a, b, "shutdown")
    wait_for(lambda: not b.alive(), what="b ends")
    text = run_elsewhere(a, b, "ping", exit_code=69)
    assert text == f"Error:\nFailed to connect and authenticate to {b.name} in 60000 ms\n", text
    assert f"node {a.name} on this machine" in run_elsewhere(a, b, "status", exit_code=69)


def test_suspended_listeners_reject_only_new_clients(cluster):
    """A node with suspended listeners rejects new clients and keeps the connected ones, until they are resumed."""
    a = cluster.node("a").start()
    channel = a.channel()
    a.ctl("suspend_listeners")
    assert not a.serves(), "a new client was accepted"
    channel.call("queue.declare", queue="q")
    a.ctl("resume_listeners")
    assert a.serves(), "a new client was rejected"


def test_limits_outside_their_range_are_rejected(cluster):
    """A memory watermark above 1 and an unknown unit of the disk limit are rejected with exit code 65."""
    a = cluster.node("a").start()
    a.ctl("set_vm_memory_high_watermark", "5", exit_code=65)
    a.ctl("set_disk_free_limit", "5 parsecs", exit_code=65)


def test_log_tail_follows_level_and_rotation(cluster):
    """The last lines of the log file are shown, in the level that was set, also after another program has moved the
    file."""
    config = cluster.directory / "a.conf"
    config.write_text(f"log.file = {cluster.directory}/a.log\n")
    a = cluster.node("a", "--config", str(config)).start()
    assert a.ctl("log_location", "-q") == f"{cluster.directory}/a.log\n", "the log file"
    (cluster.directory / "a.log").rename(cluster.directory / "old.log")
    a.ctl("rotate_logs")
    a.ctl("add_vhost", "logged")
    wait_for(lambda: "add_vhost" in a.ctl("log_tail", "-q", "-N", "5"), what="the change is in the log")
    a.ctl("set_log_level", "error")
    a.ctl("add_vhost", "silent")
    assert "silent" not in a.ctl("log_tail", "-q"), "the level has no effect"


@pytest.mark.checklist("management", 104)
def test_warrenctl_works_under_the_names_of_rabbitmqs_tools(cluster):
    """warrenctl has the same commands under the names of RabbitMQ's six tools, and then also their version."""
    a = cluster.node("a").start()
    for name in TOOLS:
        link = cluster.directory / name
        link.symlink_to(BUILD / "warrenctl")
        for words, wanted in (("ping",), "Ping succeeded\n"), (("version",), "3.13.7\n"):
            done = subprocess.run(
                [link, "-q", "-n", a.name, *words], env=a.environment, capture_output=True, text=True, check=True
            )
            assert done.stdout == wanted, f"the output of {name} {words}"


def test_warrenctl_joins_a_node_with_nothing_but_the_secret(cluster):
    """The commands of a join script follow each other at once, although the node restarts in between."""
    a, b = cluster.standalone("ab")
    elsewhere = cluster.directory / "elsewhere"
    elsewhere.mkdir()
    secret = (cluster.directory / ".warren_secret").read_text().strip()
    environment = {"WARREN_RUN_DIR": str(elsewhere), "RABBITMQ_DIST_PORT": str(b.cluster_port)}

    def ctl(*words, cookie=secret):
        command = [BUILD / "warrenctl", "-n", b.name, "--erlang-cookie", cookie, *words]
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)

    assert "the cluster secrets differ" in ctl("stop_app", cookie="another one").stderr
    for words in (["stop_app"], ["reset"], ["join_cluster", f"localhost:{a.cluster_port}"], ["start_app"]):
        done = ctl(*words)
        assert done.returncode == 0, done.stderr
    cluster.await_running(a, b)


def test_forgetting_a_running_node_says_that_it_must_stop_first(cluster):
    a, b = cluster.form("disc", "disc")
    b.declare(queue="orders", durable=True)
    channel = b.channel()
    channel.publish("orders", b"order", delivery_mode=2)
    channel.get("orders", no_ack=False)
    refusal = a.run_ctl(BUILD, ("forget_cluster_node", b.name), 60).stderr
    assert "must be stopped" in refusal and "orders" not in refusal
