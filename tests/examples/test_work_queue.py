"""The work queue loses no task, in any of its languages."""

import json
import pathlib
import shutil
import subprocess
import sys

import pytest

from tests.examples.running import EXAMPLES, SLOW, Example, await_queues, urls_of
from tests.support.paths import CACHE
from tests.support.programs import amqplib_command
from tests.support.requirements import require_file, require_programs
from tests.support.waiting import wait_for

INSTALLER = "tests/examples/install.sh"
BUILD_WITHIN = 180  # seconds


def build(directory, *command):
    require_programs(command[0])
    subprocess.run(command, cwd=directory, timeout=BUILD_WITHIN, check=True)


def build_python(_directory):
    pytest.importorskip("pika")
    return [sys.executable, "work_queue.py"]


def build_java(directory):
    require_file(CACHE / "example-java", INSTALLER)
    build(directory, "mvn", "--offline", "-q", "compile", "dependency:copy-dependencies")
    return ["java", "-cp", "target/classes:target/dependency/*", "WorkQueue"]


def build_go(directory):
    build(directory, "go", "build", "-buildvcs=false")
    return ["./work-queue"]


def build_node(directory):
    version = json.loads((directory / "package.json").read_text())["dependencies"]["amqplib"]
    return amqplib_command(version, "work-queue.js")


def build_cpp(directory):
    require_file(pathlib.Path("/usr/include/amqp.h"), INSTALLER)
    build(directory, "make", "--always-make")
    return ["./work-queue"]


BUILDERS = {"python": build_python, "java": build_java, "go": build_go, "node": build_node, "cpp": build_cpp}
# The tests of a language share a process, and so one build.
LANGUAGES = [pytest.param(name, marks=pytest.mark.xdist_group(name)) for name in BUILDERS]


@pytest.fixture(scope="module", params=LANGUAGES)
def start(request, tmp_path_factory):
    """Builds the example, and returns a function that starts it."""
    directory = tmp_path_factory.mktemp(request.param)
    shutil.copytree(EXAMPLES / "work-queue" / request.param, directory, dirs_exist_ok=True)
    command = BUILDERS[request.param](directory)
    return lambda cluster, role: Example(cluster, directory, [*command, role], AMQP_URLS=urls_of(*cluster.nodes))


def test_no_task_is_lost_when_the_node_and_then_the_worker_are_killed(cluster, start):
    first, second, _ = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    tasks = range(150)
    worker, sender = start(cluster, "work"), start(cluster, "send")
    sender.type(tasks[:30])
    sender.await_lines(1)
    worker.await_lines(1)
    assert [row["port"] for row in first.rows("list_connections", "port")] == [first.port] * 2
    assert first.queues(columns=("node",)) == [first.name]

    # A frozen node answers nothing, so the kill finds publishes without a confirm, and acks that have not arrived.
    sender.type(tasks[30:60])
    worker.await_line("done 30")
    first.freeze()
    sender.type(tasks[60:])
    first.kill()
    worker.await_line("done 60")

    worker.kill()
    successor = start(cluster, "work")
    assert sender.finish() == [f"sent {task}" for task in tasks]
    expected = {f"done {task}" for task in tasks}
    wait_for(lambda: {*worker.lines, *successor.lines} == expected, SLOW, "all tasks are done")
    await_queues(second, "messages", {"tasks": 0})


def test_sender_and_worker_declare_a_deleted_queue_again(cluster, start):
    [node] = cluster.standalone("a")
    worker, sender = start(cluster, "work"), start(cluster, "send")
    sender.type(["before"])
    worker.await_line("done before")
    sender.await_line("sent before")
    node.ctl("delete_queue", "tasks")
    sender.type(["after"])
    worker.await_line("done after")
    assert sender.finish() == ["sent before", "sent after"]
