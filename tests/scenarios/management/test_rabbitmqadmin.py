"""warrenctl under the name rabbitmqadmin, compared with RabbitMQ's script."""

import contextlib
import io
import json
import runpy
import shlex
import signal
import subprocess
import sys

import pytest

from tests.support.api import GUEST_HASH, single
from tests.support.certificates import Authority
from tests.support.paths import BUILD, CACHE
from tests.support.ports import free_port
from tests.support.requirements import require_file
from tests.support.waiting import wait_for

POLICY = """pattern=^q 'definition={"max-length":5,"dead-letter-exchange":"é😀"}'"""
DECLARATIONS = f"""
declare vhost name=v/1 tracing=false
declare user name=u password_hash={GUEST_HASH} tags=monitoring,policymaker
declare permission vhost=v/1 user=u configure= write=.* read=^a
declare permission vhost=v/1 user=guest configure=.* write=.* read=.*
declare vhost_limit vhost=v/1 name=max-queues value=5
declare exchange name=x type=topic
declare exchange name=y type=fanout internal=true --vhost=v/1 -q
declare queue name=q 'arguments={{"x-max-length":10}}'
declare queue 'name=é ?#%' auto_delete=true
-Vv/1 declare queue name=safe queue_type=quorum
declare binding source=x destination=q routing_key=k
declare binding source=x destination=amq.fanout destination_type=exchange
declare policy name=p {POLICY} priority=2 apply-to=queues
declare operator_policy name=p pattern=^z 'definition={{"max-length":5}}'
declare parameter component=federation-upstream name=u 'value={{"uri":"amqp://"}}'
"""
USES = """
list exchanges -S name -R
list queues name durable arguments.x-max-length absent --sort name
list queues name type -V v/1 -qftsv
list bindings -d2 --format=tsv
list users
list vhosts name -f bash
list permissions -f long
list nodes name type -f kvp
list parameters -f raw_json
list policies
list policies -f pretty_json
list operator_policies -f bash
list vhost_limits
list connections
list channels -q
list consumers
show overview rabbitmq_version object_totals.queues
show overview cluster_name -f raw_json
--user guest --pass=guest -t 30 -- list users name
-c admin.conf -N other list exchanges name
-c admin.conf -N other list exchanges name -f table
publish exchange=x routing_key=k payload=hello 'properties={"headers":{"a":[1,0.5]}}'
publish routing_key=nowhere payload=hello
publish routing_key=q
get queue=q count=2 -d 3
get queue=q payload_file=payload ackmode=ack_requeue_false
purge queue name=q
get queue=q
export all.json
export one.json -V v/1
"""
DELETIONS = """
delete parameter component=federation-upstream name=u
delete operator_policy name=p
delete policy name=p
delete binding source=x destination=q destination_type=queue properties_key=k
delete binding source=x destination=amq.fanout destination_type=exchange
delete queue name=q
delete queue 'name=é ?#%'
delete exchange name=x
delete vhost_limit vhost=v/1 name=max-queues
delete permission vhost=v/1 user=u
delete user name=u
delete vhost name=v/1
"""
REJECTIONS = """
delete queue name=absent
declare exchange name=bad type=unknown
list users -p wrong
"""
SETTINGS = "[DEFAULT]\nformat = tsv\n\n# a comment\n[other]\nVhost: v/1\nverbose = False\n[unused]\nport = 1\n"


@pytest.fixture(name="ours")
def our_program(cluster, monkeypatch):
    """Returns a function that runs a command line, and returns the exit code, the output and the errors."""
    monkeypatch.chdir(cluster.directory)
    monkeypatch.setenv("HOME", str(cluster.directory))
    program = cluster.directory / "rabbitmqadmin"
    program.symlink_to(BUILD / "warrenctl")

    def run(line, given=b"from input"):
        done = subprocess.run([program, *shlex.split(line)], input=given, capture_output=True, timeout=60, check=False)
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    return run


@pytest.fixture(name="theirs")
def their_program(monkeypatch):
    """Returns the same for RabbitMQ's script. It runs in this process, because 60 starts of Python take too long."""
    program = str(require_file(CACHE / "rabbitmqadmin", "tests/clients/install.sh"))

    def run(line):
        code, out, errors = 0, io.StringIO(), io.StringIO()
        with monkeypatch.context() as patch, contextlib.redirect_stdout(out), contextlib.redirect_stderr(errors):
            patch.setattr(sys, "argv", [program, *shlex.split(line)])
            patch.setattr(sys, "stdin", io.StringIO("from input"))
            # The script would let a broken pipe end this process.
            patch.setattr(signal, "signal", lambda *_: None)
            try:
                runpy.run_path(program, run_name="__main__")
            except SystemExit as stop:
                code = stop.code
        return code, out.getvalue(), errors.getvalue()

    return run


