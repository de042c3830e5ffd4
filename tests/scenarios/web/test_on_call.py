"""What an operator on call needs from the management UI: the cause of a backlog, also on a phone, and a backup."""

import shlex

from selenium.webdriver.common.keys import Keys

from tests.support.api import single
from tests.support.backlogs import depth
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser

SELECTED = "[role=tab][aria-selected=true]"


def check_tabs(browser):
    """Requires: the page of a queue is open. Leaves it on the tab Consumers."""
    browser.tab("Messages")
    browser.fill("Browse", body="kept")
    for key, wanted in ((Keys.END, "Settings"), (Keys.RIGHT, "Summary"), (Keys.RIGHT, "Consumers")):
        browser.find("//*[@role='tab'][@aria-selected='true']").send_keys(key)
        browser.await_texts(f"{SELECTED}:focus", [wanted])
    assert browser.find("//*[@name='body']").get_property("value") == "kept"
    browser.driver.back()
    browser.await_texts(SELECTED, ["Summary"])
    browser.driver.forward()
    browser.await_texts(SELECTED, ["Consumers"])
    browser.driver.refresh()
    browser.await_texts(SELECTED, ["Consumers"])


def check_phone(browser):
    browser.resize(375, 740)
    assert not browser.find("//nav").is_displayed()
    browser.open("Queues")
    assert not browser.find("//nav").is_displayed()
    oldest = browser.find("//th[.='Oldest']")
    assert oldest.is_displayed() and oldest.rect["x"] + oldest.rect["width"] <= 375


def test_a_hanging_consumer_is_traced_to_its_connection(cluster):
    """The problem links to its queue and connection, whose pages show it. Doctor needs 30 s to find it, so the tabs and
    the phone layout are checked meanwhile."""
    api = single(cluster)
    api.user("ann", "management")
    for queue in ("hung", "idle"):
        api.node.declare(queue=queue, durable=True)
    assert all(api.publish("hung") for _ in range(3))
    for properties in ({"connection_name": "billing"}, {}):
        channel = api.node.connect(properties=properties).channel()
        channel.call("basic.qos", prefetch_count=1)
        channel.consume("hung")
    browser = Browser(api.node).log_in()
    browser.open("Queues", "hung")
    check_tabs(browser)
    addresses = {one["client_properties"].get("connection_name"): one["name"] for one in api.get("connections")}
    assert sorted(browser.texts("#panel-consumers td:first-child a")) == sorted(["billing", addresses[None]])
    check_phone(browser)

    def both_are_reported():
        return any(len(one["objects"]) == 3 for one in api.get("queues/%2F/hung/problems")["problems"])

    wait_for(both_are_reported, within=60, what="doctor reports the queue and both connections")
    browser.open("Overview")
    for link, title in (("hung", "Queue hung"), (addresses["billing"], "Connection "), ("hung", "Queue hung")):
        browser.find(f"//*[@class='objects']//a[.='{link}']").click()
        browser.loaded(title)
        browser.see("its consumers have taken none")
    assert browser.texts(".summary .warning") == ["stalled"] and browser.texts(".summary .good") == []
    assert browser.serious_findings() == []
    check_phone(browser)
    browser.await_texts(".queue-name .warning", ["stalled"])
    assert browser.texts(".queue-name .good") == ["running"]
    browser.menu("Log out")
    browser.submit("Log in", username="ann", password="ann")
    browser.await_texts(".queue-name .warning", ["no recent acks"])
    browser.check_console()


def test_a_listed_backup_is_restored_with_its_command(cluster):
    """Before the first backup, the page explains the settings."""
    directory = cluster.directory / "backups"
    directory.mkdir()
    api = single(cluster, f"backup.directory = {directory}")
    api.node.declare(queue="orders", durable=True)
    assert api.publish("orders", delivery_mode=2)
    browser = Browser(api.node).log_in()
    browser.open("Backups")
    browser.see("No backups found", "backup.directory = ")
    api.node.ctl("backup", str(directory / "monday"))
    api.delete("queues/%2F/orders")
    browser.refresh()
    browser.see(" s old, ", "cluster backup", "empty data directory")
    (backup,) = api.get("backups")
    restore, restore_queue = browser.texts(".backup pre")
    assert restore == backup["restore_command"]
    api.node.ctl(*["orders" if word == "QUEUE" else word for word in shlex.split(restore_queue)[1:]])
    assert depth(api.node, "orders") == 1
    assert browser.serious_findings() == []
    browser.check_console()
