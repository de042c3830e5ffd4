"""The states and numbers that the management UI shows during an outage are true."""

import json
import re
import shutil

from tests.support.api import Api, single
from tests.support.backlogs import dead_letters, depth
from tests.support.mirrored import await_mirrors, await_owner, drained, fill, numbered, policy
from tests.support.network import cut, three_nodes
from tests.support.operated import operated
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser

PEAK = "return Math.max(0, ...window.Chart?.getChart(document.querySelector('canvas'))?.data.datasets[0].data.map((one) => one.y) ?? [])"


def await_text(browser, text, within=20):
    wait_for(lambda: browser.refresh() or text in browser.text(), within, what=text)


def test_mirrored_queues_without_a_majority_are_unavailable(cluster):
    """Before that, all nodes show one cluster name, and charts keep the history of a node that dies."""
    a, b, c = operated(cluster, ("a", "b", "c"))
    assert {Api(node).get("overview")["cluster_name"] for node in (a, b, c)} == {a.name}
    assert c.dial().start().server_properties["cluster_name"] == a.name
    policy(a, ha_sync_mode="automatic")
    for queue in ("m", "m2"):
        a.declare(queue=queue, durable=True)
        await_mirrors(a, "a", "bc", queue=queue)
    c.declare(queue="there", durable=True)
    fill(c, numbered(9), "there")
    api, browser = Api(a), Browser(a).log_in()
    samples = "overview?lengths_age=10&lengths_incr=5"
    wait_for(lambda: api.get(samples)["queue_totals"]["messages_details"]["samples"][1]["sample"] == 9, 20, "two samples")
    browser.refresh()
    wait_for(lambda: browser.refresh() or browser.script("return Chart.getChart(document.querySelector('canvas')).data.datasets[0].data.at(-2).y") == 9)
    b.kill()
    c.kill()
    await_text(browser, "2 queues can neither confirm nor deliver")
    browser.see("Charts lack the history of", "definitions cannot be changed")
    assert browser.script(PEAK) == 9
    assert {"m", "m2", "there"} <= set(browser.texts(".objects a"))
    queue = api.get("queues/%2F/m")
    assert (queue["state"], queue["synchronised_slave_nodes"]) == ("unavailable", [])
    browser.open("Queues", "m")
    assert browser.texts("main .good") == [] and f"{b.name} down" in browser.text()
    browser.open("Nodes", c.name)
    assert browser.texts(".legend strong") == ["–", "–"]
    browser.open("Cluster")
    assert not any(remedy.endswith(":") for remedy in browser.texts(".problem li"))
    browser.check_console()


def test_a_frozen_node_is_noticed_and_rates_are_present_ones(cluster):
    api = single(cluster)
    api.node.declare(queue="q")
    browser = Browser(api.node).log_in()
    browser.click("Last day")

    def shows_publishes():
        api.publish("q")
        browser.refresh()
        return browser.texts(".tiles dd")[2] != "0/s"

    wait_for(shows_publishes, 20, "the present rate")
    api.node.freeze()
    await_text(browser, "The node is not responding. The data may be out of date.")
    api.node.thaw()
    wait_for(lambda: browser.refresh() or browser.texts(".banner") == [], what="the node responds")
    wait_for(lambda: browser.refresh() or browser.texts(".tiles dd")[2] == "0/s", 20, "the end of the traffic")
    browser.check_console()


