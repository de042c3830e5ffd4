"""Export and import of definitions."""

import base64
import hashlib
import json

from api import Api, names, single
from http_objects import GUEST_HASH
from nodes import same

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


def line_67_hashes(cluster):
    """imported users log in with hashes of SHA-256, SHA-512 and MD5"""
    api = single(cluster)
    hashes = {name: base64.b64encode(b"salt" + hashlib.new(name, b"saltguest").digest()).decode() for name in ("sha512", "md5")}
    for name, text in {"sha256": GUEST_HASH, **hashes}.items():
        user = {"name": name, "password_hash": text, "hashing_algorithm": f"rabbit_password_hashing_{name}"}
        api.post("definitions", {"users": [{**user, "tags": ["management"]}]}, 204)
        Api(api.node, f"{name}:guest").get("whoami")
        Api(api.node, f"{name}:wrong").get("whoami", 401)


def line_68_tags_as_string(cluster):
    """the tags of an imported user may be a string"""
    api = single(cluster)
    api.post("definitions", {"users": [{"name": "u", "password": "x", "tags": "monitoring,other"}]}, 204)
    same(api.get("users/u")["tags"], ["monitoring", "other"])


def line_69_existing_queue(cluster):
    """an import leaves an existing queue unchanged"""
    api = with_shop(single(cluster))
    api.post("definitions", {"queues": [{"vhost": "shop", "name": "q"}]}, 204)
    same(api.get("queues/shop/q")["arguments"], {"x-message-ttl": 7})


def line_70_unknown_vhost(cluster):
    """an import that refers to an unknown vhost gets 400 with its name"""
    single(cluster).fails("POST", "definitions", {"queues": SHOP["queues"]}, 400, "shop")


def line_71_one_vhost(cluster):
    """the export of a vhost does not name it, and can be imported into another one"""
    api = with_shop(single(cluster))
    exported = api.get("definitions/shop")
    same(["vhost" in exported[kind][0] for kind in ("queues", "exchanges", "bindings")], [False] * 3)
    api.post("definitions/%2F", exported, 204)
    same((api.get("queues/%2F/q")["policy"], len(api.get("bindings/%2F/e/x/q/q"))), ("p", 1))


def line_72_not_exported(cluster):
    """an export has no exclusive queues, predeclared exchanges and default bindings"""
    api = single(cluster)
    channel = api.node.channel()
    channel.bind(channel.queue(exclusive=True), "amq.topic")
    api.put("queues/%2F/q")
    exported = api.get("definitions")
    same((names(exported["queues"]), exported["exchanges"], exported["bindings"]), (["q"], [], []))


def line_73_import_at_start(cluster):
    """a node imports a file or a directory at every start; with skip_if_unchanged only after a change"""
    folder = cluster.folder / "definitions"
    folder.mkdir()
    (folder / "1.json").write_text(json.dumps({"vhosts": SHOP["vhosts"]}))
    (folder / "2.json").write_text(json.dumps({"queues": SHOP["queues"]}))
    node = single(cluster, f"load_definitions = {folder}").node
    node.ctl("delete_queue", "q", "-p", "shop")
    same(node.restart().queues("-p", "shop"), ["q"], "the queues after the second import")
    (node.folder / "rabbitmq.conf").write_text(f"definitions.local.path = {folder}/2.json\ndefinitions.skip_if_unchanged = true\n")
    node.restart().ctl("delete_queue", "q", "-p", "shop")
    same(node.restart().queues("-p", "shop"), [], "the queues after a skipped import")
    (folder / "2.json").write_text(json.dumps(SHOP))
    same(node.restart().queues("-p", "shop"), ["q"], "the queues after a change")


def line_74_upload(cluster):
    """definitions are imported from a form"""
    api = single(cluster)
    form = f'--b\r\nContent-Disposition: form-data; name="file"; filename="d"\r\n\r\n{json.dumps(SHOP)}\r\n--b--\r\n'
    api.send("POST", "definitions", form.encode(), 204, Content_Type="multipart/form-data; boundary=b")
    same(names(api.get("queues")), ["q"])


def line_75_download(cluster):
    """download makes the export an attachment"""
    headers = single(cluster).send("GET", "definitions?download=d.json").headers
    same(headers["Content-Disposition"], 'attachment; filename="d.json"')


def line_76_round_trip(cluster):
    """an imported export is exported without a difference"""
    api = with_shop(single(cluster))
    exported = api.get("definitions")
    api.delete("vhosts/shop")
    api.post("definitions", exported, 204)
    same(api.get("definitions"), exported)


def lines_of_errors(cluster):
    """the error of an invalid definitions file has the line"""
    api = single(cluster)
    api.fails("POST", "definitions", b'{"vhosts": [\n{"name": "v"},\n{"name": 1}]}', 400, "must be text (line 3)")
    api.fails("POST", "definitions", b'{"vhosts": [\n{name}\n]}', 400, "(line 2)")
    same(names(api.get("vhosts")), ["/"])
