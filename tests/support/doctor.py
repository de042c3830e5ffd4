"""Follows the advice of `warrenctl doctor` word for word."""

import json
import subprocess

from tests.support.mirrored import await_mirrors, drained, fill, numbered, policy
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

KEPT = numbered(20, "kept")


def problems(node, with_stalls=False):
    """A busy machine can make a shard stand still in any test, so that notice is left out unless it is asked for."""
    command = [BUILD / "warrenctl", "-n", node.name, "doctor", "--formatter", "json"]
    done = subprocess.run(command, env=node.environment, capture_output=True, check=False)
    report = json.loads(done.stdout)
    assert done.returncode == (69 if report["failed"] else 0), "the exit code of doctor"
    return [problem for problem in report["problems"] if with_stalls or problem["rule"] != "shard_stalled"]


def find(node, rule):
    return [problem for problem in problems(node) if problem["rule"] == rule]


def with_messages(members):
    """Gives a healthy cluster messages that no suggested fix may lose. Returns the members."""
    first, *others = members
    policy(first, pattern="^kept$", ha_sync_mode="automatic")
    first.declare(queue="kept", durable=True)
    await_mirrors(first, first.short, "".join(node.short for node in others), queue="kept")
    fill(first, KEPT, "kept")
    return members


def healthy(cluster, *kinds, settings=""):
    config = cluster.directory / "care.conf"
    config.write_text(settings)
    return with_messages(cluster.form(*(kinds or ["disc"]), options=("--config", str(config))))


def execute(node, command):
    """Runs a command as on the host of a node."""
    # A command without a target of its own fails.
    environment = {**node.environment, "WARREN_NODENAME": "other@cluster.invalid", "PATH": f"{BUILD}:/usr/bin:/bin"}
    command = command.replace("USER", "guest").replace("VHOST", "/").replace("-n NODE", f"-n {node.name}")
    done = subprocess.run(
        ["bash", "-c", command], env=environment, capture_output=True, text=True, timeout=60, check=False
    )
    assert done.returncode == 0, f"the exit code of {command}, which printed {done.stderr}"


def follow(node, rule, remedy=0, loses=False, by_hand=None, on=None, within=15):
    """Waits for a problem and applies a suggested fix.

    `by_hand` does what its text asks for. `loses`: it must announce a loss.
    """

    def with_remedy():
        """A suggested fix may need the status of another node, which arrives later than the problem appears."""
        found = find(node, rule)
        return found if all(remedy < len(problem["remedies"]) for problem in found) else []

    for problem in wait_for(with_remedy, within, f"doctor reports {rule} with the suggested fix"):
        chosen = problem["remedies"][remedy]
        assert bool(chosen["loss"]) == loses, f"the announcement of a loss in {chosen}"
        if by_hand:
            by_hand()
        host = on or next((one for one in node.cluster.nodes if one.name == chosen["node"]), node)
        for command in chosen["commands"]:
            execute(host, command)
        # The nodes are no services, so doctor must not suggest systemctl.
        if "To start it, use the command" in chosen["text"]:
            host.launch()
        elif "To restart it, use the command" in chosen["text"]:
            host.restart()
    wait_for(lambda: not find(node, rule), what=f"{rule} is repaired")


def repair(node, rule, *remedy, **options):
    """Follows the advice. Then the cluster must be healthy, accept definitions and messages, and have its old ones."""
    follow(node, rule, *remedy, **options)
    wait_for(lambda: all(problem["severity"] == "notice" for problem in problems(node)), what="the cluster is healthy")
    wait_for(lambda: node.ctl_code("declare_queue", "afterwards") == 0, what="definitions can be changed")
    wait_for(lambda: node.ctl_code("check_alarms") == 0, what="no alarm blocks publishers")
    fill(node.await_serving(), [b"new"], "kept")
    assert drained(node, "kept") == [*KEPT, b"new"], "the messages after the repair"
