"""The management UI in a real browser."""

import contextlib
import re
import statistics
import time

from tests.support.api import quote, single
from tests.support.backlogs import depth
from tests.support.clients import confirming
from tests.support.operated import operated
from tests.support.speed import check_speed
from tests.support.waiting import wait_for
from tests.support.web.browser import HOSTILE, PAGES, SHOWN, Browser
from tests.support.web.shop import shop


def test_an_operator_works_on_a_loaded_cluster(cluster):
    """Create a queue, bind, publish, browse, redrive, move, kill a node and read the advice; then each page on a
    phone."""
    a, b, c = shop(cluster)
    browser = Browser(a).log_in()
    for period in ("Last hour", "Last day"):
        browser.click(period)
        wait_for(
            lambda period=period: (
                browser.script(
                    "return window.Chart?.getChart(document.querySelector('canvas'))?.data.datasets[0].data.length"
                )
                == {"Last hour": 61, "Last day": 49}[period]
            )
        )
    browser.open("Queues")
    browser.submit("Add queue", name="fresh", arguments='{"x-max-length": 5}')
    browser.open("Queues", "fresh", "Bindings")
    browser.submit("Bind", source="shop", routing_key="fresh.*")
    browser.see("limit 5", "fresh.*")
    browser.open("Exchanges", "shop")
    browser.submit("Explain route", routing_key="fresh.fish")
    browser.see("word 1 is 'fresh', not 'order'")
    assert browser.script("return document.querySelectorAll('.edge.match').length") == 2
    browser.submit("Publish message", routing_key="fresh.fish", payload="a trout")
    browser.see("Message published.")
    browser.open("Queues", "fresh", "Messages")
    browser.submit("Browse")
    browser.see("a trout")
    browser.tab("Settings")
    browser.see("x-max-length")
    browser.submit("Convert to quorum")
    browser.tab("Replicas")
    browser.see("Members", "Leader", "Followers", "follower", f"{c.name} online")
    browser.submit("Delete member", confirm=True, node=c.name)
    wait_for(lambda: len(a.rows("list_members", "fresh")) == 2, what="the member has left")
    browser.open("Queues", "orders.dead", "Messages")
    browser.submit("Redrive", headers="tenant=acme", dry_run=True)
    browser.see("finished: 4 messages would be redriven")
    browser.submit("Redrive", confirm=True, dry_run=False)
    browser.see("finished: 4 messages redriven")
    browser.submit("Move", confirm=True, headers="tenant=globex", destination="fresh")
    browser.see("finished: 4 messages moved")
    browser.submit("Purge matching", confirm=True, headers="", body="7002", destination="")
    browser.see("finished: 1 message purged")
    assert [depth(a, queue) for queue in ("orders.billing", "fresh", "orders.dead")] == [4, 5, 3]
    for page, text in (("Connections", "checkout"), ("Channels", "checkout"), ("Consumers", "mailer")):
        browser.open(page)
        browser.see(text)
    browser.open("Nodes", c.name)
    browser.open("Cluster")
    browser.see(f"{c.name} in sync", "will be unavailable")
    c.kill()
    browser.see(
        f"Node {c.name} is down", "To start it, use", "This destroys the messages of its queues (1)", f"failed over from {c.name}"
    )
    browser.resize(375, 740)
    for page, link in [
        *((page, None) for page in PAGES),
        ("Queues", "audit"),
        ("Exchanges", "shop"),
        ("Nodes", b.name),
        ("Users", "guest"),
        ("Virtual hosts", "/"),
    ]:
        browser.open(page, link)
        wait_for(
            lambda: browser.script("return document.documentElement.scrollWidth") <= 375, what=f"{page} fits on a phone"
        )
        assert (browser.serious_findings(), browser.broken_words()) == ([], []), f"the faults of {link or page}"
        browser.menu("Theme")
    a.kill()
    browser.see("Could not connect to the node.")
    browser.check_console()


