#!/usr/bin/python3
"""Writes the pictures of the web interface in docs/screenshots. It takes a minute, until the charts have data."""

import places

import nodes
from api import Api
from browser import Browser
from shop import shop

FOLDER = places.ROOT / "docs/screenshots"


def main():
    FOLDER.mkdir(exist_ok=True)
    with nodes.Cluster() as cluster:
        a, _, c = shop(cluster)
        nodes.wait_for(lambda: Api(a).get("overview")["message_stats"]["publish"] > 25_000, 120)
        browser = Browser(a).log_in()

        def save(name, *texts):
            browser.see(*texts)
            nodes.wait_for(lambda: browser.script("return [...document.querySelectorAll('canvas')].every((one) => window.Chart?.getChart(one))"))
            browser.driver.save_screenshot(str(FOLDER / f"{name}.png"))

        save("overview")
        browser.open("Exchanges", "shop")
        browser.submit("Explain route", routing_key="order.us.paid")
        save("routing", "would reach")
        browser.open("Queues", "orders.dead")
        browser.submit("Browse", headers="tenant=acme")
        browser.find("//details[@class='message']/summary").click()
        save("messages", "x-death")
        c.kill()
        browser.click("Theme")
        browser.open("Cluster")
        save("cluster", "failed over", "This destroys")
        browser.resize(375, 740)
        browser.open("Queues")
        save("phone")


if __name__ == "__main__":
    main()
