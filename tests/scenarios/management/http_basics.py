"""Logins, methods, bodies and paths of the HTTP API."""

import gzip

from api import Api, names, quote, single
from nodes import same


def line_1_challenge(cluster):
    """a request without credentials gets 401, no body and RabbitMQ's realm"""
    response = Api(single(cluster).node, None).send("GET", "overview", status=401)
    same((response.body, response.headers["WWW-Authenticate"]), (b"", 'Basic realm="RabbitMQ Management"'))


def line_2_wrong_password(cluster):
    """a wrong password gets 401 not_authorized"""
    same(Api(single(cluster).node, "guest:x").get("overview", 401), {"error": "not_authorized", "reason": "Login failed"})


def line_3_no_tag(cluster):
    """a user without a tag gets 401 not_authorised"""
    same(single(cluster).user("u", "").get("overview", 401), {"error": "not_authorised", "reason": "Not management user"})


def line_4_never_403(cluster):
    """a missing tag, vhost access or permission gets 401, not 403"""
    api = single(cluster)
    api.put("vhosts/v")
    user = api.user("u", "management", {"configure": "", "write": "", "read": ""})
    for method, path in (("GET", "users"), ("GET", "queues/v"), ("PUT", "queues/%2F/q"), ("DELETE", "vhosts/v")):
        user.send(method, path, status=401)


def line_5_options(cluster):
    """OPTIONS lists the methods without credentials"""
    allowed = Api(single(cluster).node, None).send("OPTIONS", "vhosts/v", status=200).headers["Allow"]
    same(set(allowed.split(", ")), {"HEAD", "GET", "PUT", "DELETE", "OPTIONS"})


def line_6_unsupported_method(cluster):
    """an unsupported method gets 405, the supported ones and no body"""
    response = single(cluster).post("vhosts", status=405)
    same((response.body, set(response.headers["Allow"].split(", "))), (b"", {"HEAD", "GET", "OPTIONS"}))


def line_7_not_acceptable(cluster):
    """a request that does not accept JSON gets 406"""
    same(single(cluster).send("GET", "overview", status=406, Accept="text/html").body, b"")


def line_8_head(cluster):
    """HEAD has the headers of GET"""
    api = single(cluster)
    head, get = (api.send(method, "whoami", status=200).headers for method in ("HEAD", "GET"))
    del head["Date"], get["Date"]
    same(dict(head), dict(get))


def line_9_lenient_bodies(cluster):
    """the body null is an empty object, and booleans may be strings"""
    api = single(cluster)
    api.put("queues/%2F/a", b"null")
    api.put("queues/%2F/b", {"durable": "false", "auto_delete": "true"})
    same(api.get("queues/%2F/b?columns=durable,auto_delete"), {"durable": False, "auto_delete": True})


def line_10_array_body(cluster):
    """an array as body gets 400 not_json"""
    same(single(cluster).put("queues/%2F/q", [1], 400).json["reason"].split(":")[0], "not_json")


def line_11_string_body(cluster):
    """a string as body gets 400"""
    single(cluster).put("queues/%2F/q", "{}", 400)


def line_12_any_content_type(cluster):
    """a JSON body may have any content type"""
    single(cluster).send("PUT", "users/u", {"tags": ""}, 201, Content_Type="text/plain")


def line_13_unknown_path(cluster):
    """an unknown path gets 404 as JSON"""
    same(single(cluster).get("nothing", 404), {"error": "Object Not Found", "reason": "Not Found"})


def line_14_encoded_names(cluster):
    """names with spaces, slashes, percent signs, plus signs and Unicode work in every position of a path"""
    api = single(cluster)
    for name in ("a b", "a/b", "a%2Fb", "a+b", "é€"):
        part = quote(name)
        for path in (f"vhosts/{part}", f"exchanges/{part}/{part}", f"queues/{part}/{part}"):
            api.put(path)
            same(api.get(path)["name"], name)
        api.post(f"bindings/{part}/e/{part}/q/{part}", status=201)
    same(names(api.get("queues/a+b")), ["a+b"])


def line_15_long_body(cluster):
    """a body above management.http.max_body_size gets 400"""
    api = single(cluster, "management.http.max_body_size = 2000")
    api.post("definitions", b"{}".ljust(2000), 204)
    api.fails("POST", "definitions", b"{}".ljust(2001), 400, "2000 bytes")


def line_16_gzip(cluster):
    """a response is compressed on request"""
    api = single(cluster)
    packed = api.send("GET", "definitions", Accept_Encoding="gzip")
    same((packed.headers["Content-Encoding"], gzip.decompress(packed.body)), ("gzip", api.send("GET", "definitions").body))


def line_17_path_prefix(cluster):
    """management.path_prefix moves the API, its pages and redirects"""
    api = single(cluster, "management.path_prefix = /mq")
    same(api.get("/mq/api/whoami")["name"], "guest")
    same(api.send("GET", "/mq/api", status=301).headers["Location"], "/mq/api/index.html")
    api.send("GET", "/mq/api/index.html", status=200)
    api.send("GET", "whoami", status=404)


def line_18_redirects(cluster):
    """/api and /cli redirect to their pages"""
    api = single(cluster)
    for path in ("/api", "/cli"):
        same(api.send("GET", path, status=301).headers["Location"], f"{path}/index.html")
    api.fails("GET", "/cli/rabbitmqadmin", None, 404, "set management.rabbitmqadmin")


def line_18_rabbitmqadmin(cluster):
    """/cli/rabbitmqadmin serves the configured file without a login"""
    script = cluster.folder / "rabbitmqadmin"
    script.write_bytes(b"#!/usr/bin/python3\n")
    node = single(cluster, f"management.rabbitmqadmin = {script}").node
    same(Api(node, None).send("GET", "/cli/rabbitmqadmin", status=200).body, script.read_bytes())


def line_19_reasons_are_strings(cluster):
    """the reason of an error is a string, also where RabbitMQ sends an array"""
    api = single(cluster)
    api.fails("PUT", "queues/%2F/q", {"durable": "zz"}, 400, "not_boolean")
    api.fails("PUT", "users/u", {"password_hash": "!!", "tags": ""}, 400, "base64")
    api.fails("PUT", "permissions/%2F/nobody", {"configure": "", "write": "", "read": ""}, 400, "vhost_or_user_not_found")
    api.fails("PUT", "queues/nowhere/q", {}, 404, "vhost_not_found")
    api.fails("POST", "bindings/%2F/e/amq.topic/q/q", {}, 404, "no queue 'q'")
    api.fails("GET", "nodes/x@y", None, 404, "Not Found")