def test_a_connection_has_a_chart_and_unresponsive_nodes_are_named(cluster):
    """The chart of a connection has points, and its page names a node that does not answer."""
    a, b, _ = operated(cluster, ("a", "b", "c"))
    with contextlib.closing(a.connect()):
        browser = Browser(a).log_in()
        browser.open("Connections")
        browser.find("//td/a[contains(., '->')]").click()
        wait_for(
            lambda: (
                browser.script(
                    "return window.Chart?.getChart(document.querySelector('canvas'))?.data.datasets[0].data.length"
                )
                == 12
            )
        )
        b.freeze()
        browser.see(f"This page is incomplete: no response from {b.name}")


def test_a_shovel_is_added_and_deleted(cluster):
    """The page shows why a shovel does not run, and never its password."""
    node = single(cluster).node
    browser = Browser(node).log_in()
    browser.open("Shovels")
    browser.submit(
        "Add shovel",
        name="mover",
        **{"src-uri": "amqp://", "src-queue": "in", "dest-uri": f"amqp://u:SECRET@localhost:{node.port}"},
    )
    browser.see("mover", "ACCESS_REFUSED")
    assert "SECRET" not in browser.script("return document.body.innerText")
    browser.click("Restart")
    browser.see("Restarted.")
    browser.click("Delete", confirm=True)
    wait_for(lambda: node.rows("shovel_status") == [])
    browser.check_console()


def test_an_administrator_sets_up_a_tenant(cluster):
    """Vhosts, users, permissions, exchanges and policies, behind a path prefix; then the new user's view, by
    keyboard."""
    node = single(cluster, "management.path_prefix = /mq").node
    node.declare(queue="logs"), node.declare(queue="Logs")
    browser = Browser(node, "/mq")
    browser.submit("Log in", username="guest", password="wrong")
    browser.see("Login failed")
    browser.log_in().open("Virtual hosts")
    browser.submit("Add virtual host", name="tenant")
    browser.see("tenant")
    browser.open("Exchanges")
    browser.submit("Add exchange", vhost="tenant", name="events", type="topic")
    browser.see("Exchange added.")
    browser.open("Users")
    browser.submit("Add user", name="ann", password="ann")
    browser.see("User added.")
    browser.open("Users", "ann")
    browser.submit("Set tags", management=True)
    browser.see("Tags set.")
    browser.open("Users")
    browser.find("//td[.='management']")
    browser.submit("Set permission", user="ann", vhost="tenant")
    browser.see("Permission set.")
    browser.open("Policies")
    browser.submit("Add / update policy", name="short", pattern="^logs", definition='{"max-length": 9}')
    browser.click("Edit")
    browser.submit("Preview", name="stronger", priority="1")
    browser.see("Changes 1 object", "switches from policy short to stronger")
    browser.click("Log out")
    browser.driver.get(browser.driver.current_url.split("#")[0])
    browser.log_in("ann").press("ge")
    browser.loaded("Exchanges")
    browser.press("/events")
    browser.see("1 item")
    assert "Users" not in browser.text()
    browser.click("Theme")
    browser.driver.refresh()
    browser.loaded("Exchanges")
    assert browser.script("return getComputedStyle(document.body).colorScheme") == "dark"
    browser.check_console()


def test_definitions_are_exported_and_imported(cluster):
    """An exported file restores a deleted queue, also with an argument that a JavaScript number cannot hold."""
    api, arguments = single(cluster), {"serial": 2**62 + 1}
    api.put("queues/%2F/q", {"durable": True, "arguments": arguments})
    browser, saved = Browser(api.node).log_in(), cluster.directory / "definitions.json"
    browser.driver.execute_cdp_cmd(
        "Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(cluster.directory)}
    )
    browser.open("Definitions")
    browser.submit("Download broker definitions")
    wait_for(lambda: saved.exists() and saved.stat().st_size > 0, what="the download")
    api.send("DELETE", "/api/queues/%2F/q", status=204)
    browser.submit("Upload broker definitions", confirm=True, file=str(saved))
    browser.see("Definitions imported.")
    assert api.get("queues/%2F/q")["arguments"]["serial"] == arguments["serial"]
    browser.check_console()


