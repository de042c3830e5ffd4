"""The routine work of operators and users in a real browser, on three nodes."""

import base64
import json

from tests.support.api import Api, single
from tests.support.backlogs import depth
from tests.support.clients import confirming
from tests.support.mirrored import await_mirrors, policy, queue_nodes
from tests.support.operated import operated
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser

LONG = 2**63 - 1
NOTHING = {"configure": "^$", "write": "^$", "read": "^$"}


def await_links(browser, **wanted):
    for kind, number in wanted.items():
        wait_for(lambda: len(browser.texts(f".cluster .{kind}")) == number, what=f"{number} lines of the kind {kind}")


def test_an_operator_moves_queues_and_drains_a_node(cluster):
    """Synchronise, transfer, the drawing, rebalance, drain, the log and revive."""
    c, a, b = operated(cluster, ("c", "a", "b"))
    api = Api(a)
    for queue in ("m", "m2", "m3"):
        a.declare(queue=queue, durable=True)
    api.publish("m", delivery_mode=2)
    policy(a, "nodes", [a.name, b.name], ha_sync_mode="manual")
    await_mirrors(a, "a", "b", "")
    browser = Browser(a).log_in()
    browser.open("Queues", "m", "Replicas")
    browser.click("Synchronise")
    await_mirrors(a, "a", "b")
    browser.submit("Transfer", node=b.name)
    browser.see("Queue transferred to")
    await_mirrors(a, "b", "a")
    browser.click("Show in cluster diagram")
    browser.await_texts(".node .title", [a.name, b.name, c.name])
    browser.await_texts(".node text:last-child", ["mirror", "owner", "forwards"])
    await_links(browser, healthy=3, replicates=1, forwards=2)
    policy(a, ha_sync_mode="automatic")
    await_mirrors(a, "b", "ac"), await_mirrors(a, "a", "bc", queue="m2"), await_mirrors(a, "a", "bc", queue="m3")
    browser.click("Rebalance", confirm=True)
    browser.see("Rebalance started.")
    browser.await_texts(".shares td:nth-child(3)", ["1", "1", "1"])
    assert sorted(queue_nodes(a, queue)[0] for queue in ("m", "m2", "m3")) == ["a", "b", "c"]
    browser.open("Nodes", b.name)
    browser.click("Drain", confirm=True)
    browser.see("is in maintenance mode.")
    wait_for(lambda: queue_nodes(a)[0] != "b", what="the queue has left the node")
    browser.click("Revive")
    browser.see("is serving clients again.")
    b.connect(properties={"connection_name": "after-the-repair"})
    wait_for(lambda: "after-the-repair" in browser.texts(".log")[0], what="a new line of the log")
    c.kill()
    browser.open("Cluster")
    await_links(browser, healthy=1, unknown=2)
    assert depth(a, "m") == 1
    browser.check_console()


def test_an_operator_pauses_a_queue_and_changes_its_arguments(cluster):
    """The form asks before a loss, and leaves alone what someone else has changed meanwhile."""
    api = single(cluster)
    api.node.declare(queue="q", arguments={"x-max-length": 5, "x-message-ttl": 600_000})
    for _ in range(3):
        api.publish("q")
    browser = Browser(api.node).log_in()
    browser.open("Queues", "q", "Settings")
    browser.click("Pause queue", confirm=True)
    browser.see("paused", "Resume queue")
    browser.fill("Update queue", arguments='{"x-max-length": 1, "x-delivery-rate": 0.5}')
    api.post("queues/%2F/q/update", {"changes": {"x-delivery-limit": 7}})
    browser.click("Update queue", confirm=True)
    browser.see("loses 2 of its 3 messages", "max 0.5/s", "delivery limit 7")
    assert api.get("queues/%2F/q")["arguments"] == {"x-max-length": 1, "x-delivery-rate": 0.5, "x-delivery-limit": 7}
    browser.click("Resume queue")
    browser.see("Queue resumed.")
    assert api.get("queues/%2F/q")["state"] == "running"
    browser.check_console()


