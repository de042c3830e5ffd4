"""The commands whose output deployment tools read as Erlang terms."""

import re
import shutil
import subprocess


def login(user, password):
    return f'rabbit_access_control:check_user_pass_login(list_to_binary("{user}"), list_to_binary("{password}")).'


EXPRESSIONS = [
    "node().",
    login("monitor", "monitor"),
    login("monitor", "wrong"),
    "rabbit_nodes:reached_target_cluster_size().",
    "rabbit_nodes:is_running(node(), rabbit).",
    "rabbit_misc:version().",
]
LINES = [
    *(["eval", expression] for expression in EXPRESSIONS),
    ["cluster_status", "--formatter", "erlang"],
    ["list_permissions", "-p", "spare", "-q", "--formatter", "erlang"],
]
QUESTIONS = {f"rabbitmqctl {' '.join(words)}": words for words in LINES}


def rabbitmqctl(node, words):
    program = shutil.which("rabbitmqctl", path=node.environment["PATH"])
    command = [program, "-n", "rabbit@localhost", *words]
    return subprocess.run(command, env=node.environment, capture_output=True, text=True, timeout=120, check=False)


def observe(node, words):
    """Leaves out white space, the address of a function, and the parts of the status that follow those of RabbitMQ
    3.7."""
    done = rabbitmqctl(node, words)
    output = re.sub(r"#Fun<[^>]*>", "none", re.sub(r"\s", "", done.stdout))
    return {"status": done.returncode, "output": re.sub(r",\{listeners,.*", "]", output)}


def paths_of_rabbitmq(rabbitmq):
    """Returns the paths in the dispatcher of the management plugin, with their variables in braces."""
    listed = rabbitmqctl(rabbitmq, ["eval", "[element(1, Route) || Route <- rabbit_mgmt_dispatcher:dispatcher()]."])
    paths = re.findall(r'"(/[^"]+)"', listed.stdout)
    assert len(paths) > 50, f"RabbitMQ does not list its routes: {listed.stdout[:300]} {listed.stderr[:300]}"
    return ["/api" + re.sub(r":(\w+)", r"{\1}", path.rstrip("/")) for path in paths]