def test_outputs_and_definitions_equal_those_of_the_script(cluster, ours, theirs):
    api = single(cluster)
    (cluster.directory / ".rabbitmqadmin.conf").write_text(f"[default]\nport = {api.node.http_port}\n")
    (cluster.directory / "admin.conf").write_text(SETTINGS.replace("[other]", f"[other]\nport = {api.node.http_port}"))

    def transcript(program):
        seen = []
        for lines in (DECLARATIONS, USES, DELETIONS, REJECTIONS, "import all.json", DELETIONS):
            for line in lines.strip().splitlines():
                result = program(line)
                assert result[0] == (1 if lines is REJECTIONS else 0), (line, result)
                seen.append((line, result))
            seen.append(api.get("definitions"))
        for name in ("all.json", "one.json", "payload"):
            seen.append((cluster.directory / name).read_bytes())
            (cluster.directory / name).unlink()
        return seen

    for expected, found in zip(transcript(theirs), transcript(ours), strict=True):
        assert found == expected


def test_https_carries_any_payload_and_needs_a_trusted_certificate(cluster, ours):
    authority, port = Authority(cluster), free_port()
    certificate, key = authority.certify("localhost")
    tls = f"management.ssl.port = {port}\nmanagement.ssl.certfile = {certificate}\nmanagement.ssl.keyfile = {key}\n"
    api = single(cluster, tls)
    assert "Could not connect" in ours(f"-s -P {port} list users")[2]
    options = f"-U https://guest:guest@localhost:{port} --ssl-ca-cert-file {authority.certificate}"
    ours(f"{options} declare queue name=q")
    assert ours(f"{options} publish routing_key=q", bytes(range(256))) == (0, "Message published\n", "")
    ours(f"{options} get queue=q payload_file=payload")
    assert (cluster.directory / "payload").read_bytes() == bytes(range(256))

    api.node.channel()
    name = wait_for(lambda: json.loads(ours(f"{options} list connections -f raw_json")[1]))[0]["name"]
    assert ours(f"{options} close connection 'name={name}'") == (0, "connection closed\n", "")
    ours(f"{options} declare queue 'name=a\x1bb'")
    assert "| a\\x1bb |" in ours(f"{options} list queues name")[1]


def test_mistakes_are_named_before_any_request(ours):
    for line, error in {
        "": "command is missing",
        "list": "one of: connections",
        "list queues -k": "does not support --ssl-insecure",
        "list queues --ssl-c=x": "ambiguous",
        "list queues -P": "needs a value",
        "list queues -P 65536": "takes a number",
        "list queues -f xml": "unknown format 'xml'",
        "list queues -N other": "cannot read the configuration file",
        "declare user name=u tags=": "'password' or 'password_hash' is missing",
        "declare queue name=q colour=red": "unknown key 'colour'",
        "declare queue name=q arguments={": "invalid JSON",
        "declare queue name=q arguments=1 queue_type=quorum": "takes a JSON object",
        "delete queue name=": "must not be empty",
        "get queue=q count=2 payload_file=f": "needs count=1",
        "import absent.json": "cannot read absent.json",
    }.items():
        code, output, errors = ours(line)
        assert (code, output) == (1, "") and error in errors, (line, errors)
    assert ours("--version")[1].startswith("rabbitmqadmin 3.13.")
    assert "  declare queue name=... [durable=true]" in ours("help subcommands")[1]


def test_syntax_of_version_2_leads_to_the_real_tool(ours):
    """A command line for rabbitmqadmin version 2 fails with directions for installing that tool."""
    for line in "queues list", "-V / health_check local_alarms", "declare queue --name q --type quorum":
        code, _, errors = ours(line)
        assert code == 1 and "rabbitmqadmin-ng" in errors, line
    assert "rabbitmqadmin-ng" not in ours("list nonsense")[2]


def test_a_configuration_file_is_never_ignored(cluster, ours):
    """A file from Windows selects its vhost, and a file without a section is refused."""
    api = single(cluster)
    api.put("vhosts/other", {})
    for vhost in ("%2F", "other"):
        api.put(f"queues/{vhost}/q", {})
    file, settings = cluster.directory / ".rabbitmqadmin.conf", f"port = {api.node.http_port}\r\nvhost = other\r\n"
    file.write_bytes(settings.encode())
    code, _, errors = ours(f"--port {api.node.http_port} delete queue name=q")
    assert code != 0 and "a section such as [default] must come first" in errors, errors
    file.write_bytes(f"[default]\r\n{settings}".encode("utf-8-sig"))
    assert ours(f"--port {api.node.http_port} delete queue name=q")[0] == 0
    assert [queue["vhost"] for queue in api.get("queues")] == ["/"]
