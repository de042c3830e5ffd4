"""A client of HTTP v1, with a connection for each request."""

import contextlib
import dataclasses
import hashlib
import http.client
import itertools
import json
import threading
import urllib.parse

from tests.support.registry.payloads import GROUP, IP, ports_of
from tests.support.waiting import WITHIN, wait_for

INSTANCE, INSTANCES, BEAT = "/v1/ns/instance", "/v1/ns/instance/list", "/v1/ns/instance/beat"
SERVICE, SERVICES, NAMESPACES = "/v1/ns/service", "/v1/ns/service/list", "/v1/console/namespaces"
CONFIGS, LISTENER, HISTORY = "/v1/cs/configs", "/v1/cs/configs/listener", "/v1/cs/history"
LOGIN, READINESS, LIVENESS = "/v1/auth/users/login", "/v1/console/health/readiness", "/v1/console/health/liveness"
SHORT_LIFE = {
    "preserved.heart.beat.interval": "200",
    "preserved.heart.beat.timeout": "2000",
    "preserved.ip.delete.timeout": "3000",
}


def md5(text):
    return hashlib.md5(text.encode()).hexdigest() if text else ""


def encoded(parameters):
    return urllib.parse.urlencode(
        {key: json.dumps(value) if isinstance(value, (dict, bool)) else value for key, value in parameters.items()}
    )


def records(*keys):
    """Each key is a data id, an MD5 and optionally a tenant."""
    return {"Listening-Configs": "".join("\2".join((name, GROUP, *rest)) + "\1" for name, *rest in keys)}


@dataclasses.dataclass
class Response:
    status: int
    text: str
    headers: http.client.HTTPMessage

    @property
    def json(self):
        return json.loads(self.text)


def finish(connection):
    with contextlib.closing(connection):
        reply = connection.getresponse()
        return Response(reply.status, reply.read().decode(), reply.headers)


def changed_keys(poll):
    """Waits for the response to a long poll."""
    response = finish(poll)
    assert response.status == 200, f"the status of a long poll, with {response.text}"
    assert "\1" not in response.text, "the response is not URL-encoded"
    return [tuple(key.split("\2")) for key in urllib.parse.unquote(response.text).split("\1")[:-1]]


class Http:
    """`token` True is that of guest; `tls` is a context for the node's `tls_port`. Paths are below /nacos."""

    def __init__(self, node, token=True, namespace="", tls=None):
        self.node, self.token, self.namespace, self.tls = node, node.token if token is True else token, namespace, tls

    def begin(self, method, path, headers=(), **parameters):
        """Sends the parameters as a form if the method has a body, else in the query. Returns the connection."""
        if self.tls:
            connection = http.client.HTTPSConnection(
                self.node.address, self.node.tls_port, timeout=WITHIN, context=self.tls
            )
        else:
            connection = http.client.HTTPConnection(self.node.address, self.node.registry_port, timeout=WITHIN)
        query, body, headers = {"accessToken": self.token} if self.token else {}, None, dict(headers)
        if method in ("POST", "PUT"):
            body, headers["Content-Type"] = (
                encoded(parameters).encode(),
                "application/x-www-form-urlencoded;charset=UTF-8",
            )
        else:
            query |= parameters
        connection.request(method, f"/nacos{path}{'&' if '?' in path else '?'}{encoded(query)}", body, headers)
        return connection

    def once(self, method, path, **parameters):
        return finish(self.begin(method, path, **parameters))

    def call(self, method, path, status=200, **parameters):
        """Repeats the request while the node is unavailable, as clients do. Checks the status if one is given."""
        response = wait_for(
            lambda: (one := self.once(method, path, **parameters)).status != 503 and one,
            what=f"the node is available for {method} {path}",
        )
        assert response.status == (status or response.status), (
            f"the status of {method} {path}, with {response.text[:300]!r}"
        )
        return response

    def login(self, user, password):
        return self.call("POST", LOGIN, username=user, password=password).json["accessToken"]

    # Services

    def service(self, method, path, name, status=200, **more):
        return self.call(method, path, status, **{"namespaceId": self.namespace, "serviceName": name, **more})

    def instance(self, method, name, port, status=200, **more):
        return self.service(method, INSTANCE, name, status, **{"ip": IP, "port": port, **more})

    def register(self, name, port, **more):
        assert self.instance("POST", name, port, **more).text == "ok"

    def query(self, name, **more):
        return self.service("GET", INSTANCES, name, **more).json

    def ports(self, name, **more):
        return ports_of(self.query(name, **more))

    def await_ports(self, name, ports):
        wait_for(lambda: self.ports(name) == ports, what=f"{self.node.short} lists {name} as {ports!s:.200}")

    def beat(self, name, port, **more):
        return self.service("PUT", BEAT, name, ip=IP, port=port, clusterName="DEFAULT", **more).json

    # Values

    def config(self, method, path, name, status=200, **more):
        return self.call(method, path, status, **{"tenant": self.namespace, "group": GROUP, "dataId": name, **more})

    def publish(self, name, content, status=200, **more):
        response = self.config("POST", CONFIGS, name, status, content=content, **more)
        assert status != 200 or response.text == "true", response.text
        return response

    def remove(self, name):
        assert self.config("DELETE", CONFIGS, name).text == "true"

    def value(self, name):
        """None: the value is absent."""
        response = self.config("GET", CONFIGS, name, None)
        assert response.status in (200, 404), response
        return response.text if response.status == 200 else None

    def await_value(self, name, text):
        wait_for(lambda: self.value(name) == text, what=f"{self.node.short} has the value {name} as {text!r:.50}")

    def history(self, name):
        """Returns the type and the text of each entry, the newest first."""
        page = self.config("GET", HISTORY, name, search="accurate", pageNo=1, pageSize=100).json["pageItems"]
        return [
            (row["opType"].strip(), self.config("GET", HISTORY, name, nid=row["id"]).json["content"]) for row in page
        ]

    def poll(self, *keys, holds=True):
        """Begins a long poll, for `changed_keys`."""
        headers = {"Long-Pulling-Timeout": "30000"} | ({} if holds else {"Long-Pulling-Timeout-No-Hangup": "true"})
        return self.begin("POST", LISTENER, headers, **records(*keys))


class Beats(threading.Thread):
    """Registers an instance with short times.

    Then sends light beats, which cannot register it again, to the nodes in turn.
    """

    def __init__(self, members, name, port):
        super().__init__(daemon=True)
        self.clients, self.stop = [Http(node) for node in members], threading.Event()
        self.address = {"serviceName": name, "ip": IP, "port": port, "clusterName": "DEFAULT"}
        self.clients[0].register(name, port, metadata=SHORT_LIFE)
        members[0].cluster.cleanup.callback(self.stop.set)
        self.start()

    def run(self):
        for client in itertools.cycle(self.clients):
            with contextlib.suppress(OSError, http.client.HTTPException):
                client.once("PUT", BEAT, **self.address)
            if self.stop.wait(int(SHORT_LIFE["preserved.heart.beat.interval"]) / 1000):
                return