def test_hostile_names_are_harmless(cluster):
    """HTML, quotes, marks of direction and forged elements are shown as text, and the policy stops inline scripts."""
    api, name = single(cluster), quote(HOSTILE)
    forged = {"tag": "<", "children": HOSTILE, "innerHTML": HOSTILE}
    api.put(f"vhosts/{name}")
    api.put(f"users/{name}", {"password": "x", "tags": [HOSTILE]})
    api.put(f"policies/{name}/{name}", {"pattern": ".", "definition": {"dead-letter-exchange": HOSTILE + "!"}})
    channel = confirming(
        api.node.connect(vhost=HOSTILE, properties={"connection_name": forged, HOSTILE: HOSTILE}).channel()
    )
    for queue in (HOSTILE, "other"):
        channel.call("queue.declare", queue=queue, arguments={HOSTILE: forged})
    channel.call("exchange.declare", exchange=HOSTILE, type="direct")
    channel.bind(HOSTILE, HOSTILE, HOSTILE)
    channel.consume("other", consumer_tag=HOSTILE)
    channel.publish_confirmed(HOSTILE, HOSTILE.encode(), HOSTILE, headers=forged)
    browser = Browser(api.node).log_in()

    def check(text="<img src=x"):
        browser.see(text)
        assert "\u202e" not in browser.script("return document.documentElement.textContent")
        assert browser.script("return document.images.length") == 0, "injected elements"

    for page in PAGES:
        browser.open(page)
        check()
    for page, link in (("Connections", "->"), ("Channels", "->"), ("Virtual hosts", "<img"), ("Exchanges", "<img"), ("Queues", "<img")):
        browser.open(page)
        browser.find(f"//td//a[contains(., '{link}')]").click()
        browser.loaded(f"{page[:-1]} ")
        check(SHOWN)
    browser.tab("Messages")
    browser.submit("Browse")
    check("1 shown")
    browser.tab("Bindings")
    browser.click("Unbind", confirm=True)
    wait_for(lambda: len(api.get(f"queues/{name}/{name}/bindings")) == 1, what="the binding is deleted")
    browser.tab("Settings")
    browser.click("Delete queue", confirm=True)
    browser.see("1 item")
    browser.check_console()
    assert "unsafe" not in api.send("GET", "/").headers["Content-Security-Policy"]
    browser.script("document.body.append(Object.assign(document.createElement('script'), {text: 'window.ran = true'}))")
    assert browser.script("return window.ran") is None


def test_the_interface_is_small_and_fast(cluster):
    """At most 400 KB, first paint within 200 ms, and 100,000 queues are paged, sorted and filtered in half a second
    on average."""
    api = single(cluster)
    paths = ["", *re.findall(r'"(assets/[^"]+)"', api.send("GET", "/").body.decode())]
    size = sum(len(api.send("GET", f"/{path}", status=200, Accept_Encoding="gzip").body) for path in paths)
    queues = [
        {"name": f"q{number:05}", "vhost": "/", "durable": True, "auto_delete": False} for number in range(100_000)
    ]
    for first in range(0, len(queues), 20_000):
        api.post("definitions", {"queues": queues[first : first + 20_000]}, 204)
    api.publish("q77777")
    browser, paints, times = Browser(api.node).log_in(), [], []
    for _ in range(5):
        browser.driver.execute_cdp_cmd("Network.clearBrowserCache", {})
        browser.driver.refresh()
        paints.append(
            wait_for(
                lambda: browser.script("return performance.getEntriesByName('first-contentful-paint')[0]?.startTime")
            )
        )
        browser.loaded("Overview")
    for action, what, text in (
        (browser.click, "Queues", "q00049"),
        (browser.click, "Next", "q00099"),
        (browser.click, "Ready", "q77777"),
        (browser.press, "/4242", "q94242"),
    ):
        began = time.monotonic()
        action(what)
        browser.see(text)
        times.append(round((time.monotonic() - began) * 1000))
    print(
        f"assets: {size} bytes; first paint: {statistics.median(paints):.0f} ms; list, next page, sort, filter: {times} ms"
    )
    assert size < 400_000
    check_speed("the first paint", statistics.median(paints) / 1000, 0.2)
    check_speed("an action on the list", statistics.median(times) / 1000, 0.5)
