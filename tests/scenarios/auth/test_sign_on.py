"""Single sign-on of external users in a real browser."""

from tests.support.api import single
from tests.support.auth.servers import Provider, Service
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser


def with_sign_on(cluster, provider, more=""):
    settings = f"auth_backends.1 = oauth2\nauth_backends.2 = internal\n{provider.settings}management.oauth_enabled = true\n"
    settings += f"management.oauth_client_id = console\nmanagement.oauth_client_secret = {Provider.CLIENT_SECRET}\n"
    return single(cluster, settings + more).node


def test_a_browser_signs_on_renews_its_token_and_logs_out_at_the_provider(cluster):
    provider = Provider(cluster)
    provider.browser_token_s = 4
    node = with_sign_on(cluster, provider, "management.path_prefix = /mq\n")
    browser = Browser(node, "/mq/#/nodes")
    browser.see("single sign-on")
    assert "Password" not in browser.text()
    browser.click("Log in with single sign-on")
    browser.loaded("Nodes")
    browser.click(node.name)
    browser.see("ann", "Authentication backends")
    wait_for(lambda: browser.refresh() or provider.count("token") >= 3, what="two renewals")
    browser.open("Queues")
    assert Provider.CLIENT_SECRET not in browser.script("return JSON.stringify(sessionStorage)")
    browser.click("Log out")
    wait_for(lambda: provider.count("end_session"))
    browser.see("single sign-on")
    assert browser.script("return sessionStorage.length") == 0


def test_a_code_that_this_tab_has_not_asked_for_is_not_redeemed(cluster):
    provider = Provider(cluster)
    node = with_sign_on(cluster, provider, "management.oauth_disable_basic_auth = false\n")
    browser = Browser(node, "/js/oidc-oauth/login-callback.html?code=planted&state=x")
    browser.see("was not started from this browser tab")
    assert provider.count("token") == 0
    browser.log_in()


def test_a_user_of_a_service_logs_in_with_the_form_and_cannot_change_a_password(cluster):
    service = Service(cluster)
    service.tags["guest"] = "management"
    browser = Browser(single(cluster, f"auth_backends.1 = http\nauth_backends.2 = internal\n{service.settings}").node)
    browser.submit("Log in", username="guest", password=Service.PASSWORD)
    browser.loaded("Overview")
    browser.open("Account")
    assert "New password" not in browser.text()
    assert "Users" not in browser.text()