def test_a_login_and_the_view_outlast_a_reload(cluster):
    """The cookie, a second tab, the identity, vhost, filter, order, columns, Back, the pause, and the end of a
    login."""
    a, b, _ = operated(cluster, settings="management.cors.allow_origins.1 = *")
    api = Api(a)
    a.ctl("set_cluster_name", "production")
    api.put("vhosts/shop")
    for queue in ("shop/q1", "shop/q2", "shop/other", "%2F/q3"):
        api.put(f"queues/{queue}", {})
    browser = Browser(b).log_in()
    browser.see("Cluster production", f"Node {b.name}", f"Version {api.get('web-login')['version']}")
    (cookie,) = browser.driver.execute_cdp_cmd("Network.getAllCookies", {})["cookies"]
    assert (cookie["httpOnly"], cookie["sameSite"], cookie["session"]) == (True, "Strict", False)
    assert browser.script("return sessionStorage.length + localStorage.length + document.cookie.length") == 0
    Api(b, None).send(
        "GET", "overview", status=401, Cookie=f"{cookie['name']}={cookie['value']}"
    )  # as another site would send it
    asking = {"Origin": "http://127.0.0.1:8080", "Access_Control_Request_Headers": "content-type,x-warren-login"}
    assert (
        Api(b, None).send("OPTIONS", "overview", status=200, **asking).headers["Access-Control-Allow-Headers"] is None
    )
    browser.choose("Virtual host", "shop")
    browser.open("Queues")
    browser.press("/q")
    for label in ("Name", "Name ↑", "Columns"):
        browser.click(label)
    for column in ("Message bytes", "Node"):
        browser.find(f"//label[.='{column}']").click()
    browser.click("Columns")

    def check_view():
        browser.await_texts("td a", ["q2", "q1"])
        assert "Message bytes" in browser.texts("th") and "Node" not in browser.texts("th")

    check_view()
    browser.driver.refresh()
    check_view()
    browser.click("q1")
    browser.loaded("Queue q1")
    browser.driver.back()
    check_view()
    address = browser.driver.current_url
    browser.driver.switch_to.new_window("tab")
    browser.driver.get(address)
    check_view()
    browser.click("Pause refreshing")
    browser.see("Resume refreshing")
    api.put("queues/shop/q4", {})
    browser.script(
        "let asked = 0; const real = fetch; fetch = (...all) => (++asked, real(...all)); window.asked = () => asked"
    )
    assert browser.script("dispatchEvent(new Event('visibilitychange')); return asked()") == 0
    browser.click("Resume refreshing")
    browser.see("q4")
    a.ctl("change_password", "guest", "other")
    browser.see("Your session has ended.")
    browser.submit("Log in", username="guest", password="other")
    browser.await_texts("td a", ["q4", "q2", "q1"])
    a.ctl("set_user_tags", "guest")
    browser.click("Log out")
    browser.see("Username")
    assert browser.driver.execute_cdp_cmd("Network.getAllCookies", {})["cookies"] == []
    a.ctl("set_user_tags", "guest", "administrator")
    b.ctl("stop_app")
    browser.submit("Log in", username="guest", password="other")
    browser.see("Cluster production")
    browser.check_console()


def offered_keys(browser):
    return [option.split()[0] for option in browser.texts(".keys > select option")[1:]]


def test_forms_offer_keys_and_work_on_several_objects(cluster):
    """Keys by type, a misspelt key, purge and delete of a selection, a user's page, and an import that is started
    once."""
    a, _, _ = operated(cluster)
    api, browser = Api(a), Browser(a).log_in()
    browser.open("Queues")
    browser.fill("Add queue", name="q1", type="classic", arguments='{"x-mesage-ttl": 5}')
    browser.see("Did you mean 'x-message-ttl'?")
    assert "x-max-priority" in offered_keys(browser) and "x-quorum-initial-group-size" not in offered_keys(browser)
    browser.click("Remove")
    browser.fill("Add queue", type="quorum")
    browser.choose("Add a key", "x-max-length-bytes")
    browser.find("//*[@class='key']//input").send_keys(str(LONG))
    browser.see("The maximum total body size")
    assert "x-max-priority" not in offered_keys(browser) and "x-quorum-initial-group-size" in offered_keys(browser)
    browser.click("Add queue")
    browser.see("Queue added.")
    assert api.get("queues/%2F/q1")["arguments"] == {"x-max-length-bytes": LONG, "x-queue-type": "quorum"}
    for queue in ("q2", "kept"):
        a.declare(queue=queue, durable=True)
    assert all(api.publish(queue) for queue in ("q1", "q2", "kept"))
    browser.press("/q")
    browser.await_texts("td a", ["q1", "q2"])
    browser.find("//input[@aria-label='Select all']").click()
    browser.click("Purge selected", confirm=True)
    browser.see("2 of 2 queues purged.")
    assert [depth(a, queue) for queue in ("q1", "q2", "kept")] == [0, 0, 1]
    browser.click("Delete selected", confirm=True)
    wait_for(lambda: [queue["name"] for queue in api.get("queues")] == ["kept"], what="the deletion")
    browser.open("Exchanges")
    browser.fill("Add exchange", type="x-consistent-hash")
    wait_for(
        lambda: offered_keys(browser) == ["alternate-exchange", "hash-header", "hash-property"],
        what="the keys of the type",
    )
    browser.open("Policies")
    browser.fill("Add / update policy", name="p", pattern="^kept", **{"apply-to": "classic_queues"})
    browser.choose("Add a key", "ha-mode")
    browser.click("Add / update policy")
    wait_for(lambda: [one["definition"] for one in api.get("policies")] == [{"ha-mode": "all"}], what="the policy")
    edit_user(api, browser)
    import_once(cluster.directory, api, browser)
    browser.check_console()


