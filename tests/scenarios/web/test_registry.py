"""The pages of the registry in a real browser."""

import zipfile

from selenium.webdriver.common.keys import Keys

from tests.support.registry.operated import listed_weights, register, with_registry
from tests.support.waiting import wait_for
from tests.support.web.browser import HOSTILE, SHOWN, Browser

LINES = "".join(f"line {number}\n" for number in range(20))


def shown_changes(browser):
    return browser.script(
        "return [...document.querySelectorAll('.diff del, .diff ins')].map((line) => line.textContent)"
    )


def test_an_operator_drains_an_instance_and_edits_a_value(cluster):
    """Disable, weight, a diff before saving, a lost compare-and-set, the diff of an entry, rollback and a new value."""
    node = with_registry(cluster).node
    register(node, 80, ephemeral="false", metadata=f"note={HOSTILE}")
    node.ctl("set_config", "app", LINES)
    browser = Browser(node).log_in()
    browser.open("Services", "shop")
    browser.see(SHOWN)
    browser.click("Disable")
    wait_for(lambda: listed_weights(node) == {}, what="the instance is hidden")
    browser.click("Enable")
    browser.click("Set weight")
    browser.driver.switch_to.alert.send_keys("2.5")
    browser.driver.switch_to.alert.accept()
    wait_for(lambda: listed_weights(node) == {80: 2.5}, what="the weight")

    browser.open("Configs", "app")
    browser.find("//textarea").send_keys("<img src=x>\n")
    browser.click("Review changes")
    wait_for(lambda: shown_changes(browser) == ["+ <img src=x>"], what="the diff")
    node.ctl("set_config", "app", LINES.replace("line 2\n", "theirs\n"))
    browser.click("Save")
    browser.see("Not saved")
    assert shown_changes(browser) == ["- theirs", "+ line 2", "+ <img src=x>"]
    browser.click("Save", confirm=True)
    browser.see("Config saved.", "guest")
    assert node.ctl("get_config", "app") == f"{LINES}<img src=x>\n"
    browser.click("×")  # the notice would cover the buttons for some seconds
    browser.click("Show changes")
    wait_for(lambda: shown_changes(browser) == ["- theirs", "+ line 2", "+ <img src=x>"], what="the diff of the entry")
    browser.click("Roll back", confirm=True)
    wait_for(lambda: "theirs" in browser.find("//textarea").get_property("value"), what="the former text")

    browser.open("Configs")
    browser.submit("Open editor", name="new")
    browser.find("//input[@name='type']").send_keys(Keys.BACKSPACE * len("text"), "yaml")
    browser.submit("Review changes", content="a: 1")
    browser.click("Save")
    browser.see("Config saved.")
    assert node.rows("list_configs", "name", "type")[1] == {"name": "new", "type": "yaml"}

    with zipfile.ZipFile(cluster.directory / "nacos.zip", "w") as archive:
        archive.writestr("DEFAULT_GROUP/imported", "größe")
    browser.open("Configs")
    browser.submit("Import", file=str(cluster.directory / "nacos.zip"))
    browser.see("Configs imported: 1")
    assert node.ctl("get_config", "imported") == "größe"
    assert browser.script("return document.images.length") == 0, "injected elements"
    browser.check_console()
