"""Passwords are marked with unique words, which must not appear in anything that a node or warrenctl writes."""

import base64
import contextlib
import json
import os
import subprocess
import urllib.error
import urllib.request
import uuid

from tests.support.certificates import Authority
from tests.support.paths import BUILD
from tests.support.ports import free_port

# Commands without required arguments that end the node or wait, and those that print until they are stopped.
EXCLUDED = ("stop", "shutdown", "reset", "force", "await", "wait", "drain", "help", "consume", "log_tail_stream")
PATHS = """overview nodes users vhosts permissions topic-permissions connections channels consumers queues exchanges
    bindings policies parameters global-parameters definitions user-limits vhost-limits whoami auth/attempts
    health/checks/certificate-expiration/1000/years health/checks/port-listener/1""".split()


class Passwords:
    """Unique passwords by name, and all output in which they must not appear."""

    def __init__(self):
        self.marks = {}
        self.outputs = []

    def __getitem__(self, name):
        return self.marks.setdefault(name, f"marked{uuid.uuid4().hex}")

    def record(self, source, text):
        self.outputs.append((source, text if isinstance(text, bytes) else text.encode()))
        return text

    def forms(self, name):
        """The password, and the middle of its base64 encodings behind other text, as in an Authorization header."""
        plain = self[name].encode()
        yield plain
        for before in range(3):
            yield base64.b64encode(b"x" * before + plain)[4:-4]

    def check(self):
        leaks = {
            (name, source)
            for name in self.marks
            for form in self.forms(name)
            for source, text in self.outputs
            if form in text
        }
        assert sorted(leaks) == [], "passwords and the outputs that have them"


class WatchedNode:
    """A node whose output is recorded, with an HTTP port, and TLS with an encrypted key."""

    def __init__(self, cluster, passwords):
        self.passwords, self.http_port = passwords, free_port()
        authority = Authority(cluster)
        certificate, key = authority.certify("server")
        locked = cluster.directory / "locked.key"
        subprocess.run(
            ["openssl", "pkey", "-in", key, "-aes256", "-passout", f"pass:{passwords['of the key']}", "-out", locked],
            check=True,
        )
        rows = {
            "default_pass": passwords["of the first user"],
            "default_user": "first",
            "listeners.ssl.default": free_port(),
            "ssl_options.cacertfile": authority.certificate,
            "ssl_options.certfile": certificate,
            "ssl_options.keyfile": locked,
            "ssl_options.password": passwords["of the key"],
            "management.tcp.port": self.http_port,
            "management.ssl.password": passwords["without effect"],
            "log.console.level": "debug",
        }
        config = cluster.directory / "marked.conf"
        config.write_text("".join(f"{key} = {value}\n" for key, value in rows.items()))
        self.node = cluster.node("a", "--config", str(config))
        self.run("warren", "--check-config", config)
        self.node.start()

    def run(self, program, *words, source=None):
        """Runs the program, which may fail, and records its output."""
        words = [str(word) for word in words]
        with contextlib.suppress(subprocess.TimeoutExpired):
            done = subprocess.run(
                [str(BUILD / program), *words],
                env=self.node.environment,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=20,
                check=False,
            )
            self.passwords.record(source or f"{program} {words[0]}", done.stdout + done.stderr)
            return done.returncode
        return None

    def ctl(self, command, *words):
        return self.run("warrenctl", "-n", self.node.name, command, *words, source=f"warrenctl {command}")

    def http(self, method, path, body=None, login="first"):
        """Sends a request, and records and returns the response."""
        user, _, password = login.partition(":")
        credentials = f"{user}:{password or self.passwords['of the first user']}"
        request = urllib.request.Request(f"http://127.0.0.1:{self.http_port}/api/{path}", method=method)
        request.add_header("Authorization", "Basic " + base64.b64encode(credentials.encode()).decode())
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        try:
            with urllib.request.urlopen(request, data, timeout=10) as response:
                return self.passwords.record(f"{method} {path}", response.read())
        except urllib.error.HTTPError as error:
            return self.passwords.record(f"{method} {path}", str(error.headers).encode() + error.read())

    def log_in(self, mechanism, response):
        """Tries to log in, and records the reply."""
        connection = self.node.dial()
        connection.start()
        connection.send_start_ok(mechanism=mechanism, response=response)
        with contextlib.suppress(OSError, AssertionError):
            self.passwords.record(f"login with {mechanism}", repr(connection.next_on(0)))


def test_passwords_never_appear(cluster):
    """No password appears in logs, files, events, errors, the output of commands or responses of the HTTP API."""
    passwords = Passwords()
    watched = WatchedNode(cluster, passwords)
    first = passwords["of the first user"]
    channel = watched.node.dial().open(response=f"\0first\0{first}").channel()
    events = channel.queue()
    channel.bind(events, "amq.rabbitmq.event", "#")

    assert watched.ctl("add_user", "bob", passwords["of bob"]) == 0, "the exit code"
    watched.ctl("add_user", "bob", passwords["of a second bob"])
    watched.ctl("add_user", "", passwords["of no name"])
    watched.ctl("add_user", "eve", passwords["of eve"], "too many", "arguments")
    watched.ctl("change_password", "bob", passwords["new"])
    watched.ctl("change_password", "nobody", passwords["of nobody"])
    watched.ctl("authenticate_user", "bob", passwords["new"])
    watched.ctl("authenticate_user", "bob", passwords["guessed"])
    url = f"127.0.0.1:{watched.http_port}"
    for address in (url, "127.0.0.1:1", f"{url}/path", "127.0.0.1:port", "", f"{url}@"):
        watched.run("warrenctl", "--url", f"http://first:{passwords['in a URL']}@{address}", "status")

    for password in (passwords["new"], passwords["sent by a client"]):
        watched.log_in("PLAIN", f"\0bob\0{password}")
        watched.log_in("PLAIN", f"bob\0{password}")
        watched.log_in("AMQPLAIN", f"\x05LOGINS\0\0\0\x03bob\x08PASSWORDS\0\0\0\x26{password}")

    watched.http("GET", "overview", login=f"bob:{passwords['sent over HTTP']}")
    for body in ({"tags": ""}, {}, {"tags": "", "password_hash": "x"}, {"tags": 5}):
        watched.http("PUT", "users/ann", {"password": passwords["of ann"], **body})
    watched.http("PUT", "users/ann", f'{{"password":"{passwords["in invalid JSON"]}"'.encode())
    user = {"name": "dan", "tags": "", "password": passwords["in definitions"]}
    watched.http("POST", "definitions", {"users": [user]})
    watched.http("POST", "definitions", {"users": [{**user, "tags": 1}]})
    watched.http("POST", "definitions", {"users": [{**user, "password": [passwords["in a list"]]}]})
    file = cluster.directory / "marked.json"
    file.write_text(json.dumps({"users": [user, {**user, "name": 1}]}))
    watched.ctl("import_definitions", file)
    watched.ctl("export_definitions", "-")

    for command in watched.node.ctl("help", "--list-commands").split():
        if not command.startswith(EXCLUDED):
            watched.ctl(command)
    for path in PATHS:
        watched.http("GET", path)
    while (message := channel.get(events)) is not None:
        passwords.record("an event", repr(message))
    watched.node.stop()
    for directory, _, files in os.walk(watched.node.directory):
        for name in files:
            with open(os.path.join(directory, name), "rb") as content:
                passwords.record(name, content.read())
    passwords.check()
