"""The badges of queues, the pages of single objects, and passwords, in a real browser on one node."""

from tests.support.api import Api, single
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser

SETTINGS = {
    "x-message-ttl": 90_000,
    "x-dead-letter-exchange": "amq.topic",
    "x-max-length": 1000,
    "x-max-priority": 5,
    "x-single-active-consumer": True,
}
HAS_POINTS = """return [...document.querySelectorAll('canvas')].some((canvas) =>
    window.Chart?.getChart(canvas)?.data.datasets[0].data.some((point) => point.y > 0))"""


def test_a_queue_shows_its_settings_and_current_counts(cluster):
    """Badges from arguments and a policy, counts directly after an action, and the number of partitions."""
    api = single(cluster)
    api.node.declare(queue="full", durable=True, arguments=SETTINGS)
    api.node.declare(queue="plain", durable=True)
    api.put("policies/%2F/p", {"pattern": "^full", "definition": {"max-length": 20, "max-length-bytes": 2048}})
    browser = Browser(api.node).log_in()
    browser.open("Queues")
    badges = ["TTL 90 s", "limit 20", "limit 2 KiB", "DLX", "priorities 0–5", "single consumer"]
    assert browser.texts(".features .badge[title]") == badges
    browser.open("Queues", "full", "Settings")
    assert "Partition the queue" not in browser.text()
    browser.open("Queues", "plain", "Messages")
    # Only the loads that follow an action remain, so the next sample cannot correct a count.
    browser.click("Pause refreshing")
    for ready in ("1", "2", "3"):
        browser.submit("Publish message", payload="x")
        browser.await_texts(".tiles > :first-child dd", [ready])
    browser.click("Purge messages", confirm=True)
    browser.await_texts(".tiles > :first-child dd", ["0"])
    browser.tab("Settings")
    browser.submit("Set partitions", confirm=True, count="3")
    browser.see("3 partitions")
    browser.submit("Set partitions", count="5")
    browser.see("5 partitions")
    assert api.get("queues/%2F/plain")["partitions"] == 5
    browser.check_console()


def test_streams_channels_exchanges_vhosts_and_nodes_have_their_details(cluster):
    """Offset and lag, the page of a channel, the chart of an exchange, the limits of a vhost, and listeners."""
    api = single(cluster)
    api.node.declare(queue="log", durable=True, arguments={"x-queue-type": "stream"})
    assert all(api.publish("log") for _ in range(10))
    channel = api.node.connect(properties={"connection_name": "indexer"}).channel()
    channel.call("basic.qos", prefetch_count=3)
    channel.consume("log", consumer_tag="reader", arguments={"x-stream-offset": 1})
    channel.expect_bodies(b"x", b"x", b"x")
    assert api.node.rows("list_consumers", "next_offset") == [{"next_offset": 4}]
    browser = Browser(api.node).log_in()
    browser.open("Queues", "log", "Consumers")
    row = browser.find("//section[h2='Consumers']//tbody/tr")
    assert row.text.split()[-2:] == ["4", "6"], "the next offset and the lag"
    browser.find("//section[h2='Consumers']//td/a[contains(@href, 'channels')]").click()
    browser.loaded("Channel ")
    browser.see("indexer", "reader", "Unacked\n3", "Next offset")
    assert browser.serious_findings() == []
    browser.open("Exchanges", "amq.default")
    wait_for(lambda: browser.refresh() or browser.script(HAS_POINTS), what="the publishes in the chart")
    browser.open("Virtual hosts", "/")
    browser.submit("Set limit", limit="max-queues", value="7")
    browser.find("//td[.='7']")
    assert api.get("vhost-limits/%2F")[0]["value"] == {"max-queues": 7}
    for link in (None, api.node.name):
        browser.open("Nodes", link)
        browser.find(f"//section[h2='Listeners']//tr[td='amqp' and td='{api.node.port}']")
    browser.check_console()


def test_passwords_are_changed(cluster):
    """An administrator sets that of another user. A user needs the present one, and stays logged in."""
    api = single(cluster)
    api.user("ann", "management")
    browser = Browser(api.node).log_in()
    browser.open("Users", "ann")
    browser.submit("Change password", password="first", repeated="first")
    browser.see("Password changed.")
    assert Api(api.node, "ann:first").get("whoami")["tags"] == ["management"]
    browser.click("Log out")
    browser.submit("Log in", username="ann", password="first")
    browser.open("Account")
    browser.submit("Change password", present="first", password="second", repeated="sceond")
    browser.see("The new passwords do not match.")
    browser.submit("Change password", present="wrong", repeated="second")
    browser.see("The current password is incorrect.")
    browser.submit("Change password", present="first")
    browser.see("Password changed.")
    browser.open("Queues")
    browser.check_console()
    ann = Api(api.node, "ann:second")
    cookie = ann.send("POST", "web-login", {}).headers["Set-Cookie"].split(";")[0]
    stolen = {"Cookie": cookie, "X_Warren_Login": "1"}
    Api(api.node, None).send("PUT", "web-login/password", {"password": "third"}, 401, **stolen)
    ann.send("PUT", "users/guest/password", {"password": "third"}, 401)
    ann.get("whoami")
