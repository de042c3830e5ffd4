"""Users and permissions from OpenLDAP."""

import signal
import subprocess
import time

import pytest

from tests.support import doctor
from tests.support.api import Api, single
from tests.support.certificates import Authority
from tests.support.auth.clients import begin_login, connect, is_accepted
from tests.support.auth.directory import GROUPS, PASSWORD, PEOPLE, Directory
from tests.support.auth.servers import scripted_server
from tests.support.paths import BUILD

QUERIES = f"""
auth_ldap.group_lookup_base = {GROUPS}
auth_ldap.queries.tags = [{{administrator, {{in_group, "cn=admins,{GROUPS}"}}}}, {{management, {{constant, true}}}}]
auth_ldap.queries.resource_access = '''
  {{'and', [{{in_group_nested, "cn=staff,{GROUPS}"}},
           {{match, "${{name}}", {{attribute, "${{user_dn}}", "sn"}}}}]}}
'''
"""


@pytest.fixture
def authority(cluster):
    return Authority(cluster)


@pytest.fixture
def directory(cluster, authority):
    return Directory(cluster, authority)


def settings(directory, authority, *lines):
    common = ["auth_backends.1 = ldap", "auth_backends.2 = internal", "auth_ldap.servers.1 = localhost"]
    common += [f"auth_ldap.port = {directory.port}", f"auth_ldap.user_dn_pattern = uid=${{username}},{PEOPLE}"]
    return "\n".join([*common, f"auth_ldap.ssl_options.cacertfile = {authority.certificate}", *lines, ""])


def test_groups_give_tags_and_permissions(cluster, authority, directory):
    node = single(cluster, settings(directory, authority, "auth_ldap.use_starttls = true", QUERIES)).node
    assert not any(is_accepted(node, *login) for login in (("ann", "wrong"), ("ann", ""), ("*", PASSWORD)))
    assert Api(node, f"ann:{PASSWORD}").get("whoami")["tags"] == ["administrator", "management"]
    assert Api(node, f"bob:{PASSWORD}").get("whoami")["tags"] == ["management"]
    channel = connect(node, "bob", PASSWORD).channel()
    channel.queue(queue="bob-1")
    channel.expect_refusal("queue.declare", 403, queue="ann-1")
    connect(node, "ann", PASSWORD).channel().expect_refusal("queue.declare", 403, queue="ann-1")
    explained = node.ctl("explain_login", "bob", PASSWORD, "--queue", "bob-1", "--permission", "configure")
    assert f"found 'cn=staff,{GROUPS}'" in explained
    assert PASSWORD not in explained + node.log() + node.ctl("environment")
    assert not doctor.find(node, "ldap_allows_all")


def test_the_directory_checks_the_password_of_a_local_user(cluster, authority, directory):
    lines = ["auth_backends.1.authz = internal", "auth_ldap.user_dn_pattern = ${username}@example.org"]
    lines += ["auth_ldap.use_ssl = true", f"auth_ldap.port = {directory.tls_port}"]
    lines += ["auth_ldap.dn_lookup_attribute = mail", f"auth_ldap.dn_lookup_base = {PEOPLE}"]
    lines += [f"auth_ldap.dn_lookup_bind.user_dn = uid=reader,{PEOPLE}", f"auth_ldap.dn_lookup_bind.password = {PASSWORD}"]
    admin = single(cluster, settings(directory, authority, *lines))
    admin.user("ann", "", {"configure": "^ann", "write": "", "read": ""})
    channel = connect(admin.node, "ann", PASSWORD).channel()
    channel.queue(queue="ann-1")
    channel.expect_refusal("queue.declare", 403, queue="bob-1")
    assert not is_accepted(admin.node, "bob", PASSWORD)
    admin.delete("users/ann")
    channel.connection.expect_connection_error(320)


