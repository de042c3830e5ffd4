"""Invalid requests to the HTTP API get a status and a reason, change nothing, and leave the broker running."""

import http.client
import json
import socket

from tests.support.amqp.expectations import unique
from tests.support.http_calls import BASIC


def refused(api, method, path, body, code, reason):
    """The response has this status, and its reason contains a text."""
    found, text, _ = api.send(method, path, body)
    assert found == code
    assert reason in json.loads(text)["reason"]


def test_invalid_json_is_rejected(api):
    """A body that is no JSON object is rejected."""
    path = "/api/queues/%2F/" + unique("json")
    for body in (b"{", b"[1]", b"7", b'"{}"', b"{}{}", b"\xff\xfe", b"[" * 100_000):
        code, text, _ = api.send("PUT", path, body)
        assert (code, json.loads(text)["reason"].split(":")[0]) == (400, "not_json")
    assert api.status("GET", path[4:]) == 404
    for body in (b"", b"null", b"undefined", b"{}"):
        assert api.send("PUT", path, body)[0] in (201, 204)
    assert api.status("DELETE", path[4:]) == 204


def test_wrong_types_are_rejected(api):
    """Values of a wrong type are rejected, and nothing is created."""
    queue = "/api/queues/%2F/" + unique("types")
    refused(api, "PUT", queue, b'{"arguments":[1]}', 400, "must be a JSON object")
    refused(api, "PUT", queue, b'{"arguments":{"x-max-length":"many"}}', 400, "x-max-length")
    refused(api, "PUT", queue, b'{"arguments":{"x-message-ttl":-1}}', 400, "x-message-ttl")
    assert api.status("GET", queue[4:]) == 404
    refused(api, "PUT", "/api/exchanges/%2F/" + unique("types"), b'{"type":"bogus"}', 400, "bogus")
    refused(api, "PUT", "/api/policies/%2F/p", b'{"pattern":"(","definition":{"max-length":1}}', 400, "")
    refused(api, "PUT", "/api/policies/%2F/p", b'{"pattern":"a","definition":{"nonsense":1}}', 400, "nonsense")
    refused(api, "PUT", "/api/permissions/%2F/guest", b'{"configure":"(","write":"","read":""}', 400, "")
    refused(api, "PUT", "/api/permissions/%2F/guest", b'{"configure":""}', 400, "key_missing,write")
    refused(api, "PUT", "/api/vhost-limits/%2F/max-queues", b'{"value":"x"}', 400, "not_integer")
    refused(api, "PUT", "/api/vhost-limits/%2F/bogus", b'{"value":1}', 400, "bogus")
    refused(api, "POST", "/api/queues/%2F/q/get", b'{"count":1,"ackmode":"x","encoding":"auto"}', 400, "ackmode")


def test_names_may_have_255_bytes(api):
    """Names may have 255 bytes of any kind, and not more."""
    for name in ("a" * 255, "sl/ash", "per%cent", "pl+us", "tab\tbell\a", 'quote"back\\', "ümläut", ".."):
        path = "/queues/%2F/" + "".join(f"%{byte:02X}" for byte in name.encode())
        assert (name, api.status("PUT", path, {})) == (name, 201)
        assert api.get(path)["name"] == name
        assert api.status("DELETE", path) == 204
    long = "a" * 256
    refused(api, "PUT", f"/api/queues/%2F/{long}", b"{}", 400, "255 bytes")
    refused(api, "PUT", f"/api/exchanges/%2F/{long}", b"{}", 400, "255 bytes")
    refused(api, "DELETE", f"/api/queues/%2F/{long}", b"", 400, "255 bytes")
    refused(
        api, "POST", "/api/bindings/%2F/e/amq.topic/q/q", json.dumps({"routing_key": long}).encode(), 400, "255 bytes"
    )
    refused(api, "PUT", "/api/queues/%2F/q", json.dumps({"arguments": {long: 1}}).encode(), 400, "than 255 bytes")
    for path in (f"/api/vhosts/{long}", f"/api/users/{long}", f"/api/policies/%2F/{long}"):
        body = {"tags": "", "pattern": "a", "definition": {"max-length": 1}}
        assert (path[:12], api.send("PUT", path, json.dumps(body).encode())[0]) == (path[:12], 400)
    assert api.send("GET", "/api/queues/%2F/%zz")[0] == 400


