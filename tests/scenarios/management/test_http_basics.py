"""Authentication, methods, bodies and paths of the HTTP API."""

import gzip

import pytest

from tests.support.api import EMPTY_EXPORT, Api, names, quote, single


@pytest.mark.checklist("management", 1)
def test_missing_credentials_get_a_challenge(cluster):
    """A request without credentials gets 401, no body and RabbitMQ's realm."""
    response = Api(single(cluster).node, None).send("GET", "overview", status=401)
    assert (response.body, response.headers["WWW-Authenticate"]) == (b"", 'Basic realm="RabbitMQ Management"')


@pytest.mark.checklist("management", 2)
def test_wrong_password_gets_401(cluster):
    """A wrong password gets 401 not_authorized."""
    assert Api(single(cluster).node, "guest:x").get("overview", 401) == {
        "error": "not_authorized",
        "reason": "Login failed",
    }


@pytest.mark.checklist("management", 3)
def test_user_without_a_tag_gets_401(cluster):
    """A user without a tag gets 401 not_authorised."""
    assert single(cluster).user("u", "").get("overview", 401) == {
        "error": "not_authorised",
        "reason": "Not management user",
    }


@pytest.mark.checklist("management", 4)
def test_missing_rights_never_get_403(cluster):
    """A missing tag, vhost access or permission gets 401, not 403."""
    api = single(cluster)
    api.put("vhosts/v")
    user = api.user("u", "management", {"configure": "", "write": "", "read": ""})
    for method, path in (("GET", "users"), ("GET", "queues/v"), ("PUT", "queues/%2F/q"), ("DELETE", "vhosts/v")):
        user.send(method, path, status=401)


@pytest.mark.checklist("management", 5)
def test_options_lists_the_methods(cluster):
    """OPTIONS lists the methods without credentials."""
    allowed = Api(single(cluster).node, None).send("OPTIONS", "vhosts/v", status=200).headers["Allow"]
    assert set(allowed.split(", ")) == {"HEAD", "GET", "PUT", "DELETE", "OPTIONS"}


@pytest.mark.checklist("management", 6)
def test_unsupported_method_gets_405(cluster):
    """An unsupported method gets 405, the supported ones and no body."""
    response = single(cluster).post("vhosts", status=405)
    assert (response.body, set(response.headers["Allow"].split(", "))) == (b"", {"HEAD", "GET", "OPTIONS"})


@pytest.mark.checklist("management", 7)
def test_unacceptable_type_gets_406(cluster):
    """A request that does not accept JSON gets 406."""
    assert single(cluster).send("GET", "overview", status=406, Accept="text/html").body == b""


@pytest.mark.checklist("management", 8)
def test_head_has_the_headers_of_get(cluster):
    """HEAD has the headers of GET."""
    api = single(cluster)
    head, get = (api.send(method, "whoami", status=200).headers for method in ("HEAD", "GET"))
    del head["Date"], get["Date"]
    assert dict(head) == dict(get)


@pytest.mark.checklist("management", 9)
def test_bodies_are_read_leniently(cluster):
    """The body null is an empty object, and booleans may be strings."""
    api = single(cluster)
    api.put("queues/%2F/a", b"null")
    api.put("queues/%2F/b", {"durable": "false", "auto_delete": "true"})
    assert api.get("queues/%2F/b?columns=durable,auto_delete") == {"durable": False, "auto_delete": True}


@pytest.mark.checklist("management", 10)
def test_array_body_gets_400(cluster):
    """An array as body gets 400 not_json."""
    assert single(cluster).put("queues/%2F/q", [1], 400).json["reason"].split(":")[0] == "not_json"


@pytest.mark.checklist("management", 11)
def test_string_body_gets_400(cluster):
    """A string as body gets 400."""
    single(cluster).put("queues/%2F/q", "{}", 400)


@pytest.mark.checklist("management", 12)
def test_body_may_have_any_content_type(cluster):
    """A JSON body may have any content type."""
    single(cluster).send("PUT", "users/u", {"tags": ""}, 201, Content_Type="text/plain")