def test_backups_show_their_time_and_errors_and_a_lost_login_shows_the_form(cluster):
    directory = cluster.directory / "backups"
    directory.mkdir()
    api = single(cluster, f"backup.directory = {directory}")
    api.node.ctl("backup", str(cluster.directory / "old"))
    started = re.search(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d", (cluster.directory / "old/contents").read_text())[0]

    def has_newer_backup():
        shutil.rmtree(directory / "new", ignore_errors=True)
        api.node.ctl("backup", str(directory / "new"))
        return api.get("backups")[0]["created_at"] > started

    wait_for(has_newer_backup)
    shutil.copytree(cluster.directory / "old", directory / "old", copy_function=shutil.copyfile)
    (directory / "old/store").touch()
    browser = Browser(api.node).log_in()
    browser.open("Backups")
    assert [path.rsplit("/", 1)[1] for path in browser.texts(".backup dd:nth-of-type(2)")] == ["new", "old"]
    browser.see(f"{started} UTC")
    # Root can write to a directory whatever its mode is.
    shutil.rmtree(directory)
    directory.touch()
    await_text(browser, f"cannot write backups to {directory}: Not a directory")
    assert "No backups found" not in browser.text()
    (cluster.directory / "users.json").write_text(json.dumps({"users": [{"name": "guest", "password": "other", "tags": ["administrator"]}]}))
    browser.open("Definitions")
    browser.submit("Upload broker definitions", confirm=True, file=str(cluster.directory / "users.json"))
    browser.see("Your session has ended.", "Username")
    browser.check_console()


def test_a_node_says_that_it_has_left_or_that_no_disc_node_runs(cluster):
    a, b, c, d = operated(cluster, "abcd")
    browser = Browser(d).log_in()
    a.ctl("decommission", d.name)
    await_text(browser, "This node has left the cluster.")
    assert "down" not in browser.texts(".trouble")[0]
    for node in (b, c):
        for words in (["stop_app"], ["change_cluster_node_type", "ram"], ["start_app"]):
            node.ctl(*words)
    browser.driver.get(f"http://127.0.0.1:{b.http_port}")
    browser.log_in()
    a.kill()
    await_text(browser, "No disc node is running, so definitions cannot be changed.")


def test_browsing_moving_and_redriving_while_the_owner_fails(cluster):
    """An interrupted job is not reported as finished, and repeating it loses no message."""
    a, b, c = operated(cluster, ("a", "b", "c"))
    policy(a, pattern="^(dead|orders|moved)$", ha_sync_mode="automatic")
    b.declare(queue="dead", durable=True)
    a.declare(queue="moved", durable=True)
    dead_letters(a, 60)
    await_mirrors(a, "b", "ac", queue="dead")
    browser = Browser(a).log_in()
    browser.open("Queues", "dead", "Messages")
    for action, fields, owner, successor in (("Move", {"destination": "moved"}, b, c), ("Redrive", {"destination": ""}, c, b)):
        a.ctl("transfer_queue", "dead", owner.name)
        browser.submit("Browse")
        browser.see("20 shown")
        browser.submit(action, confirm=True, rate="2", **fields)
        browser.see("Job running")
        owner.kill()
        await_owner(a, a, successor, queue="dead")
        await_text(browser, "The job was interrupted")
        assert browser.texts(".message") == []
        owner.start()
        wait_for(lambda: len(Api(a).get("queues/%2F/dead")["synchronised_slave_nodes"]) == 2, what="the mirror is back")
    browser.submit("Redrive", confirm=True, rate="")
    browser.see("finished:")
    assert depth(a, "dead") == 0
    assert set(drained(a, "orders") + drained(a, "moved")) == set(numbered(60))
    browser.check_console()


def test_each_side_of_a_partition_shows_what_it_can_serve(cluster):
    a, b, c = three_nodes(cluster, "management.tcp.port = 15672")
    a.http_port = b.http_port = 15672
    policy(a, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True)
    await_mirrors(a, "a", "bc")
    browser = Browser(a, host=a.host).log_in()
    browser.open("Queues", "m")
    with cut((a, b), (a, c)):
        await_text(browser, "This node is not part of a majority", 30)
        wait_for(lambda: browser.refresh() or browser.texts(".summary .critical")[:1] == ["unavailable"], 20, "the queue's state")
        browser.driver.get(f"http://{b.host}:15672")
        browser.log_in().open("Queues", "m")
        await_text(browser, "2 of 3 replicas")
        browser.see(f"Node {a.name} is")
    wait_for(lambda: browser.refresh() or browser.texts(".trouble") == [], 30, "the end of the partition")
    await_text(browser, "3 of 3 replicas")
    browser.check_console()
