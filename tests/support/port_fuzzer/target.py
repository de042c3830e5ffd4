"""The node under test, with all authentication backends and listeners, and the objects that requests refer to."""

import dataclasses
import re

from tests.support.api import EVERYTHING, Api, names, quote
from tests.support.certificates import Authority
from tests.support.auth import directory
from tests.support.auth.servers import Provider, Service
from tests.support.port_fuzzer.mutations import MIB
from tests.support.ports import free_port
from tests.support.registry.grpc_client import OFFSET
from tests.support.registry.http_client import Http
from tests.support.registry.nodes import RegistryNode

# Requests name only these objects. The fuzzer never authenticates as guest, who restores them.
VHOST, QUEUE, EXCHANGE, SPARE_USER = "fuzz", "orders", "events", "spare"
GROUP, CONFIG, SERVICE, IP = "SHOP", "cart", "billing", "10.0.0.1"
KEPT_OBJECTS = {"vhosts": {"/"}, "users": {"guest"}, "global-parameters": {"cluster_name", "internal_cluster_id"}}
REFRESH_TOKEN = "refresh"
ALLOWED_ORIGIN = "https://console.example:8443"
# The user name and password of an administrator in each backend that checks passwords.
ACCOUNTS = {"internal": ("local", "secret"), "ldap": ("ann", directory.PASSWORD), "http": ("remote", Service.PASSWORD)}


@dataclasses.dataclass(frozen=True)
class Variant:
    """Settings that exclude each other, and therefore need separate nodes."""

    name: str
    path_prefix: str
    cors_origin: str
    authenticates_metrics: bool


VARIANTS = [Variant("open", "", "*", False), Variant("restricted", "/mq", ALLOWED_ORIGIN, True)]


def backend_settings(provider, ldap, service):
    chain = "".join(f"auth_backends.{n} = {name}\n" for n, name in enumerate(("internal", "oauth2", "ldap", "http"), 1))
    return f"""{chain}{provider.settings}{service.settings}
auth_oauth2.additional_scopes_key = roles
auth_oauth2.preferred_username_claims.1 = user_name
management.oauth_enabled = true
management.oauth_disable_basic_auth = false
management.oauth_client_id = console
management.oauth_client_secret = {Provider.CLIENT_SECRET}
auth_ldap.servers.1 = localhost
auth_ldap.port = {ldap.port}
auth_ldap.user_dn_pattern = uid=${{username}},{directory.PEOPLE}
auth_ldap.queries.tags = [{{administrator, {{in_group, "cn=admins,{directory.GROUPS}"}}}}]
"""


class Target:
    def __init__(self, cluster, variant):
        self.variant = variant
        authority = Authority(cluster)
        self.provider, self.service = Provider(cluster), Service(cluster)
        self.service.tags[ACCOUNTS["http"][0]] = "administrator"
        settings = backend_settings(self.provider, directory.Directory(cluster, authority), self.service)
        self.ports = {(site, is_tls): free_port() for site in ("management", "prometheus") for is_tls in (False, True)}
        self.ports["registry", True] = free_port(OFFSET)
        self.node = RegistryNode(cluster, "a", settings + self._listener_settings(*authority.certify("server")))
        self.node.http_port = self.ports["management", False]
        self.ports["registry", False] = self.node.registry_port
        self.ports |= {("grpc", is_tls): self.ports["registry", is_tls] + OFFSET for is_tls in (False, True)}
        self.node.start()
        index = Api(self.node).send("GET", f"{variant.path_prefix}/", status=200).body.decode()
        self.assets = ["/" + path for path in re.findall(r'(?:src|href)="([\w./-]+)"', index)]
        self.cookies, self.registry_token = {}, None
        self.restore()

    def _listener_settings(self, certificate, key):
        lines = [f"{site}.{'ssl' if is_tls else 'tcp'}.port = {port}" for (site, is_tls), port in self.ports.items()]
        for site in ("management", "prometheus", "registry"):
            lines += [f"{site}.ssl.certfile = {certificate}", f"{site}.ssl.keyfile = {key}"]
        lines += [
            f"management.http.max_body_size = {MIB}",
            f"management.cors.allow_origins.1 = {self.variant.cors_origin}",
        ]
        lines += [f"prometheus.authentication.enabled = {str(self.variant.authenticates_metrics).lower()}"]
        if self.variant.path_prefix:
            lines += [f"management.path_prefix = {self.variant.path_prefix}"]
        return "\n".join([*lines, ""])

    def call(self, method, path, body=None, login="guest:guest"):
        """Sends a valid request to the management API, which must succeed."""
        response = Api(self.node, login).send(method, f"{self.variant.path_prefix}/api/{path}", body)
        assert response.status < 300, f"{method} {path:.200} returns {response.status}: {response.body[:300]}"
        return response

    def restore(self):
        """Deletes what the fuzzer has created, recreates what it has changed or deleted, and renews its sessions."""
        for kind, kept in KEPT_OBJECTS.items():
            for name in sorted(set(names(self.call("GET", kind).json)) - kept):
                self.call("DELETE", f"{kind}/{quote(name)}")
        user, password = ACCOUNTS["internal"]
        self.call("PUT", f"vhosts/{VHOST}")
        for name in (user, SPARE_USER):
            self.call("PUT", f"users/{name}", {"password": password, "tags": "administrator"})
        for name in (user, "guest"):
            self.call("PUT", f"permissions/{VHOST}/{name}", EVERYTHING)
        self.call("PUT", f"queues/{VHOST}/{QUEUE}", {"durable": True})
        self.call("PUT", f"exchanges/{VHOST}/{EXCHANGE}", {"type": "topic"})
        self.call("POST", f"bindings/{VHOST}/e/{EXCHANGE}/q/{QUEUE}", {"routing_key": "#"})
        message = {"properties": {}, "routing_key": "a", "payload": "a", "payload_encoding": "string"}
        self.call("POST", f"exchanges/{VHOST}/{EXCHANGE}/publish", message)
        self.call("PUT", f"registry/configs/{VHOST}/{GROUP}/{CONFIG}", {"content": "size: 3"})
        self.registry_token = Http(self.node, None).login(user, password)
        Http(self.node, self.registry_token, VHOST).register(SERVICE, 80, groupName=GROUP, ip=IP)
        for backend, account in ACCOUNTS.items():
            cookie = self.call("POST", "web-login", login=":".join(account)).headers["set-cookie"]
            self.cookies[backend] = cookie.partition(";")[0].split("=", 1)
        self.provider.grants[REFRESH_TOKEN] = None
        self.provider.requests.clear()
        self.service.requests.clear()
