"""Export and import of definitions."""

import base64
import hashlib
import json

import pytest

from tests.support.api import GUEST_HASH, Api, names, single

SHOP = {
    "vhosts": [{"name": "shop"}],
    "policies": [{"vhost": "shop", "name": "p", "pattern": "q", "definition": {"max-length": 5}, "priority": 1}],
    "queues": [{"vhost": "shop", "name": "q", "arguments": {"x-message-ttl": 7}}],
    "exchanges": [{"vhost": "shop", "name": "x", "type": "topic"}],
    "bindings": [{"vhost": "shop", "source": "x", "destination": "q", "destination_type": "queue", "routing_key": "#"}],
}


def with_shop(api):
    api.post("definitions", SHOP, 204)
    return api


@pytest.mark.checklist("management", 67)
def test_imported_hashes_allow_a_login(cluster):
    """Imported users log in with hashes of SHA-256, SHA-512 and MD5."""
    api = single(cluster)
    hashes = {
        name: base64.b64encode(b"salt" + hashlib.new(name, b"saltguest").digest()).decode()
        for name in ("sha512", "md5")
    }
    for name, text in {"sha256": GUEST_HASH, **hashes}.items():
        user = {"name": name, "password_hash": text, "hashing_algorithm": f"rabbit_password_hashing_{name}"}
        api.post("definitions", {"users": [{**user, "tags": ["management"]}]}, 204)
        Api(api.node, f"{name}:guest").get("whoami")
        Api(api.node, f"{name}:wrong").get("whoami", 401)


@pytest.mark.checklist("management", 68)
def test_tags_may_be_a_string(cluster):
    """The tags of an imported user may be a string."""
    api = single(cluster)
    api.post("definitions", {"users": [{"name": "u", "password": "x", "tags": "monitoring,other"}]}, 204)
    assert api.get("users/u")["tags"] == ["monitoring", "other"]


@pytest.mark.checklist("management", 69)
def test_import_keeps_an_existing_queue(cluster):
    """An import leaves an existing queue unchanged."""
    api = with_shop(single(cluster))
    api.post("definitions", {"queues": [{"vhost": "shop", "name": "q"}]}, 204)
    assert api.get("queues/shop/q")["arguments"] == {"x-message-ttl": 7}


@pytest.mark.checklist("management", 70)
def test_unknown_vhost_gets_400(cluster):
    """An import that refers to an unknown vhost gets 400 with its name."""
    single(cluster).fails("POST", "definitions", {"queues": SHOP["queues"]}, 400, "shop")


@pytest.mark.checklist("management", 71)
def test_export_of_a_vhost_fits_another_one(cluster):
    """The export of a vhost does not name it, and can be imported into another one."""
    api = with_shop(single(cluster))
    exported = api.get("definitions/shop")
    assert ["vhost" in exported[kind][0] for kind in ("queues", "exchanges", "bindings")] == [False] * 3
    api.post("definitions/%2F", exported, 204)
    assert (api.get("queues/%2F/q")["policy"], len(api.get("bindings/%2F/e/x/q/q"))) == ("p", 1)


@pytest.mark.checklist("management", 72)
def test_export_leaves_out_implicit_objects(cluster):
    """An export has no exclusive queues, predeclared exchanges and default bindings."""
    api = single(cluster)
    channel = api.node.channel()
    channel.bind(channel.queue(exclusive=True), "amq.topic")
    api.put("queues/%2F/q")
    exported = api.get("definitions")
    assert (names(exported["queues"]), exported["exchanges"], exported["bindings"]) == (["q"], [], [])


@pytest.mark.checklist("management", 73)
def test_node_imports_at_its_start(cluster):
    """A node imports a file or a directory at every start; with skip_if_unchanged only after a change."""
    directory = cluster.directory / "definitions"
    directory.mkdir()
    (directory / "1.json").write_text(json.dumps({"vhosts": SHOP["vhosts"]}))
    (directory / "2.json").write_text(json.dumps({"queues": SHOP["queues"]}))
    node = single(cluster, f"load_definitions = {directory}").node
    node.ctl("delete_queue", "q", "-p", "shop")
    assert node.restart().queues("-p", "shop") == ["q"], "the queues after the second import"
    (node.directory / "rabbitmq.conf").write_text(
        f"definitions.local.path = {directory}/2.json\ndefinitions.skip_if_unchanged = true\n"
    )
    node.restart().ctl("delete_queue", "q", "-p", "shop")
    assert node.restart().queues("-p", "shop") == [], "the queues after a skipped import"
    (directory / "2.json").write_text(json.dumps(SHOP))
    assert node.restart().queues("-p", "shop") == ["q"], "the queues after a change"


@pytest.mark.checklist("management", 74)
def test_form_upload_is_imported(cluster):
    """Definitions are imported from a form."""
    api = single(cluster)
    form = f'--b\r\nContent-Disposition: form-data; name="file"; filename="d"\r\n\r\n{json.dumps(SHOP)}\r\n--b--\r\n'
    api.send("POST", "definitions", form.encode(), 204, Content_Type="multipart/form-data; boundary=b")
    assert names(api.get("queues")) == ["q"]


@pytest.mark.checklist("management", 75)
def test_download_is_an_attachment(cluster):
    """download makes the export an attachment."""
    headers = single(cluster).send("GET", "definitions?download=d.json").headers
    assert headers["Content-Disposition"] == 'attachment; filename="d.json"'


@pytest.mark.checklist("management", 76)
def test_round_trip_changes_nothing(cluster):
    """An imported export is exported without a difference."""
    api = with_shop(single(cluster))
    exported = api.get("definitions")
    api.delete("vhosts/shop")
    api.post("definitions", exported, 204)
    assert api.get("definitions") == exported


def test_errors_name_their_line(cluster):
    """The error of an invalid definitions file has the line."""
    api = single(cluster)
    api.fails("POST", "definitions", b'{"vhosts": [\n{"name": "v"},\n{"name": 1}]}', 400, "must be a string (line 3)")
    api.fails("POST", "definitions", b'{"vhosts": [\n{name}\n]}', 400, "(line 2)")
    assert names(api.get("vhosts")) == ["/"]
