"""A client of the HTTP API that sends exactly what a scenario says."""

import base64
import dataclasses
import http.client
import json
import urllib.parse
import urllib.request

from tests.support.operated import operated

EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
EMPTY_EXPORT = b'{"rabbit_version": "3.13.7", "queues": []}'


def quote(name):
    return urllib.parse.quote(name, safe="")


def names(objects):
    return [one["name"] for one in objects]


@dataclasses.dataclass
class Response:
    status: int
    body: bytes
    headers: http.client.HTTPMessage

    @property
    def json(self):
        return json.loads(self.body)


class Api:
    """The HTTP port of a node. A path without a leading slash is below /api/."""

    def __init__(self, node, login="guest:guest", host="127.0.0.1"):
        self.node, self.login, self.host = node, login, host

    def send(self, method, path, body=None, status=None, **headers):
        """Sends bytes as they are, and other bodies as JSON. Checks the status if one is given."""
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if self.login:
            headers["Authorization"] = "Basic " + base64.b64encode(self.login.encode()).decode()
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection = http.client.HTTPConnection(self.host, self.node.http_port, timeout=30)
        connection.request(method, path if path.startswith("/") else f"/api/{path}", data, headers)
        reply = connection.getresponse()
        response = Response(reply.status, reply.read(), reply.headers)
        connection.close()
        if status is not None:
            assert response.status == status, f"the status of {method} {path}, with {response.body[:300]}"
        return response

    def get(self, path, status=200):
        return self.send("GET", path, status=status).json

    def put(self, path, body=None, status=201):
        return self.send("PUT", path, body, status)

    def post(self, path, body=None, status=200):
        return self.send("POST", path, body, status)

    def delete(self, path, status=204):
        return self.send("DELETE", path, status=status)

    def fails(self, method, path, body, status, reason):
        """Expects an error whose reason contains a text."""
        found = self.send(method, path, body, status).json["reason"]
        assert isinstance(found, str) and reason in found, f"{method} {path}: {found!r}, without {reason!r}"

    def user(self, name, tags, permissions=EVERYTHING):
        """Adds a user whose password is the name, with these permissions in the vhost '/'.

        Returns the user's client.
        """
        self.put(f"users/{name}", {"password": name, "tags": tags})
        if permissions:
            self.put(f"permissions/%2F/{name}", permissions)
        return Api(self.node, f"{name}:{name}")

    def publish(self, routing_key, payload="x", encoding="string", **properties):
        """Publishes to the default exchange. Returns whether the message was routed."""
        message = {
            "properties": properties,
            "routing_key": routing_key,
            "payload": payload,
            "payload_encoding": encoding,
        }
        return self.post("exchanges/%2F/amq.default/publish", message).json["routed"]

    def messages(self, queue, ackmode="ack_requeue_false", **options):
        return self.post(
            f"queues/%2F/{queue}/get", {"count": 9, "ackmode": ackmode, "encoding": "auto", **options}
        ).json


def single(cluster, settings=""):
    """Starts one node and returns the client of its administrator."""
    return Api(*operated(cluster, ("rabbit",), settings))


def metric(node, series):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics") as response:
        return float(response.read().decode().split(f"\n{series} ")[1].split()[0])


GUEST_HASH = "mI3nUVJ/Re/D2xH7NOd8qv64suMaMpdi78FkIZiy2FlAI6xe"
