#!/usr/bin/python3
"""Sends invalid requests to the HTTP API. Each gets a status and a reason, changes nothing, and the broker stays alive."""

import http.client
import json
import socket

from checks import HOST, check, run_checks, same, unique
from http_calls import BASIC, HTTP_PORT, call, get, send, status


def refused(method, path, body, code, reason):
    """The response has this status, and its reason contains a text."""
    found, text, _ = send(method, path, body)
    same((found, reason in json.loads(text)["reason"]), (code, True))


@check("a body that is no JSON object is rejected")
def invalid_json():
    path = "/api/queues/%2F/" + unique("json")
    for body in (b"{", b"[1]", b"7", b'"{}"', b"{}{}", b"\xff\xfe", b"[" * 100_000):
        code, text, _ = send("PUT", path, body)
        same((code, json.loads(text)["reason"].split(":")[0]), (400, "not_json"))
    same(status("GET", path[4:]), 404)
    for body in (b"", b"null", b"undefined", b"{}"):
        same(send("PUT", path, body)[0] in (201, 204), True)
    same(status("DELETE", path[4:]), 204)


@check("values of a wrong type are rejected, and nothing is created")
def wrong_types():
    queue = "/api/queues/%2F/" + unique("types")
    refused("PUT", queue, b'{"arguments":[1]}', 400, "must be a JSON object")
    refused("PUT", queue, b'{"arguments":{"x-max-length":"many"}}', 400, "x-max-length")
    refused("PUT", queue, b'{"arguments":{"x-message-ttl":-1}}', 400, "x-message-ttl")
    same(status("GET", queue[4:]), 404)
    refused("PUT", "/api/exchanges/%2F/" + unique("types"), b'{"type":"bogus"}', 400, "bogus")
    refused("PUT", "/api/policies/%2F/p", b'{"pattern":"(","definition":{"max-length":1}}', 400, "")
    refused("PUT", "/api/policies/%2F/p", b'{"pattern":"a","definition":{"nonsense":1}}', 400, "nonsense")
    refused("PUT", "/api/permissions/%2F/guest", b'{"configure":"(","write":"","read":""}', 400, "")
    refused("PUT", "/api/permissions/%2F/guest", b'{"configure":""}', 400, "key_missing,write")
    refused("PUT", "/api/vhost-limits/%2F/max-queues", b'{"value":"x"}', 400, "not_integer")
    refused("PUT", "/api/vhost-limits/%2F/bogus", b'{"value":1}', 400, "bogus")
    refused("POST", "/api/queues/%2F/q/get", b'{"count":1,"ackmode":"x","encoding":"auto"}', 400, "ackmode")


@check("names may have 255 bytes of any kind, and not more")
def names():
    for name in ("a" * 255, "sl/ash", "per%cent", "pl+us", "tab\tbell\a", "quote\"back\\", "ümläut", ".."):
        path = "/queues/%2F/" + "".join(f"%{byte:02X}" for byte in name.encode())
        same((name, status("PUT", path, {})), (name, 201))
        same(get(path)["name"], name)
        same(status("DELETE", path), 204)
    long = "a" * 256
    refused("PUT", f"/api/queues/%2F/{long}", b"{}", 400, "255 bytes")
    refused("PUT", f"/api/exchanges/%2F/{long}", b"{}", 400, "255 bytes")
    refused("DELETE", f"/api/queues/%2F/{long}", b"", 400, "255 bytes")
    refused("POST", "/api/bindings/%2F/e/amq.topic/q/q", json.dumps({"routing_key": long}).encode(), 400, "255 bytes")
    refused("PUT", "/api/queues/%2F/q", json.dumps({"arguments": {long: 1}}).encode(), 400, "name is too long")
    for path in (f"/api/vhosts/{long}", f"/api/users/{long}", f"/api/policies/%2F/{long}"):
        body = {"tags": "", "pattern": "a", "definition": {"max-length": 1}}
        same((path[:12], send("PUT", path, json.dumps(body).encode())[0]), (path[:12], 400))
    same(send("GET", "/api/queues/%2F/%zz")[0], 400)