def test_a_form_sends_only_what_the_user_has_entered(cluster):
    """A password is used once, two types are an error, typed values stay, and a deleted vhost is not replaced with
    another one."""
    api = single(cluster)
    for vhost in ("staging", "test"):
        api.put(f"vhosts/{vhost}")
    browser = Browser(api.node).log_in()
    browser.open("Users")
    browser.submit("Add user", name="ann", password="secret", administrator=True)
    browser.see("User added.")
    assert browser.find("//*[@name='password']").get_property("value") == ""
    assert browser.texts("form input:checked") == []
    browser.open("Queues")
    browser.submit("Add queue", name="q", type="classic", arguments='{"x-queue-type": "quorum"}')
    browser.see("The selected type does not match the x-queue-type argument.")
    browser.open("Policies")
    for key, typed, sent in (("message-ttl", "60.000", "60.000"), ("ha-params", '["a", "b"]', ["a", "b"])):
        browser.choose("Add a key", key)
        field = browser.find(f"//*[@class='key'][contains(label, '{key}')]//input")
        for letter in typed:
            field.send_keys(letter)
            browser.driver.execute_async_script("requestAnimationFrame(arguments[0])")
        assert field.get_property("value") == typed
        assert json.loads(browser.find("//textarea").get_property("value"))[key] == sent

    def delete_vhost(name):
        api.send("DELETE", f"vhosts/{name}", status=204)
        browser.refresh()

    browser.fill("Add / update policy", name="p", vhost="test")
    delete_vhost("test")
    browser.await_texts("select:invalid option", ["/", "staging"])
    browser.choose("Virtual host", "staging")
    browser.await_texts("[name=vhost] :checked", ["staging"])
    delete_vhost("staging")
    browser.see("The virtual host 'staging' does not exist")
    assert browser.texts("[name=vhost] :checked") == ["staging"]
    browser.check_console()


def edit_user(api, browser):
    api.user("ann", "")
    browser.open("Users", "ann")
    browser.submit("Set topic permission", exchange="amq.topic", write="^eu")
    browser.submit("Set limit", limit="max-channels", value="7")
    browser.find("//td[.='^eu']"), browser.find("//td[.='7']")
    assert api.get("user-limits/ann")[0]["value"] == {"max-channels": 7}
    assert [one["write"] for one in api.get("users/ann/topic-permissions")] == ["^eu"]
    browser.click("Remove", confirm=True)
    wait_for(lambda: "7" not in browser.texts("td"), what="the limit is removed")


def import_once(directory, api, browser):
    """The browser delays the response until the test has seen the progress."""
    queues = [{"name": f"i{number}", "vhost": "/", "durable": True, "auto_delete": False} for number in range(50)]
    (directory / "many.json").write_text(json.dumps({"queues": queues}))
    browser.open("Definitions")
    browser.script("""const real = fetch, released = new Promise((resolve) => (window.release = resolve)); window.imports = 0;
        fetch = (url, options) => options.method === "POST" ? (++imports, real(url, options).finally(() => released)) : real(url, options)""")
    browser.submit("Upload broker definitions", confirm=True, file=str(directory / "many.json"))
    browser.see("Upload broker definitions: 50 queues and 0 exchanges added")
    browser.script("document.forms[1].requestSubmit(); release()")
    browser.see("Definitions imported.")
    assert (browser.script("return imports"), len(api.get("queues"))) == (1, 51)