def test_long_body_is_rejected(api):
    """A body that is too long is rejected before it is read."""
    refused(api, "POST", "/api/definitions", b" " * 20_000_001, 400, "larger than 20000000 bytes")
    refused(api, "POST", "/api/definitions", b" " * 1_000_000, 400, "JSON")


def test_broken_request_changes_nothing(api):
    """A request that ends early or is no HTTP changes nothing."""
    queue = unique("broken")
    head = (
        f"PUT /api/queues/%2F/{queue} HTTP/1.1\r\nHost: h\r\nAuthorization: {BASIC}\r\nContent-Length: 10\r\n\r\n{{}}"
    )
    for text in (head, "nonsense\r\n\r\n", "GET / HTTP/9.9\r\n\r\n", "\0" * 100):
        with socket.create_connection((api.host, api.port)) as client:
            client.sendall(text.encode())
    assert api.status("GET", f"/queues/%2F/{queue}") == 404


def test_import_is_all_or_nothing(api):
    """An import is all or nothing, also as a form."""
    vhost = unique("import")
    definitions = json.dumps({"vhosts": [{"name": vhost}], "queues": [{"name": "q", "vhost": "nowhere"}]}).encode()
    refused(api, "POST", "/api/definitions", definitions, 400, "nowhere")
    assert api.status("GET", f"/vhosts/{vhost}") == 404

    def form(content, more=b""):
        part = b'--b\r\nContent-Disposition: form-data; name="file"; filename="d.json"\r\n\r\n' + content
        return part + b"\r\n" + more + b"--b--\r\n"

    headers = {"Content-Type": "multipart/form-data; boundary=b"}
    assert api.send("POST", "/api/definitions", form(definitions), headers)[0] == 400
    assert api.send("POST", "/api/definitions", b"--b", headers)[0] == 400
    valid = json.dumps({"vhosts": [{"name": vhost}]}).encode()
    redirect = b'--b\r\nContent-Disposition: form-data; name="redirect"\r\n\r\n../#/done\r\n'
    code, _, found = api.send("POST", "/api/definitions", form(valid, redirect), headers)
    assert (code, found["Location"]) == (303, "../#/done")
    assert api.status("DELETE", f"/vhosts/{vhost}") == 204


def test_connection_is_kept_alive(api):
    """A connection is kept for many requests."""
    connection = http.client.HTTPConnection(api.host, api.port, timeout=10)
    connection.connect()
    first = connection.sock
    for number in range(100):
        connection.request("GET", "/api/whoami", headers={"Authorization": BASIC})
        response = connection.getresponse()
        assert (number, response.status, len(response.read()) > 0) == (number, 200, True)
        assert (response.headers["Connection"] == "close") == (number == 99)
        assert (connection.sock is first) == (number < 99)
    connection.close()


def test_pages_need_no_login(api):
    """Pages beside the API need no login."""
    assert (api.send("GET", "/api")[0], api.send("GET", "/cli/")[2]["Location"]) == (301, "/cli/index.html")
    assert b"/api/queues/{vhost}" in api.send("GET", "/api/index.html")[1]
    assert api.send("GET", "/cli/rabbitmqadmin")[0] == 404


def test_plugin_lists_bulk_delete_and_limits_work(api):
    """Lists of missing plugins are empty, and users can be deleted together."""
    assert (api.get("/shovels"), api.get("/federation-links")) == ([], [])
    users = [unique("user"), unique("user")]
    for user in users:
        assert api.status("PUT", f"/users/{user}", {"password": "x", "tags": "management"}) == 201
    assert [user["name"] for user in api.get("/users/without-permissions") if user["name"] in users] == sorted(users)
    assert api.status("POST", "/users/bulk-delete", {"users": [*users, "nobody at all"]}) == 204
    assert api.status("GET", f"/users/{users[0]}") == 404
    assert api.status("PUT", "/vhost-limits/%2F/max-queues", {"value": 100000}) == 204
    assert api.get("/vhost-limits/%2F") == [{"vhost": "/", "value": {"max-queues": 100000}}]
    assert api.status("DELETE", "/vhost-limits/%2F/max-queues") == 204
    assert api.get("/vhost-limits") == []
