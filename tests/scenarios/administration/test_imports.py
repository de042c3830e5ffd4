"""An import does what its file says and reports the rest, or changes nothing."""

import json

from tests.support.api import Api
from tests.support.operated import operated


def save(cluster, content):
    path = cluster.directory / "definitions.json"
    path.write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
    return path


def queue(name, **arguments):
    return {"name": name, "vhost": "/", "durable": True, "arguments": arguments}


def test_shovel_starts_after_its_queues_exist(cluster):
    """A shovel in a large file does not declare the file's quorum queue and stream as classic queues."""
    (node,) = cluster.standalone("a")
    shovel = {"src-uri": "amqp://", "src-queue": "source", "dest-uri": "amqp://", "dest-queue": "target"}
    typed = [queue("source", **{"x-queue-type": "quorum"}), queue("target", **{"x-queue-type": "stream"})]
    parameters = [{"vhost": "/", "component": "shovel", "name": "s", "value": shovel}]
    queues = [queue(f"q{number}") for number in range(1500)] + typed
    node.ctl("import_definitions", save(cluster, {"queues": queues, "parameters": parameters}))
    types = dict(node.queues(columns=("name", "type")))
    assert (types["source"], types["target"]) == ("quorum", "stream"), "the types"


def test_import_reports_created_existing_and_skipped_definitions(cluster):
    """The command and the HTTP API count what is new and what existed, and name what was skipped and why."""
    (node,) = operated(cluster, "a")
    node.declare(queue="same", durable=True)
    node.declare(queue="other", durable=True)
    file = {
        "queues": [queue("new"), queue("same"), queue("other", **{"x-queue-type": "quorum"})],
        "bindings": [{"vhost": "/", "source": "amq.direct", "destination": "missing"}],
        "exchange": [{"name": "misspelled"}],
    }
    report = node.rows("import_definitions", save(cluster, file))
    assert (report["created"], report["existing"]) == ({"queues": 1}, {"queues": 1}), "the counts"
    misspelled, other, binding = report["warnings"]
    assert "'exchange' was skipped" in misspelled
    assert "queue 'other'" in other and "x-queue-type" in other
    assert "'missing'" in binding and "destination does not exist" in binding
    node.ctl("import_definitions", save(cluster, file), output="Already existing queues: 2")
    assert Api(node).post("definitions?report=true", file).json["warnings"] == report["warnings"], "the HTTP API"


def test_files_up_to_the_limit_work_and_larger_ones_are_refused(cluster):
    """A file of 60 MiB is imported although its line ends double its size in a request. One of 4 GiB is not read."""
    (node,) = cluster.standalone("a")
    path = save(cluster, b"\n" * (60 << 20) + json.dumps({"queues": [queue("q")]}).encode())
    node.ctl("import_definitions", path, output="Created queues: 1")
    with path.open("wb") as file:
        file.truncate(4 << 30)
    for command in ("import_definitions", "check_definitions", "import_configs"):
        node.ctl(command, path, exit_code=65, output="larger than the limit of 64 MiB", within=5)


def test_only_utf8_is_imported(cluster):
    """A file from Windows is imported if it is UTF-8, and is otherwise refused with its line."""
    (node,) = cluster.standalone("a")
    text = json.dumps({"queues": [queue("s\u00fcd")]}, ensure_ascii=False, indent=1).replace("\n", "\r\n")
    for encoding, line in (("cp1252", 4), ("utf-16", 1)):
        refusal = f"definitions.json:{line}: this line is not valid UTF-8"
        node.ctl("import_definitions", save(cluster, text.encode(encoding)), exit_code=65, output=refusal)
    assert node.queues() == [], "the queues"
    node.ctl("import_definitions", save(cluster, text.encode("utf-8-sig")))
    assert node.queues() == ["s\u00fcd"], "the queues"
