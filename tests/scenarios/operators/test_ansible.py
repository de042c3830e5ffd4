"""Ansible's collection community.rabbitmq."""

import pathlib
import re
import subprocess

from tests.support.operated import operated, request
from tests.support.paths import CACHE
from tests.support.requirements import require_file, require_programs
from tests.support.waiting import wait_for


def play(node):
    """Runs the playbook on the host of this node. Returns the number of changes."""
    environment = {
        **node.environment,
        "ANSIBLE_COLLECTIONS_PATH": str(CACHE),
        "ANSIBLE_LOCAL_TEMP": str(node.cluster.directory / "ansible"),
        "ANSIBLE_REMOTE_TEMP": str(node.cluster.directory / "ansible"),
        "ANSIBLE_NOCOLOR": "1",
    }
    variables = f"http_port={node.http_port} amqp_port={node.port} ansible_python_interpreter=/usr/bin/python3"
    command = [
        "ansible-playbook",
        "-i",
        "localhost,",
        "-c",
        "local",
        "-e",
        variables,
        str(pathlib.Path(__file__).with_name("playbook.yml")),
    ]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300, check=False)
    failure = re.search(r"TASK .*\n(fatal|failed).{1,900}", done.stdout)
    assert done.returncode == 0, failure[0] if failure else done.stdout + done.stderr
    return int(re.search(r"changed=(\d+)", done.stdout)[1])


def test_playbook_is_idempotent(cluster):
    """A playbook sets up users, vhosts, limits, policies, parameters, queues and bindings; run again, it changes
    nothing."""
    require_programs("ansible-playbook")
    require_file(CACHE / "ansible_collections", "tests/scenarios/operators/install.sh")
    rabbit, b, _ = operated(cluster)
    assert play(rabbit) >= 15, "the first run changes nothing"
    assert play(rabbit) == 0, "the changes of the second run"
    b.ctl("authenticate_user", "till", "pass word")
    assert b.rows("list_user_permissions", "till")[0]["vhost"] == "shop", "the vhost of the user"
    queue = wait_for(lambda: described(b, "orders.new"), what="the queue with its policy and messages")
    assert queue["arguments"]["x-max-length"] == 100, "the longest length of the queue"
    assert b.rows("list_global_parameters")[-1]["name"] == "owner", "the last global parameter"


def described(node, queue):
    """Returns the queue over HTTP as soon as it has its policy and two messages, one of each run."""
    _, found = request(node.http_port, f"queues/shop/{queue}")
    return found if found.get("policy") == "mirrored" and found.get("messages") == 2 else None
