"""Values travel as the zip of Nacos, by its routes and by warrenctl."""

import contextlib
import http.client
import io
import json
import zipfile

import pytest

from tests.support.registry.http_client import CONFIGS, Http
from tests.support.registry.nodes import add_user, add_vhost, single

LIST = "metadata:\n- dataId: cart\n  group: SHOP\n  type: yaml\n  appName: shop\n  desc: null\n"


def zip_of(files):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for path, content in files.items():
            archive.writestr(path, content)
    return data.getvalue()


def exchange(client, method, target, body=None):
    with contextlib.closing(http.client.HTTPConnection(client.node.address, client.node.registry_port)) as connection:
        headers = {"accessToken": client.token} | ({"Content-Type": "multipart/form-data; boundary=cut"} if body else {})
        connection.request(method, f"/nacos{target}", body, headers)
        response = connection.getresponse()
        return response.status, response.read()


def upload(client, archive, policy="ABORT", target=f"{CONFIGS}?import=true"):
    parts = (b'"policy"', policy.encode()), (b'"file"; filename="all.zip"', archive)
    body = b"".join(b"--cut\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n" % part for part in parts)
    return exchange(client, "POST", target, body + b"--cut--\r\n")


def configs(node, *options):
    return [tuple(row.values()) for row in node.rows("list_configs", *options, "name", "type", "bytes")]


def test_an_import_follows_its_policy(cluster):
    """A value with another text aborts the import, is skipped or is overwritten; only an administrator may import."""
    node = single(cluster)
    admin = Http(node)
    first = zip_of({"SHOP/cart": "size: 3", ".metadata.yml": LIST, "README": ""})
    assert upload(Http(node, add_user(node, "ann")), first)[0] == 403
    data = json.loads(upload(admin, first)[1])["data"]
    assert (data["succCount"], data["unrecognizedData"]) == (1, [{"itemName": "README"}])

    second = zip_of({"SHOP/cart": "size: 30", "SHOP/more.json": "{}"})
    assert json.loads(upload(admin, second)[1])["data"]["failData"] == [{"group": "SHOP", "dataId": "cart"}]
    assert configs(node) == [("cart", "yaml", 7)]
    assert json.loads(upload(admin, second, "SKIP")[1])["data"]["skipCount"] == 1
    assert configs(node) == [("cart", "yaml", 7), ("more.json", "json", 2)]
    assert json.loads(upload(admin, second, "OVERWRITE", "/v3/admin/cs/config/import")[1])["data"]["succCount"] == 2
    assert configs(node)[0] == ("cart", "text", 8)


def test_an_export_can_be_imported(cluster):
    """Names, texts and types survive the way through a file, and Nacos' route exports the same files."""
    node = single(cluster)
    add_vhost(node, "copy")
    node.ctl("set_config", "a:b.c", "größe: 1\r\n", "--type", "yaml", "--group", "null")
    file = str(cluster.directory / "configs.zip")
    node.ctl("export_configs", file)
    node.ctl("import_configs", "-p", "copy", file)
    assert configs(node, "-p", "copy") == [("a:b.c", "yaml", 12)]
    status, body = exchange(Http(node), "GET", f"{CONFIGS}?exportV2=true")
    assert status == 200, body
    exported = zipfile.ZipFile(io.BytesIO(body))
    assert exported.namelist() == zipfile.ZipFile(file).namelist() == ["null/a:b.c", ".metadata.yml"]


def test_the_anonymous_user_needs_all_permissions(cluster):
    """Its tag administrator does not open a vhost in which it has no rights."""
    node = single(cluster, anonymous_user="guest")
    node.ctl("add_vhost", "closed")
    stranger = Http(node, None)
    stranger.call("GET", CONFIGS, 403, export=True, tenant="closed")
    stranger.call("DELETE", "/v1/console/namespaces", 403, namespaceId="closed")
    assert stranger.call("POST", "/v1/console/namespaces", customNamespaceId="a", namespaceName="A").json is True


def test_an_import_beyond_the_share_of_its_vhost_changes_nothing(cluster):
    """The reserve for other vhosts is checked before the first value is set."""
    node = single(cluster, values_max=10)
    add_vhost(node, "other")
    assert upload(Http(node), zip_of({f"G/{number}": "text" for number in range(9)}))[0] == 400
    assert configs(node) == []


def with_flipped_bit(archive):
    return archive[:35] + bytes([archive[35] ^ 1]) + archive[36:]


INVALID = {
    "not a zip archive": lambda: zip_of({"G/a": "text"})[:-9],
    "damaged": lambda: with_flipped_bit(zip_of({"G/a": "some text"})),
    "32 MiB": lambda: zip_of({"G/a": "text", "G/b": bytes(33 << 20)}),
    "value_size_max": lambda: zip_of({"G/a": "text", "G/b": "x" * (3 << 20)}),
    "not UTF-8": lambda: zip_of({"G/a": "text", "G/b": b"\xff"}),
    "not in the archive": lambda: zip_of({"G/a": "text", ".metadata.yml": LIST}),
    "a 'metadata' list": lambda: zip_of({"G/a": "text", ".metadata.yml": "[" * 1_000_000}),
    "not valid YAML": lambda: zip_of({"G/a": "text", ".metadata.yml": "a: 'b"}),
    "%TAG": lambda: zip_of({"G/a": "text", ".metadata.yml": "%TAG !a! b\n---\n"}),
    "at the top": lambda: zip_of({"directory/G/a": "text", "directory/.metadata.yml": LIST}),
    "contains no configs": lambda: zip_of({"a": "text"}),
}


@pytest.mark.parametrize("reason", INVALID)
def test_an_invalid_archive_changes_nothing(cluster, reason):
    """The error names the fault, and the valid values of the archive are not set."""
    node = single(cluster)
    status, text = upload(Http(node), INVALID[reason]())
    assert (status, reason in text.decode(), configs(node)) == (400, True, []), text