def test_no_spelling_of_a_name_evades_loopback_users(cluster, authority, directory):
    lines = ["loopback_users.ann = true", "auth_ldap.user_dn_pattern = ${username}"]
    lines += ["auth_ldap.dn_lookup_attribute = uid", f"auth_ldap.dn_lookup_base = {PEOPLE}"]
    lines += [f"auth_ldap.dn_lookup_bind.user_dn = uid=reader,{PEOPLE}", f"auth_ldap.dn_lookup_bind.password = {PASSWORD}"]
    node = single(cluster, settings(directory, authority, *lines)).node
    remote = (PASSWORD, "--address", "192.0.2.1")
    for name in ("ann", "ANN", " ann  ", "\uff41nn", f"UID=\\41nn,{PEOPLE}"):
        assert is_accepted(node, name, PASSWORD), name
        node.ctl("explain_login", name, *remote, exit_code=69, output="can only connect via localhost")
    node.ctl("explain_login", "BOB", *remote)


def test_no_password_goes_to_a_directory_with_the_certificate_of_another_host(cluster, authority, directory):
    lines = ("auth_ldap.use_starttls = true", "auth_ldap.servers.1 = 127.0.0.1", "auth_ldap.servers.2 = 192.0.2.1")
    node = single(cluster, settings(directory, authority, *lines, "auth_ldap.timeout = 2000")).node
    assert "the bind" not in node.ctl("explain_login", "ann", PASSWORD, exit_code=69, output="TLS failed")
    assert doctor.find(node, "ldap_allows_all")
    assert not doctor.find(node, "auth_backend_without_tls")


@pytest.mark.parametrize(("operation", "is_bind"), [(0x61, True), (0x65, False), (0x78, False)])
def test_only_the_response_to_a_bind_accepts_a_password(cluster, operation, is_bind):
    """The other two report the success of a search and of an extended operation (RFC 4511)."""
    success = bytes([0x30, 12, 2, 1, 1, operation, 7, 10, 1, 0, 4, 0, 4, 0])
    with scripted_server(success) as port:
        node = single(cluster, f"auth_backends.1 = ldap\nauth_ldap.servers.1 = localhost\nauth_ldap.port = {port}\n").node
        assert is_accepted(node, "ann", "any") == is_bind


def test_a_node_outlasts_a_restart_of_the_directory_and_stops_while_it_hangs(cluster, authority, directory):
    lines = ("auth_ldap.servers.1 = 127.0.0.2", "auth_ldap.servers.2 = localhost", "auth_ldap.timeout = 60000")
    node = single(cluster, settings(directory, authority, *lines)).node
    assert is_accepted(node, "ann", PASSWORD)
    directory.kill()
    directory.start()
    assert is_accepted(node, "ann", PASSWORD)
    directory.process.send_signal(signal.SIGSTOP)
    begin_login(node, "ann", PASSWORD)
    node.connect()
    began = time.monotonic()
    node.stop()
    assert time.monotonic() - began < 15, "the stop does not wait for the timeout"


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("auth_backends.1 = ldap", "requires auth_ldap.servers.1"),
        ("auth_backends.1 = ldap\nauth_ldap.servers.1 = a\nauth_ldap.user_dn_pattern = cn=,o=t", "contain ${username}"),
        ("auth_backends.1 = cache", "requires auth_cache.cached_backend"),
        ("auth_backends.1 = oauth2", "requires auth_oauth2.resource_server_id"),
        ("management.oauth_enabled = true", "requires oauth2 in auth_backends"),
        ("auth_oauth2.oauth_providers.a.issuer = https://a", "oauth_providers.a.issuer: Warren supports only one"),
        ("auth_ldap.queries.vhost_access = {unknown, x}", "auth_ldap.queries.vhost_access"),
    ],
)
def test_a_backend_that_cannot_work_as_configured_stops_the_start(cluster, line, error):
    command = [BUILD / "warren", "--check-config", cluster.configured(line)[1]]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode != 0
    assert error in done.stderr
