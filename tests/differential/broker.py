"""Sends a case to one broker, observes the response and the effects, and undoes them."""

import base64
import http.client
import json
import re
import urllib.parse

from tests.differential import fixture
from tests.support.amqp.connection import Connection
from tests.support.amqp.frames import plain_response
from tests.support.waiting import wait_for

UNIQUE = re.compile(r"127\.0\.0\.1:\d+|rabbitmq-cluster-id-[\w-]{22}")
# The lists of a definitions file with the path of one of their objects, in the order in which objects can be deleted.
PATHS = {
    "bindings": None,
    "queues": "queues/{vhost}/{name}",
    "exchanges": "exchanges/{vhost}/{name}",
    "policies": "policies/{vhost}/{name}",
    "parameters": "parameters/{component}/{vhost}/{name}",
    "global_parameters": "global-parameters/{name}",
    "topic_permissions": "topic-permissions/{vhost}/{user}",
    "permissions": "permissions/{vhost}/{user}",
    "users": "users/{name}",
    "vhosts": "vhosts/{name}",
}
MESSAGES = (b"first", b"\xff\xfe" * 60)


def quote(name):
    return urllib.parse.quote(str(name), safe="")


def without(objects, others):
    return [one for one in objects if one not in others]


class Broker:
    """RabbitMQ or Warren on this host, with the user guest."""

    def __init__(self, amqp_port, http_port):
        self.amqp_port = amqp_port
        self.http = http.client.HTTPConnection("127.0.0.1", http_port, timeout=60)
        self.names = {"AMQP_PORT": amqp_port}  # what the words in capitals in paths stand for
        self.open_connections = []
        self.baseline = None

    # Clients

    def send(self, method, target, body=b"", login="guest:guest", headers=None):
        """Returns the status, the headers and the body."""
        sent = {"content-type": "application/json", **(headers or {})}
        if login:
            sent["authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
        # A new connection for each request, because the brokers close them on different occasions.
        self.http.close()
        self.http.request(method, target, body if isinstance(body, bytes) else json.dumps(body).encode(), sent)
        response = self.http.getresponse()
        return response.status, response.headers, response.read()

    def call(self, method, path, body=b""):
        status, _, text = self.send(method, f"/api/{path}", body)
        assert status < 300, f"{method} {path}: {status} {text[:300]}"
        return json.loads(text) if text else None

    def connect(self, user, **properties):
        connection = Connection(("127.0.0.1", self.amqp_port))
        return connection.open("v", response=plain_response(user, user), properties=properties)

    def name_of(self, connection):
        return f"127.0.0.1:{connection.socket.getsockname()[1]} -> 127.0.0.1:{self.amqp_port}"

    # The state between the cases

    def set_up(self):
        self.call("POST", "definitions", fixture.DEFINITIONS)
        self.baseline = self.definitions()
        connection = fixture.start_traffic(self)
        self.names |= {"CONNECTION": self.name_of(connection), "CHANNEL": f"{self.name_of(connection)} (1)"}
        in_handshake = Connection(("127.0.0.1", self.amqp_port))
        self.open_connections += [connection, in_handshake]
        idle = (
            "queues/v/busy",
            "queues/v/dead",
            "queues/v/private",
            "queues/v/q",
            f"channels/{quote(self.names['CHANNEL'])}",
        )
        wait_for(
            lambda: all(b"idle_since" in self.send("GET", f"/api/{path}")[2] for path in idle),
            60,
            "idle_since is shown",
        )

    def definitions(self):
        exported = self.call("GET", "definitions")
        # RabbitMQ keeps an empty parameter after the last limit of a vhost is removed.
        exported["parameters"] = [
            one for one in exported["parameters"] if one["component"] != "vhost-limits" or one["value"]
        ]
        return {kind: exported[kind] for kind in PATHS}

    def delete(self, kind, one):
        names = {field: quote(value) for field, value in one.items()}
        if kind == "bindings":
            path = "bindings/{vhost}/e/{source}/{destination_type:.1}/{destination}".format_map(names)
            listed = [found for found in self.call("GET", path) if one.items() <= found.items()]
            self.call("DELETE", f"{path}/{quote(listed[0]['properties_key'])}")
        elif one.get("component") == "operator_policy":
            self.call("DELETE", "operator-policies/{vhost}/{name}".format_map(names))
        elif one.get("component") == "vhost-limits":
            for limit in one["value"]:
                self.call("DELETE", f"vhost-limits/{names['vhost']}/{limit}")
        elif one.get("name") != "cluster_name":
            self.call("DELETE", PATHS[kind].format_map(names))

    def undo_changes(self):
        """Returns the definitions that were added and removed since the setup, and restores the former ones."""
        now = self.definitions()
        added = {kind: without(now[kind], self.baseline[kind]) for kind in PATHS}
        removed = {kind: without(self.baseline[kind], now[kind]) for kind in PATHS}
        for kind, objects in added.items():
            for one in objects:
                self.delete(kind, one)
        if any(added.values()) or any(removed.values()):
            self.restore()
        return {"added": added, "removed": removed}

    def restore(self):
        now = self.definitions()
        missing = {kind: without(self.baseline[kind], now[kind]) for kind in PATHS}
        if any(missing.values()):
            self.call("POST", "definitions", missing)
            now = self.definitions()
        for kind in PATHS:
            assert without(now[kind], self.baseline[kind]) + without(self.baseline[kind], now[kind]) == [], (
                f"{kind} that were not restored"
            )

    # One case

    def response(self, case):
        target = re.sub("|".join(self.names), lambda word: quote(self.names[word[0]]), case.target)
        login = case.user and f"{case.user}:{case.user}"
        status, headers, text = self.send(case.method, target, case.body, login, case.headers)
        seen = {
            "status": status,
            **{name: headers[name] for name in ("location", "www-authenticate") if name in headers},
        }
        if "allow" in headers:
            seen["allow"] = " ".join(sorted(headers["allow"].split(", ")))
        if text and "json" in headers.get("content-type", ""):
            seen["body"] = json.loads(UNIQUE.sub("UNIQUE", text.decode()))
            # Texts for people may differ. Clients compare those of 401 and 404.
            if status not in (200, 401, 404) and isinstance(seen["body"].get("reason"), str):
                seen["body"]["reason"] = "a text"
        return seen

    def with_messages(self, case):
        connection = self.connect("guest")
        channel = connection.channel()
        channel.call("confirm.select")
        for body in MESSAGES:
            channel.publish_confirmed("q", body, content_type="text/plain", headers={"a": 1})
        seen = self.response(case)
        if self.send("GET", "/api/queues/v/q?columns=name")[0] == 200:
            seen["messages"] = {
                name: [described(one) for one in iter(lambda name=name: channel.get(name), None)]
                for name in ("q", "dead")
            }
        connection.close()
        return seen

    def with_connection(self, case):
        connection = self.connect("manager")
        self.names["NEW_CONNECTION"] = self.name_of(connection)
        wait_for(
            lambda: self.send("GET", f"/api/connections/{quote(self.name_of(connection))}")[0] == 200,
            what="it is listed",
        )
        seen = self.response(case)
        if seen["status"] == 204 and "absent" not in case.request:
            closing = connection.expect("connection.close")
            seen["closed"] = f"{closing.reply_code} {closing.reply_text}"
            connection.send_method(0, "connection.close-ok")
            connection.close_socket()
        else:
            connection.close()
        return seen

    def observe(self, case):
        """Returns the response and the effects, as one JSON object."""
        seen = (
            self.with_messages
            if case.uses_messages
            else self.with_connection
            if case.uses_connection
            else self.response
        )(case)
        if case.login_afterwards and seen["status"] < 300:
            seen["login"] = self.send("GET", "/api/whoami", login=case.login_afterwards)[0]
        return seen | self.undo_changes() if case.may_change else seen


def described(message):
    properties = {name: repr(value) for name, value in message.properties.items() if name != "headers"}
    headers = {name: repr(value) for name, value in message.properties.get("headers", {}).items() if name != "x-death"}
    return {
        "payload": message.body.hex(),
        "redelivered": message.redelivered,
        "properties": properties,
        "headers": headers,
    }
