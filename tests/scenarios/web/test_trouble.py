"""What the management UI shows of a damaged cluster, and what it asks before it drops something."""

import re

from tests.support.api import Api
from tests.support.backlogs import depth
from tests.support.mirrored import await_mirrors, fill, policy
from tests.support.operated import operated
from tests.support.waiting import wait_for
from tests.support.web.browser import PAGES, Browser

QUORUM = {"x-queue-type": "quorum"}


def await_copies(browser, **wanted):
    """`wanted`: by queue, the text and the tone of its badge."""
    script = """return Object.fromEntries([...document.querySelectorAll('td .whole')].map((badge) =>
        [badge.closest('tr').querySelector('a').textContent, [badge.textContent, badge.classList[2] ?? '']]))"""

    def shown():
        return {queue: tuple(badge) for queue, badge in browser.script(script).items() if queue in wanted}

    try:
        wait_for(lambda: browser.refresh() or shown() == wanted)
    except AssertionError:
        assert shown() == wanted


def test_every_page_shows_a_dead_node_and_an_alarm(cluster):
    """The banner, the replicas of each kind of queue and one problem; a user who only manages gets the banner too."""
    a, b, c = operated(cluster, ("a", "b", "c"))
    Api(a).user("ann", "management")
    policy(a, pattern="^m$", ha_sync_mode="automatic")
    a.declare(queue="m", durable=True)
    a.declare(queue="here", durable=True)
    c.declare(queue="there", durable=True)
    for number in range(4):
        a.declare(queue=f"q{number}", durable=True, arguments=QUORUM)
    browser = Browser(a).log_in()
    browser.open("Queues")
    await_copies(browser, m=("3 of 3", "good"), q0=("3 of 3", "good"), here=("1 of 1", ""), there=("1 of 1", ""))
    assert browser.texts(".trouble") == []
    c.kill()
    lacking = ("2 of 3", "warning")
    await_copies(browser, m=lacking, q0=lacking, here=("1 of 1", ""), there=("0 of 1", "critical"))
    browser.click("Replicas")
    wait_for(lambda: browser.texts("td a")[-1:] == ["here"], what="queues that lack a copy come first")
    browser.click("Troubleshoot")
    browser.see("Quorum queues and streams missing a replica: 4.")
    assert len(browser.texts(".problem")) == 1
    browser.find(f"//*[@class='objects']//a[.='{c.name}']").click()
    browser.loaded(f"Node {c.name}")
    browser.see("Quorum queues and streams missing a replica: 4.")
    browser.open("Cluster")
    a.ctl("set_policy", "lost", "^q", '{"dead-letter-exchange": "absent"}')
    wait_for(lambda: browser.refresh() or "And 3 more similar problems." in browser.text(), what="equal problems take one line")
    assert len(browser.texts(".card > .problem")) == 2
    b.ctl("set_vm_memory_high_watermark", "absolute", "1MB")
    trouble = [f"Node {c.name} is down. Memory alarm on {b.name}. Publishers are blocked."]
    wait_for(lambda: browser.refresh() or browser.texts(".trouble strong") == trouble, what="the alarm")
    for page in (*PAGES, "Account"):
        browser.open(page)
        assert browser.texts(".trouble strong") == trouble, page
    assert browser.serious_findings() == []
    browser.click("Log out")
    browser.submit("Log in", username="ann", password="ann")
    browser.await_texts(".trouble strong", trouble)
    assert browser.texts(".trouble a") == []
    b.ctl("set_vm_memory_high_watermark", "0.4")
    c.start()
    wait_for(lambda: browser.refresh() or browser.texts(".trouble") == [], what="the banner has gone")
    browser.check_console()


def test_an_action_that_drops_replicas_or_messages_asks_first(cluster):
    """A conversion, a policy that takes mirrors away and one with a limit; a harmless policy is set at once."""
    a, _, _ = operated(cluster, ("a", "b", "c"))
    api = Api(a)
    policy(a, pattern="^m$", ha_sync_mode="automatic")
    a.declare(queue="m", durable=True)
    a.declare(queue="q", durable=True, arguments=QUORUM)
    assert api.publish("m") and api.publish("m")
    await_mirrors(a, "a", "bc")
    browser = Browser(a).log_in()
    browser.open("Queues", "q", "Settings")
    browser.submit("Convert to classic")
    assert "loses 2 mirrors" in browser.answer(False)
    browser.open("Policies")
    browser.submit("Add / update policy", name="short", pattern="^m", priority="9", definition='{"max-length": 1}')
    question = browser.answer(False)
    assert "1 of its 2 messages" in question and "loses 2 mirrors" in question
    browser.submit("Add / update policy", name="harmless", pattern="^q", definition='{"dead-letter-exchange": "amq.topic"}')
    browser.see("Policy saved.")
    assert (api.get("queues/%2F/q")["type"], depth(a, "m"), len(api.get("policies"))) == ("quorum", 2, 2)
    browser.open("Queues", "q", "Settings")
    browser.submit("Convert to classic", confirm=True)
    browser.see("Converted to a classic queue.")
    browser.check_console()


def test_cluster_page_begins_with_a_move_and_has_room_for_five_nodes(cluster):
    """The drawing and the table agree on who owns the moving queue. The list of queues has its age."""
    a, b, *_ = operated(cluster, "abcde", settings="mirroring_sync_max_throughput = 1MiB")
    a.declare(queue="large", durable=True)
    a.channel().queue(queue="temporary", exclusive=True)
    fill(a, [bytes(65536)] * 1000, "large")
    browser = Browser(a).log_in()
    a.ctl("transfer_queue", "large", b.name, "--no-wait")
    browser.open("Cluster")

    def shows_time_left():
        browser.refresh()
        return re.search(r"copying\d+ MiB[\d min]+ s$", browser.texts("section.card")[0])

    wait_for(shows_time_left, what="the first section has the bytes and the time left")
    drawn = re.findall(r"owns (\d+)", " ".join(browser.texts("svg.cluster text")))
    assert browser.texts(".shares td:nth-child(3)") == drawn and drawn[1] == "0"
    assert "{syncing" not in browser.text()
    assert browser.script("return [...document.querySelectorAll('table')].every((one) => one.offsetWidth <= one.parentNode.clientWidth)")
    browser.open("Queues", "large")
    assert re.search(r"Oldest\s+\d+ s|\d+ s\s+Oldest", browser.text())
