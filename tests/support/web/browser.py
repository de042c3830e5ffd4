"""Debian's Chromium, used as a person would: by labels and texts."""

import os
import shutil

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.expected_conditions import alert_is_present
from selenium.webdriver.support.select import Select

from tests.support.paths import CACHE
from tests.support.requirements import require_file, require_programs
from tests.support.waiting import wait_for

QUIET = (
    "headless disable-gpu disable-quic no-first-run disable-background-networking disable-component-update disable-sync"
)
PAGES = (
    "Overview",
    "Queues",
    "Exchanges",
    "Connections",
    "Channels",
    "Consumers",
    "Shovels",
    "Cluster",
    "Nodes",
    "Policies",
    "Users",
    "Virtual hosts",
    "Definitions",
    "Backups",
)
AXE = CACHE / "axe/node_modules/axe-core/axe.min.js"
BROKEN_WORDS = """
    const broken = [], range = new Range(), walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      if (walker.currentNode.parentElement.closest("pre, code")) continue;
      for (const word of walker.currentNode.data.matchAll(/\\b[a-z]{2,20}\\b/gi)) {
        range.setStart(walker.currentNode, word.index);
        range.setEnd(walker.currentNode, word.index + word[0].length);
        if (range.getClientRects().length > 1) broken.push(word[0]);
      }
    }
    return broken;"""


class Browser:
    def __init__(self, node, prefix="", host="127.0.0.1"):
        require_programs("chromium", "chromedriver")
        require_file(AXE, "tests/scenarios/web/install.sh")
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in [*QUIET.split(), "disable-dev-shm-usage", *(["no-sandbox"] if os.geteuid() == 0 else [])]:
            options.add_argument(f"--{flag}")
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        node.cluster.cleanup.callback(self.driver.quit)
        self.script = self.driver.execute_script
        self.resize(1280, 860)
        self.driver.get(f"http://{host}:{node.http_port}{prefix}")

    def resize(self, width, height):
        self.driver.execute_cdp_cmd(
            "Emulation.setDeviceMetricsOverride",
            {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False},
        )

    def text(self):
        return self.script("return document.body.innerText")

    def texts(self, selector):
        return self.script("return [...document.querySelectorAll(arguments[0])].map((one) => one.textContent)", selector)

    def await_texts(self, selector, wanted):
        try:
            wait_for(lambda: self.texts(selector) == wanted)
        except AssertionError:
            assert self.texts(selector) == wanted, selector

    def see(self, *texts):
        try:
            wait_for(lambda: all(text in self.text() for text in texts))
        except AssertionError:
            raise AssertionError(f"the page lacks one of {texts}: {self.text()[-1500:]!r}") from None

    def find(self, xpath):
        return wait_for(lambda: self.driver.find_elements(By.XPATH, xpath), what=xpath)[0]

    def click(self, label, confirm=False):
        def clicked():
            try:
                return (
                    self.find(
                        f"//*[self::a or self::button or self::summary][normalize-space()='{label}' or text()='{label}']"
                    ).click()
                    is None
                )
            except WebDriverException:  # a notice covers it, or the page has replaced it
                return False

        wait_for(clicked, what=f"a click on {label}")
        if confirm:
            self.answer(True)

    def answer(self, agrees):
        """Waits for a question of the page, answers it, and returns its text."""
        dialog = wait_for(lambda: alert_is_present()(self.driver), what="a question")
        question = dialog.text
        if agrees:
            dialog.accept()
        else:
            dialog.dismiss()
        return question

    def refresh(self):
        """Lets the page load its data now, and not after five seconds."""
        self.script("dispatchEvent(new Event('visibilitychange'))")

    def loaded(self, title):
        self.find(f"//main[@aria-busy='false']/h1[starts-with(., '{title}')]")

    def menu(self, label):
        """Clicks an entry of the menu, which must be opened first on a phone."""
        if self.script("return document.querySelector('header [aria-expanded=false]')?.offsetParent != null"):
            self.click("Menu")
        self.click(label)

    def tab(self, label):
        self.find(f"//*[@role='tab'][.='{label}']").click()
        self.await_texts("[role=tab][aria-selected=true]", [label])

    def open(self, page, link=None, tab=None):
        """Goes to a page of the menu, from there to an object, and to one of its tabs."""
        self.menu(page)
        self.loaded(page)
        if link:
            self.click(link)
            self.loaded(f"{page[:-1]} ")
        if tab:
            self.tab(tab)

    def fill(self, button, **fields):
        """Fills in the form that has this button."""
        form = f"//form[.//button[.='{button}']]"
        self.find(form)
        for closed in self.driver.find_elements(
            By.XPATH, f"({form}/parent::details | {form}//details)[not(@open)]/summary"
        ):
            closed.click()
        for name, value in fields.items():
            field = self.find(f"{form}//*[@name='{name}']")
            if field.tag_name == "select":
                Select(field).select_by_value(value)
            elif not isinstance(value, bool):
                field.clear()
                field.send_keys(value)
            elif field.is_selected() != value:
                field.click()

    def submit(self, button, confirm=False, **fields):
        self.fill(button, **fields)
        self.click(button, confirm)

    def choose(self, label, value):
        self.find(f"//select[@aria-label='{label}']/option[@value='{value}']").click()

    def log_in(self, user="guest"):
        self.submit("Log in", username=user, password=user)
        self.loaded("Overview")
        return self

    def press(self, keys):
        """Types outside of the fields of forms."""
        webdriver.ActionChains(self.driver).send_keys(Keys.ESCAPE, keys).perform()

    def await_charts(self):
        wait_for(
            lambda: self.script(
                "return [...document.querySelectorAll('canvas')].every((one) => window.Chart?.getChart(one))"
            )
        )

    def serious_findings(self):
        """Returns the rules of axe-core that the page breaks seriously, also in its closed sections."""
        if not self.script("return Boolean(window.axe)"):
            self.script(AXE.read_text())
        self.script("document.querySelectorAll('details:not(.chooser)').forEach((one) => (one.open = true))")
        found = self.driver.execute_async_script(
            "axe.run({resultTypes: ['violations']}).then((all) => arguments[0](all.violations))"
        )
        return [(one["id"], one["nodes"][0]["html"][:200]) for one in found if one["impact"] in ("serious", "critical")]

    def broken_words(self):
        """Returns the words of up to 20 letters that continue on another line, outside of message bodies and logs."""
        return self.script(BROKEN_WORDS)

    def check_console(self):
        """No script has failed, and nothing has violated the Content-Security-Policy."""
        assert [entry["message"] for entry in self.driver.get_log("browser") if entry["source"] != "network"] == []


HOSTILE = "<img src=x onerror=alert(1)>\"'/%2F?#\u202egnp"
SHOWN = HOSTILE.replace("\u202e", "\\u202e")
