"""Writes the pictures of the management UI in docs/screenshots. It takes a minute, until the charts have data.

With a directory as its argument, it writes every page there instead: for a desktop and a phone, light and dark, and some
again with a dead node and an alarm. It fails if a chart is empty, or if axe-core has a serious finding.
"""

import itertools
import pathlib
import sys
import urllib.parse

from tests.support.api import Api
from tests.support.cluster import Cluster
from tests.support.paths import ROOT
from tests.support.registry.operated import register, with_registry
from tests.support.waiting import wait_for
from tests.support.web.browser import PAGES, Browser
from tests.support.web.shop import shop

DIRECTORY = ROOT / "docs/screenshots"
SIZES = {"desktop": (1280, 860), "phone": (375, 740)}
CHARTS_HAVE_DATA = """return [...document.querySelectorAll('canvas')].every((canvas) =>
    Chart.getChart(canvas).data.datasets.some((series) => series.data.some((point) => point.y > 0)))"""


def visit_briefly(node):
    """Causes churn and an unroutable message."""
    channel = node.connect().channel()
    channel.publish("nowhere", b"x")
    channel.queue(exclusive=True)
    channel.connection.close()


def add_other_queues(node):
    """Quorum queues, a partitioned queue and a stream with a slow reader, so that all badges appear."""
    quorum = {"x-queue-type": "quorum"}
    queues = {
        "invoices": quorum | {"x-single-active-consumer": True},
        "payments": quorum | {"x-partitions": 3},
        "payments.retry": quorum | {"x-message-ttl": 30_000, "x-dead-letter-exchange": "shop"},
        "thumbnails": {"x-max-priority": 5, "x-max-length": 10_000},
        "clicks": {"x-queue-type": "stream", "x-max-age": "7D"},
    }
    for queue, arguments in queues.items():
        node.declare(queue=queue, durable=True, arguments=arguments)
    for _ in range(40):
        Api(node).publish("clicks")
    channel = node.connect(properties={"connection_name": "indexer"}).channel()
    channel.call("basic.qos", prefetch_count=10)
    channel.consume("clicks", consumer_tag="search-index", arguments={"x-stream-offset": "first"})


def save_for_guide(a, c):
    browser = Browser(a).log_in()

    def save(name, *texts):
        browser.see(*texts)
        browser.await_charts()
        browser.driver.save_screenshot(str(DIRECTORY / f"{name}.png"))

    save("overview")
    browser.open("Exchanges", "shop")
    browser.submit("Explain route", routing_key="order.us.paid")
    save("routing", "would reach")
    browser.open("Queues", "orders.dead", "Messages")
    browser.submit("Browse", headers="tenant=acme")
    browser.find("//details[@class='message']/summary").click()
    browser.script("document.querySelector('.message').scrollIntoView()")
    save("messages", "x-death")
    browser.tab("Replicas")
    browser.click("Show in cluster diagram")
    save("drawing", "Forwards to the owner")
    c.kill()
    browser.open("Queues")
    save("queues", "is down", "2 of 3", "0 of 1")
    browser.click("Theme")
    browser.open("Cluster")
    save("cluster", "failed over", "This destroys")
    browser.resize(*SIZES["phone"])
    browser.open("Queues")
    save("phone")


def save_pages(browser, directory, addresses, before=lambda: None):
    """`addresses`: by the names of their files."""
    for name, address in addresses.items():
        before()
        browser.driver.get(f"{browser.driver.current_url.split('#')[0]}#/{address}")
        browser.driver.refresh()
        browser.loaded("")
        if name == "dead-letters":
            browser.submit("Browse", body="7001")
            browser.see("1 shown")
        for (size, (width, height)), _ in itertools.product(SIZES.items(), ("light", "dark")):
            browser.resize(width, height)
            theme = browser.script("return document.documentElement.dataset.theme")
            assert browser.serious_findings() == [], f"the faults of {name}, {size}, {theme}"
            assert browser.broken_words() == [], f"the faults of {name}, {size}, {theme}"
            browser.await_charts()
            may_be_idle = name in ("stream", "channel") or name.startswith("damaged")
            assert may_be_idle or browser.script(CHARTS_HAVE_DATA), f"a chart of {name} is empty"
            browser.resize(width, browser.script("return document.documentElement.scrollHeight"))
            browser.driver.save_screenshot(str(directory / f"{name}-{size}-{theme}.png"))
            browser.script("document.querySelector('.settings button').click()")  # the theme, without opening the menu


def save_all(cluster, directory, a, c):
    api = Api(a)
    busy = next(queue["name"] for queue in api.get("queues") if queue["name"].startswith("orders.events"))
    api.put(
        "parameters/shovel/%2F/archive",
        {"value": {"src-uri": "amqp://", "src-queue": "old", "dest-uri": "amqp://", "dest-queue": "audit"}},
    )
    connection = max(api.get("connections"), key=lambda one: one["recv_oct"])["name"]
    channel = max(api.get("channels"), key=lambda one: one.get("message_stats", {}).get("publish", 0))["name"]
    addresses = {name: name for name in (page.lower().replace("virtual hosts", "vhosts") for page in PAGES)}
    addresses |= {
        "queue": f"queues/%2F/{busy}",
        "dead-letters": "queues/%2F/orders.dead?tab=messages",
        "exchange": "exchanges/%2F/shop",
    }
    addresses |= {
        "connection": f"connections/{urllib.parse.quote(connection)}",
        "node": f"nodes/{a.name}",
        "user": "users/guest",
        "channel": f"channels/{urllib.parse.quote(channel)}",
        "stream": "queues/%2F/clicks?tab=consumers",
        "vhost": "vhosts/%2F",
        "account": "account",
    }
    addresses["cluster"] += "?in=%2F&queue=orders.billing"

    def keep_charts_busy():
        visit_briefly(a)
        api.publish("orders.dead")
        message = {"routing_key": "stock.low", "properties": {}, "payload": "x", "payload_encoding": "string"}
        api.post("exchanges/%2F/shop/publish", message)

    browser = Browser(a).log_in()
    save_pages(browser, directory, addresses, keep_charts_busy)
    c.kill()
    a.ctl("set_vm_memory_high_watermark", "absolute", "1MB")
    browser.see("is down", "Memory alarm")
    damaged = ("overview", "queues", "stream", "cluster", "nodes")
    save_pages(browser, directory, {f"damaged-{name}": addresses[name] for name in damaged})
    node = with_registry(cluster).node
    register(node, 80, ephemeral="false")
    node.ctl("set_config", "app", "timeout: 5")
    addresses = {
        "services": "services",
        "service": "services/%2F/DEFAULT_GROUP/shop",
        "configs": "configs",
        "config": "configs/%2F/DEFAULT_GROUP/app",
    }
    save_pages(Browser(node).log_in(), directory, addresses)


def main(directory=None):
    with Cluster() as cluster:
        a, _, c = shop(cluster)
        add_other_queues(a)
        wait_for(lambda: visit_briefly(a) or Api(a).get("overview")["message_stats"]["publish"] > 25_000, 120)
        if directory is None:
            return save_for_guide(a, c)
        pathlib.Path(directory).mkdir(parents=True, exist_ok=True)
        return save_all(cluster, pathlib.Path(directory), a, c)


if __name__ == "__main__":
    main(*sys.argv[1:])