@pytest.mark.checklist("management", 13)
def test_unknown_path_gets_404(cluster):
    """An unknown path gets 404 as JSON."""
    assert single(cluster).get("nothing", 404) == {"error": "Object Not Found", "reason": "Not Found"}


@pytest.mark.checklist("management", 14)
def test_encoded_names_work_in_paths(cluster):
    """Names with spaces, slashes, percent signs, plus signs and Unicode work in every position of a path."""
    api = single(cluster)
    for name in ("a b", "a/b", "a%2Fb", "a+b", "é€"):
        part = quote(name)
        for path in (f"vhosts/{part}", f"exchanges/{part}/{part}", f"queues/{part}/{part}"):
            api.put(path)
            assert api.get(path)["name"] == name
        api.post(f"bindings/{part}/e/{part}/q/{part}", status=201)
    assert names(api.get("queues/a+b")) == ["a+b"]


@pytest.mark.checklist("management", 15)
def test_long_body_gets_400(cluster):
    """A body above management.http.max_body_size gets 400."""
    api = single(cluster, "management.http.max_body_size = 2000")
    api.post("definitions", EMPTY_EXPORT.ljust(2000), 204)
    api.fails("POST", "definitions", EMPTY_EXPORT.ljust(2001), 400, "2000 bytes")


@pytest.mark.checklist("management", 16)
def test_response_is_compressed_on_request(cluster):
    """A response is compressed on request."""
    api = single(cluster)
    packed = api.send("GET", "definitions", Accept_Encoding="gzip")
    assert packed.headers["Content-Encoding"] == "gzip"
    assert gzip.decompress(packed.body) == api.send("GET", "definitions").body


@pytest.mark.checklist("management", 17)
def test_path_prefix_moves_the_api(cluster):
    """management.path_prefix moves the API, its pages and redirects."""
    api = single(cluster, "management.path_prefix = /mq/")
    assert api.get("/mq/api/whoami")["name"] == "guest"
    assert api.send("GET", "/mq/api", status=301).headers["Location"] == "/mq/api/index.html"
    api.send("GET", "/mq/api/index.html", status=200)
    api.send("GET", "whoami", status=404)


@pytest.mark.checklist("management", 18)
def test_directories_redirect_to_their_pages(cluster):
    """/api and /cli redirect to their pages."""
    api = single(cluster)
    for path in ("/api", "/cli"):
        assert api.send("GET", path, status=301).headers["Location"] == f"{path}/index.html"
    api.fails("GET", "/cli/rabbitmqadmin", None, 404, "set management.rabbitmqadmin")


@pytest.mark.checklist("management", 18)
def test_rabbitmqadmin_is_served(cluster):
    """/cli/rabbitmqadmin serves the configured file without a login."""
    script = cluster.directory / "rabbitmqadmin"
    script.write_bytes(b"#!/usr/bin/python3\n")
    node = single(cluster, f"management.rabbitmqadmin = {script}").node
    assert Api(node, None).send("GET", "/cli/rabbitmqadmin", status=200).body == script.read_bytes()


@pytest.mark.checklist("management", 19)
def test_reasons_are_strings(cluster):
    """The reason of an error is a string, also where RabbitMQ sends an array."""
    api = single(cluster)
    api.fails("PUT", "queues/%2F/q", {"durable": "zz"}, 400, "not_boolean")
    api.fails("PUT", "users/u", {"password_hash": "!!", "tags": ""}, 400, "base64")
    api.fails(
        "PUT", "permissions/%2F/nobody", {"configure": "", "write": "", "read": ""}, 400, "vhost_or_user_not_found"
    )
    api.fails("PUT", "queues/nowhere/q", {}, 404, "vhost_not_found")
    api.fails("POST", "bindings/%2F/e/amq.topic/q/q", {}, 404, "no queue 'q'")
    api.fails("GET", "nodes/x@y", None, 404, "Not Found")
