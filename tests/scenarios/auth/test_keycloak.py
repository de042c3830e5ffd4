"""A real provider. Its start takes about a minute, so only `tools/test --all` runs this."""

import json
import os
import shutil
import signal
import subprocess
import urllib.request

from tests.support.api import single
from tests.support.auth.clients import connect
from tests.support.auth.directory import listens
from tests.support.paths import CACHE
from tests.support.ports import free_port
from tests.support.requirements import require_file
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser

AUDIENCE = {
    "name": "audience",
    "protocol": "openid-connect",
    "protocolMapper": "oidc-audience-mapper",
    "config": {"included.custom.audience": "mq", "access.token.claim": "true"},
}
PERSON = {"email": "ann@example.org", "firstName": "Ann", "lastName": "Example"}
REALM = {
    "realm": "company",
    "enabled": True,
    "roles": {"realm": [{"name": "developer"}]},
    "clients": [
        {"clientId": "shop", "secret": "canary", "serviceAccountsEnabled": True, "protocolMappers": [AUDIENCE]},
        {"clientId": "console", "secret": "canary", "redirectUris": ["*"], "protocolMappers": [AUDIENCE]},
    ],
    "users": [
        {"username": "service-account-shop", "serviceAccountClientId": "shop", "enabled": True, "realmRoles": ["developer"]},
        {"username": "ann", **PERSON, "enabled": True, "realmRoles": ["developer"], "credentials": [{"type": "password", "value": "canary"}]},
    ],
}


def start_keycloak(cluster):
    """Returns the issuer."""
    require_file(CACHE / "keycloak", "tests/scenarios/auth/install.sh --keycloak")
    home, port = shutil.copytree(CACHE / "keycloak", cluster.directory / "keycloak"), free_port()
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/company-realm.json").write_text(json.dumps(REALM))
    command = [home / "bin/kc.sh", "start-dev", "--import-realm", "--http-host=127.0.0.1", f"--http-port={port}"]
    environment = {**os.environ, "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"}
    with open(home / "log", "wb") as log:
        process = subprocess.Popen(command, env=environment, stdout=log, stderr=log, start_new_session=True)
    cluster.cleanup.callback(process.wait)
    cluster.cleanup.callback(os.killpg, process.pid, signal.SIGKILL)
    wait_for(lambda: listens(port), 600, "Keycloak listens")
    return f"http://127.0.0.1:{port}/realms/company"


def test_an_application_and_a_browser_log_in_with_the_roles_of_keycloak(cluster):
    issuer = start_keycloak(cluster)
    node = single(
        cluster,
        f"""auth_backends.1 = oauth2
        auth_oauth2.resource_server_id = mq
        auth_oauth2.issuer = {issuer}
        auth_oauth2.preferred_username_claims.1 = preferred_username
        auth_oauth2.additional_scopes_key = realm_access.roles
        auth_oauth2.scope_aliases.developer = mq.tag:management mq.configure:%2F/* mq.read:%2F/*
        management.oauth_enabled = true
        management.oauth_client_id = console
        management.oauth_client_secret = canary""",
    ).node
    form = b"grant_type=client_credentials&client_id=shop&client_secret=canary"
    with urllib.request.urlopen(f"{issuer}/protocol/openid-connect/token", form) as response:
        connect(node, "", json.load(response)["access_token"]).channel().queue(queue="orders")
    browser = Browser(node)
    browser.click("Log in with single sign-on")
    browser.find("//input[@id='username']").send_keys("ann")
    browser.find("//input[@id='password']").send_keys("canary\n")
    browser.loaded("Overview")
    browser.open("Queues", "orders")
    browser.click("Log out")
    wait_for(lambda: browser.script("return performance.getEntriesByType('navigation')[0].name").endswith("/"))
    browser.click("Log in with single sign-on")
    browser.find("//input[@id='password']")