def test_messages_and_rates_are_readable(cluster):
    """x-death, JSON, binary bodies and long integers; unacked messages, bytes and capacity; unroutable messages and
    churn."""
    a, b, c = operated(cluster)
    api = Api(a)
    b.declare(queue="dead")
    b.declare(queue="work", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
    api.publish("work", f'{{"id":{LONG},"price":1.10,"tags":[]}}', expiration="0", headers={"serial": LONG - 1})
    wait_for(lambda: depth(a, "dead") == 1)
    api.publish("dead", base64.b64encode(b"\xff\x00Hi").decode(), "base64")
    api.publish("dead", headers={"x-death": [{}] * 9000, "words": "a." * 9000})
    api.publish("work", "12345")
    c.connect().channel().consume("work", consumer_tag="slow-worker")
    browser = Browser(a).log_in()
    browser.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Asia/Kolkata"})
    browser.open("Queues", "dead", "Messages")
    browser.submit("Browse")
    browser.see("3 shown")
    assert browser.script("return document.querySelectorAll('main *').length") < 1000, (
        "long headers have become elements"
    )
    browser.script("document.querySelectorAll('.message').forEach((one) => (one.open = true))")
    browser.see(f'{{\n  "id": {LONG},\n  "price": 1.10,\n  "tags": []\n}}', f"serial: {LONG - 1}", "ff 00 48 69")
    died_s = api.post("queues/%2F/dead/browse", {}).json["messages"][0]["properties"]["headers"]["x-death"][0]["time"]
    local = browser.script(
        "return new Date(1000 * (arguments[0] + 5.5 * 3600)).toISOString().slice(0, 19).replace('T', ' ')", died_s
    )
    assert browser.texts(".message td")[:4] == ["work", "expired", "1", local]
    browser.click("Base64")
    browser.see("/wBIaQ==")
    browser.open("Queues", "work")
    browser.see("Message bytes\n5 B", "Consumer capacity\n100%")
    browser.tab("Consumers")
    browser.find("//section[h2='Unacked messages']//tr[td='slow-worker' and td[1][contains(., ' s')]]")
    browser.open("Overview")

    def all_rates_are_shown():
        channel = confirming(a.connect().channel())
        for mandatory in (True, False):
            channel.publish("nowhere", b"x", mandatory=mandatory)
        channel.connection.close()
        shown = dict(
            browser.script(
                "return [...document.querySelectorAll('.legend strong')].map((one) => [one.previousSibling.data, one.textContent])"
            )
        )
        return all(
            shown[label] != "0"
            for label in ("Unacked", "Publisher confirm", "Unroutable (return)", "Unroutable (drop)", "Connections created")
        )

    wait_for(all_rates_are_shown, 20)
    browser.check_console()


def test_a_user_with_few_rights_sees_only_what_works(cluster):
    """One user may change the queues 'own.*' and read 'shared'; another one only monitors."""
    a, b, _ = operated(cluster)
    api = Api(a)
    api.user("ann", "management", {"configure": "^own", "write": "^own", "read": "^own|^shared"})
    api.user("mo", "monitoring", NOTHING)
    policy(a, pattern="^shared")
    for queue in ("shared", "foreign"):
        b.declare(queue=queue, durable=True)
        api.publish(queue, "a secret")
    b.connect().channel().get("foreign", no_ack=False)
    browser = Browser(a).log_in("ann")

    def buttons(page, link=None):
        browser.open(page, link)
        return set(browser.texts("main button:not(.plain, [aria-pressed], .identity *)"))

    assert browser.texts("nav a > :first-child").count("g l") == 0, "links to the cluster"
    browser.open("Queues")
    browser.submit("Add queue", name="own.1")
    changes = {"Bind", "Pause queue", "Update queue", "Delete queue"}
    assert buttons("Queues", "own.1") == {"Browse", "Purge matching", "Purge messages", *changes}
    assert buttons("Queues", "foreign") == set()
    browser.tab("Consumers")
    browser.see("on your own connections")
    assert buttons("Exchanges", "amq.topic") == {"Explain route", "Show bindings"}
    assert buttons("Queues", "shared") == {"Browse", "Purge matching", "Purge messages"}
    browser.tab("Messages")
    browser.submit("Browse")
    browser.see("a secret")
    browser.open("Queues")
    for queue in ("own.1", "shared"):
        browser.find(f"//input[@aria-label='Select {queue}']").click()
    browser.await_texts("button.danger", ["Purge selected"])
    browser.click("Purge selected", confirm=True)
    browser.see("2 of 2 queues purged.")
    browser.find("//input[@aria-label='Select shared']").click()
    browser.click("Delete selected", confirm=True)
    browser.see("1 of 1 queues deleted.")
    browser.click("Log out")
    browser.submit("Log in", username="mo", password="mo")
    assert [buttons("Queues"), buttons("Queues", "shared"), buttons("Cluster"), buttons("Nodes", b.name)] == [set()] * 4
    assert browser.texts(".log") == []
    browser.check_console()
    for method, path in (
        ("POST", f"nodes/{b.name}/drain"),
        ("GET", f"nodes/{b.name}/log"),
        ("POST", "queues/%2F/shared/transfer"),
    ):
        Api(a, "mo:mo").send(method, path, {"node": a.name} if method == "POST" else None, 401)
