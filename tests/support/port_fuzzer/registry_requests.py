"""Valid requests for the registry's HTTP port."""

import functools
import re

from tests.support.paths import ROOT
from tests.support.port_fuzzer import credentials
from tests.support.port_fuzzer.http_requests import Request, archive, form, multipart, serialize
from tests.support.port_fuzzer.target import CONFIG, GROUP, IP, SERVICE, VHOST

METADATA = {"zone": "east", "preserved.heart.beat.interval": "5000"}
INSTANCE = {
    "ip": IP,
    "port": 80,
    "weight": 1.5,
    "healthy": True,
    "enabled": True,
    "clusterName": "DEFAULT",
    "metadata": METADATA,
}
PAGE = {"pageNo": 1, "pageSize": 10}
# The usual and the optional parameters of the routes whose path contains the key. The first match applies.
PARAMETERS = {
    "/ns/instance": (
        {"namespaceId": VHOST, "groupName": GROUP, "serviceName": SERVICE, "ip": IP, "port": 80},
        {
            **INSTANCE,
            "ephemeral": False,
            "clusters": "DEFAULT",
            "healthyOnly": True,
            "heartBeat": True,
            "beat": INSTANCE,
        },
    ),
    "/ns/service": (
        {"namespaceId": VHOST, "groupName": GROUP, "serviceName": SERVICE},
        {
            **PAGE,
            "protectThreshold": 0.5,
            "metadata": METADATA,
            "selector": {"type": "none"},
            "serviceNameParam": "bill",
        },
    ),
    "/cs/": (
        {
            "tenant": VHOST,
            "namespaceId": VHOST,
            "group": GROUP,
            "groupName": GROUP,
            "dataId": CONFIG,
            "content": "size: 5",
        },
        {
            **PAGE,
            "type": "yaml",
            "appName": "shop",
            "casMd5": "0",
            "search": "blur",
            "nid": 1,
            "export": True,
            "policy": "OVERWRITE",
        },
    ),
    "/namespace": (
        dict.fromkeys(("namespaceId", "customNamespaceId", "namespace", "namespaceName", "namespaceShowName"), "spare"),
        {"namespaceDesc": "a"},
    ),
    "": ({}, {}),
}


@functools.cache
def routes():
    """Reads the methods and paths from the source, because the registry has no OpenAPI description."""
    sources = "".join((ROOT / "registry/nacos" / name).read_text() for name in ("http_calls.cpp", "newer_routes.cpp"))
    found = re.findall(r'\{"(GET|POST|PUT|DELETE)", "([^"]*)",', sources)
    assert ("POST", "/v1/cs/configs") in found and ("POST", "/v2/cs/config") in found, "the route tables have moved"
    return found


def authenticate(draft, target, backend, is_login):
    """Returns the query parameters and the headers that authenticate a request."""
    if backend == credentials.ANONYMOUS:
        return {}, {}
    if backend != "internal" or is_login:
        return dict(zip(("username", "password"), credentials.user_and_password(draft, target, backend))), {}
    token = draft.text("accessToken", target.registry_token)
    return draft.random.choice(
        (({"accessToken": token}, {}), ({}, {"accessToken": token}), ({}, {"Authorization": b"Bearer " + token}))
    )


def listened_configs(draft):
    fields = {"dataId": CONFIG, "group": GROUP, "md5": "0", "tenant": VHOST}
    record = b"\2".join(draft.text(f"listened {name}", value) for name, value in fields.items()) + b"\1"
    return draft.repeated("listened configs", record)


def registry(draft, target):
    method, path = draft.random.choice(routes())
    backend = "internal" if draft.chance(0.5) else credentials.choose_backend(draft)
    query, headers = authenticate(draft, target, backend, path.endswith("/login"))
    usual, optional = next(one for part, one in PARAMETERS.items() if part in path)
    parameters = usual | {name: value for name, value in optional.items() if draft.chance(0.25)}
    if path.endswith("/listener"):
        parameters = {"Listening-Configs": listened_configs(draft)}
        headers["Long-Pulling-Timeout"] = draft.decimal("Long-Pulling-Timeout", 30_000)
    content = None
    if path.endswith("/import") or ((method, path) == ("POST", "/v1/cs/configs") and draft.chance(0.5)):
        query |= {"import": True, "tenant": VHOST, "namespaceId": VHOST, "policy": "OVERWRITE"}
        content = multipart(draft, "file", archive(draft))
    elif method in ("POST", "PUT"):
        content = "application/x-www-form-urlencoded", form(draft, parameters)
    else:
        query |= parameters
    data = serialize(
        draft, target.node.registry_port, method, f"/nacos{path}".encode(), form(draft, query), headers, content
    )
    return Request("registry", f"{method} {path}", backend, data)