@check("a body that is too long is rejected before it is read")
def long_body():
    refused("POST", "/api/definitions", b" " * 20_000_001, 400, "more than 20000000 bytes")
    refused("POST", "/api/definitions", b" " * 1_000_000, 400, "JSON")


@check("a request that ends early or is no HTTP changes nothing")
def broken_requests():
    queue = unique("broken")
    head = f"PUT /api/queues/%2F/{queue} HTTP/1.1\r\nHost: h\r\nAuthorization: {BASIC}\r\nContent-Length: 10\r\n\r\n{{}}"
    for text in (head, "nonsense\r\n\r\n", "GET / HTTP/9.9\r\n\r\n", "\0" * 100):
        with socket.create_connection((HOST, HTTP_PORT)) as client:
            client.sendall(text.encode())
    same(status("GET", f"/queues/%2F/{queue}"), 404)


@check("an import is all or nothing, also as a form")
def imports():
    vhost = unique("import")
    definitions = json.dumps({"vhosts": [{"name": vhost}], "queues": [{"name": "q", "vhost": "nowhere"}]}).encode()
    refused("POST", "/api/definitions", definitions, 400, "nowhere")
    same(status("GET", f"/vhosts/{vhost}"), 404)

    def form(content, more=b""):
        part = b'--b\r\nContent-Disposition: form-data; name="file"; filename="d.json"\r\n\r\n' + content
        return part + b"\r\n" + more + b"--b--\r\n"

    headers = {"Content-Type": "multipart/form-data; boundary=b"}
    same(send("POST", "/api/definitions", form(definitions), headers)[0], 400)
    same(send("POST", "/api/definitions", b"--b", headers)[0], 400)
    valid = json.dumps({"vhosts": [{"name": vhost}]}).encode()
    redirect = b'--b\r\nContent-Disposition: form-data; name="redirect"\r\n\r\n../#/done\r\n'
    code, _, found = send("POST", "/api/definitions", form(valid, redirect), headers)
    same((code, found["Location"]), (303, "../#/done"))
    same(status("DELETE", f"/vhosts/{vhost}"), 204)


@check("a connection is kept for many requests")
def keep_alive():
    connection = http.client.HTTPConnection(HOST, HTTP_PORT, timeout=10)
    connection.connect()
    first = connection.sock
    for number in range(100):
        connection.request("GET", "/api/whoami", headers={"Authorization": BASIC})
        response = connection.getresponse()
        same((number, response.status, len(response.read()) > 0), (number, 200, True))
        same(response.headers["Connection"] == "close", number == 99)
        same(connection.sock is first, number < 99)
    connection.close()


@check("pages beside the API need no login")
def pages():
    same((send("GET", "/api")[0], send("GET", "/cli/")[2]["Location"]), (301, "/cli/index.html"))
    same(b"/api/queues/{vhost}" in send("GET", "/api/index.html")[1], True)
    same(send("GET", "/cli/rabbitmqadmin")[0], 404)


@check("lists of missing plugins are empty, and users can be deleted together")
def others():
    same((get("/shovels"), get("/federation-links")), ([], []))
    users = [unique("user"), unique("user")]
    for user in users:
        same(status("PUT", f"/users/{user}", {"password": "x", "tags": "management"}), 201)
    same([user["name"] for user in get("/users/without-permissions") if user["name"] in users], sorted(users))
    same(status("POST", "/users/bulk-delete", {"users": [*users, "nobody at all"]}), 204)
    same(status("GET", f"/users/{users[0]}"), 404)
    same(status("PUT", "/vhost-limits/%2F/max-queues", {"value": 100000}), 204)
    same(get("/vhost-limits/%2F"), [{"vhost": "/", "value": {"max-queues": 100000}}])
    same(status("DELETE", "/vhost-limits/%2F/max-queues"), 204)
    same(get("/vhost-limits"), [])


run_checks()
