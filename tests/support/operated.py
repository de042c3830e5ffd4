"""A cluster as operators have it: nodes with RabbitMQ's default names, an HTTP port each, and the tools on the PATH."""

import contextlib
import json
import os
import socket
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from tests.support.paths import BUILD
from tests.support.ports import free_port

TOOLS = ("rabbitmqctl", "rabbitmq-diagnostics", "rabbitmq-plugins", "rabbitmq-queues", "rabbitmq-upgrade")


def host_name():
    """Returns the short host name, which RabbitMQ's tools add to a node name without one, or localhost if it has no
    address."""
    name = socket.gethostname().split(".")[0]
    with contextlib.suppress(OSError):
        socket.getaddrinfo(name, None)
        return name
    return "localhost"


HOST = host_name()


def operated(cluster, names=("rabbit", "b", "c"), settings="", host=HOST, options=()):
    """Forms a cluster of nodes with these names on this host. Each node has an `http_port` and a `metrics_port`."""
    cluster.environment["PATH"] = link_tools(cluster.directory / "bin")
    members = [cluster.node(name, *options) for name in names]
    for node in members:
        node.name = f"{node.short}@{host}"
        node.http_port, node.metrics_port = free_port(), free_port()
        # Tools find only this node, as on a host with one node.
        run = node.directory / "run"
        run.mkdir(mode=0o700)
        node.environment["WARREN_RUN_DIR"] = str(run)
        config = node.directory / "rabbitmq.conf"
        config.write_text(
            f"management.tcp.port = {node.http_port}\nprometheus.tcp.port = {node.metrics_port}\n{settings}"
        )
        node.options += ["--config", str(config)]
    first, *others = members
    first.start()
    for node in others:
        node.start("--join", f"{host}:{first.cluster_port}")
    return cluster.await_running(*members)


def link_tools(directory):
    """Gives warrenctl the names of RabbitMQ's tools. Returns a PATH that begins with them."""
    directory.mkdir(exist_ok=True)
    for name in set(TOOLS) - set(os.listdir(directory)):
        (directory / name).symlink_to(BUILD / "warrenctl")
    return f"{directory}:{os.environ['PATH']}"


def tool(*words, exit_code=0, output=""):
    """Runs a program and returns its output. Checks the exit code, and that the text contains `output`."""
    words = [str(word) for word in words]
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
    assert done.returncode == exit_code, (
        f"the exit code of '{' '.join(words):.200}', which prints {done.stdout[-1500:]!r}"
    )
    assert output in done.stdout, f"'{' '.join(words):.200}' prints {done.stdout[-800:]!r} without {output!r}"
    return done.stdout


def request(port, path, user="guest:guest", method="GET", body=None, host="localhost", context=None):
    """Returns the status and the JSON value of a response of the HTTP API. A TLS context selects HTTPS."""
    opener = urllib.request.HTTPPasswordMgrWithPriorAuth()
    url = f"{'https' if context else 'http'}://{host}:{port}/api/{urllib.parse.quote(path)}"
    opener.add_password(None, url, *user.split(":", 1), is_authenticated=True)
    handlers = [urllib.request.HTTPBasicAuthHandler(opener)]
    if context:
        handlers.append(urllib.request.HTTPSHandler(context=context))
    data = None if body is None else json.dumps(body).encode()
    asked = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
    try:
        with urllib.request.build_opener(*handlers).open(asked, timeout=30) as response:
            text = response.read()
            return response.status, json.loads(text) if text else None
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode(errors="replace")
