"""The management UI destroys only what the user chose, and says what that is."""

import json

from selenium import webdriver
from selenium.webdriver.support.expected_conditions import alert_is_present

from tests.support.api import Api, quote, single
from tests.support.backlogs import depth
from tests.support.operated import operated
from tests.support.registry.operated import with_registry
from tests.support.waiting import wait_for
from tests.support.web.browser import Browser

QUORUM = {"x-queue-type": "quorum"}


def publish(api, vhost, exchange, key, payload="x", **properties):
    message = {"properties": properties, "routing_key": key, "payload": payload, "payload_encoding": "string"}
    api.post(f"exchanges/{vhost}/{exchange}/publish", message)


def test_the_page_follows_the_selected_vhost(cluster):
    """Questions name the vhost, the object and its messages. Names that differ in white space look different."""
    api = single(cluster)
    for vhost, count in (("live", 2), ("test", 3)):
        api.put(f"vhosts/{vhost}")
        api.put(f"queues/{vhost}/q", {})
        for _ in range(count):
            publish(api, vhost, "amq.default", "q")
    browser = Browser(api.node).log_in()
    browser.choose("Virtual host", "live")
    browser.see("The overview shows all virtual hosts")
    browser.open("Queues", "q", "Messages")
    browser.choose("Virtual host", "test")
    browser.await_texts(".tiles > :first-child dd", ["3"])
    browser.click("Purge messages")
    assert browser.answer(True) == "Purge 3 ready messages from queue 'q' in virtual host 'test'?"
    wait_for(lambda: [queue["messages"] for queue in api.get("queues")] == [2, 0], what="the purge")
    browser.script("location.hash = '#/queues/live/q?vhost=test&tab=settings'")
    browser.await_texts("header select :checked", ["live"])
    browser.click("Delete queue")
    assert browser.answer(False) == "Delete queue 'q' in virtual host 'live', and 2 messages in it?"
    browser.choose("Virtual host", "/")
    browser.see("Queue 'q' in virtual host '/' does not exist.")
    for name in ("a b", "a  b", " a b", "a b ", "a\tb", "a\u00a0b"):
        api.put(f"queues/%2F/{quote(name)}", {})
    browser.open("Queues")
    assert sorted(browser.texts("td a")) == sorted(["a b", "a␣␣b", "␣a b", "a b␣", "a\\u0009b", "a\\u00a0b"])
    browser.open("Virtual hosts")
    browser.find("//tr[td='live']//button").click()
    assert browser.answer(False) == "Delete virtual host 'live', with 1 queue and 2 messages?"
    browser.check_console()


def test_adding_an_object_replaces_none(cluster):
    """A vhost, a user, a queue and an exchange exist. The last administrator, node and dead letter exchange are named."""
    api = single(cluster)
    api.put("vhosts/shop", {"description": "kept"})
    api.user("ann", "management")
    api.put("exchanges/%2F/dead", {"type": "direct", "durable": True})
    api.put("exchanges/%2F/front", {"type": "direct", "arguments": {"alternate-exchange": "dead"}})
    api.put("queues/%2F/q", {"durable": True})
    api.put("policies/%2F/p", {"pattern": "^q$", "definition": {"dead-letter-exchange": "dead"}})
    browser = Browser(api.node).log_in()
    for page, label, fields, subject in (
        ("Virtual hosts", "Add virtual host", {"name": "shop"}, "Virtual host 'shop'"),
        ("Users", "Add user", {"name": "ann", "password": "other"}, "User 'ann'"),
        ("Queues", "Add queue", {"name": "q"}, "Queue 'q' in virtual host '/'"),
        ("Exchanges", "Add exchange", {"name": "dead"}, "Exchange 'dead' in virtual host '/'"),
    ):
        browser.open(page)
        browser.submit(label, **fields)
        browser.see(f"{subject} already exists.")
        browser.click("×")
    assert api.get("vhosts/shop")["description"] == "kept"
    assert Api(api.node, "ann:ann").get("whoami")["tags"] == ["management"]
    browser.open("Exchanges", "dead")
    browser.click("Delete exchange")
    question = browser.answer(False)
    assert "Queue 'q' dead-letters to it" in question and "alternate exchange of 'front'" in question
    browser.open("Users", "guest")
    browser.click("Delete user")
    assert "the only administrator" in browser.answer(False)
    browser.submit("Set tags", administrator=False)
    assert "the only administrator" in browser.answer(False)
    browser.open("Nodes", api.node.name)
    browser.click("Drain")
    assert "the last node that serves clients" in browser.answer(False)
    browser.check_console()


def test_links_are_edited_with_their_stored_definitions(cluster):
    api = single(cluster)
    shovel = {"src-uri": ["amqp://"], "src-queue": "in", "dest-uri": "amqp://", "dest-exchange": "amq.topic", "src-prefetch-count": 7}
    shovel["src-delete-after"] = 500
    upstream = {"uri": "amqp://", "max-hops": 3}
    api.put("parameters/shovel/%2F/mover", {"value": shovel})
    api.put("parameters/federation-upstream/%2F/up", {"value": upstream})
    browser = Browser(api.node).log_in()
    browser.open("Shovels")
    browser.submit("Add shovel", name="mover", **{"src-uri": "amqp://", "src-queue": "in", "dest-uri": "amqp://"})
    browser.see("'mover' in virtual host '/' already exists.")
    browser.click("×")
    for name, label, path, before, change in (
        ("mover", "Save shovel", "shovel/%2F/mover", shovel, {"src-queue": "other"}),
        ("up", "Save upstream", "federation-upstream/%2F/up", upstream, {"uri": "amqp:///%2F"}),
    ):
        browser.find(f"//tr[td='{name}']//button[.='Edit']").click()
        browser.submit(label, **change)
        browser.see("Changes saved.")
        browser.click("×")
        assert api.get(f"parameters/{path}")["value"] == before | change
    api.put("vhosts/other")
    browser.refresh()
    browser.click("Edit")
    browser.see("Save shovel")
    browser.choose("Virtual host", "other")
    wait_for(lambda: "Save shovel" not in browser.text(), what="the form of the former vhost is closed")
    browser.check_console()


def test_the_node_previews_policies(cluster):
    """A policy that no queue can use, a lower priority, and a deletion that lets a stricter policy take over."""
    api = single(cluster)
    for queue, kind in (("q1", "classic"), ("q2", "quorum"), ("q3", "stream")):
        api.node.declare(queue=queue, durable=True, arguments={"x-queue-type": kind})
    api.node.declare(queue="work", durable=True)
    api.put("policies/%2F/loose", {"pattern": "^work", "priority": 5, "definition": {"max-length": 100}})
    api.put("policies/%2F/strict", {"pattern": "^work", "priority": 1, "definition": {"max-length": 1}})
    assert all(api.publish("work") for _ in range(16))
    browser = Browser(api.node).log_in()
    browser.open("Policies")
    browser.submit("Preview", name="mixed", pattern="^q", definition='{"message-ttl": 1000, "max-age": "1D"}')
    browser.see("Changes 0 objects")
    assert browser.text().count("ignores this policy") == 3 and "will use" not in browser.text()
    browser.fill("Preview", pattern="(")
    wait_for(lambda: "Changes 0" not in browser.text(), what="the outdated preview is removed")
    browser.click("Preview")
    browser.see("regular expression")
    assert "{:" not in browser.text()
    browser.click("×")
    browser.find("//tr[td='loose ']//button[.='Edit']").click()
    browser.submit("Add / update policy", priority="0")
    assert "15 of its 16 messages" in browser.answer(False)
    browser.find("//tr[td='loose ']//button[.='Delete']").click()
    question = browser.answer(False)
    assert "policy 'loose' in virtual host '/'" in question and "'strict'" in question and "15 of its 16 messages" in question
    assert depth(api.node, "work") == 16
    browser.check_console()


def test_one_delayed_message_is_cancelled(cluster):
    api = single(cluster)
    api.put("exchanges/%2F/later", {"type": "x-delayed-message", "durable": True, "arguments": {"x-delayed-type": "fanout"}})
    for number in (10, 1, 11, 1):
        publish(api, "%2F", "later", "", f"order {number}", headers={"x-delay": 600_000})
    browser = Browser(api.node).log_in()
    browser.open("Exchanges", "later")
    browser.submit("Purge", body="order 1")
    assert browser.answer(False) == "Purge 4 messages from exchange 'later' in virtual host '/'?"
    browser.click("Browse")
    browser.find("//details[@class='message'][2]/summary").click()
    browser.find("//details[@class='message'][2]//button[.='Cancel this message']").click()
    assert browser.answer(True).startswith("Cancel 1 message, 'order 1',")
    browser.see("1 message purged")
    left = api.post("delayed/%2F/later/browse", {}).json["messages"]
    assert [message["payload"] for message in left] == ["order 10", "order 11", "order 1"]
    browser.submit("Purge", body="order 11")
    wait_for(lambda: alert_is_present()(browser.driver), what="the question")
    publish(api, "%2F", "later", "", "order 110", headers={"x-delay": 600_000})
    assert browser.answer(True).startswith("Purge 1 message")
    wait_for(lambda: not api.get("message-jobs/%2F/later")[0]["dry_run"] and api.get("message-jobs/%2F/later")[0]["state"] == "finished")
    left = api.post("delayed/%2F/later/browse", {}).json["messages"]
    assert [message["payload"] for message in left] == ["order 10", "order 1", "order 110"]
    browser.check_console()


def test_rows_stay_in_place_while_queues_are_selected(cluster):
    api = single(cluster)
    for queue in ("a", "b", "c"):
        api.node.declare(queue=queue, durable=True)
    assert all(api.publish(queue) for queue in "aab")
    browser = Browser(api.node).log_in()
    browser.open("Queues")
    browser.click("Ready")
    browser.await_texts("td a", ["a", "b", "c"])
    assert "Redeliver" in browser.texts("th")
    box = browser.find("//input[@aria-label='Select b']")
    place = box.rect
    assert all(api.publish("c") for _ in range(7))
    box.click()
    browser.see("Delete selected")
    browser.refresh()
    browser.find("//tr[td='7']")
    assert (browser.texts("td a"), box.rect) == (["a", "b", "c"], place)
    browser.click("Delete selected")
    assert browser.answer(False) == "Delete 1 queue with 1 message?\nqueue 'b' in virtual host '/': 1 message"
    box.click()
    browser.refresh()
    browser.await_texts("td a", ["c", "a", "b"])
    browser.check_console()


def test_a_draft_of_a_config_is_neither_lost_nor_saved_over_another(cluster):
    node = with_registry(cluster).node
    node.ctl("set_config", "app", "first")
    browser = Browser(node).log_in()
    browser.open("Configs", "app")
    browser.fill("Review changes", content="mine")
    node.ctl("set_config", "app", "theirs")
    browser.click("Queues")
    assert "discard your unsaved changes" in browser.answer(False)
    browser.click("Review changes")
    browser.click("Save")
    assert "Overwrite their change?" in browser.answer(False)
    browser.see("Conflict")
    assert (node.ctl("get_config", "app"), browser.find("//textarea").get_property("value")) == ("theirs", "mine")
    assert "configs" in browser.driver.current_url
    browser.click("Queues", confirm=True)
    browser.loaded("Queues")
    browser.check_console()


def test_forms_drop_no_input_and_offer_only_what_works(cluster):
    """Properties, a double click, stale results, the members of a queue, a partitioned queue, and a job's progress."""
    a, b = operated(cluster, ("c1", "c2"), host="localhost")
    api = Api(a)
    a.declare(queue="q", durable=True, arguments=QUORUM | {"x-quorum-initial-group-size": 1})
    a.declare(queue="other", durable=True)
    browser = Browser(a).log_in()
    browser.open("Queues", "q", "Messages")
    for properties, error in (
        ({"contenttype": "text"}, "'contenttype' is not a message property."),
        ({"priority": "high"}, "The property 'priority' must be a whole number from 0 to 255."),
    ):
        browser.submit("Publish message", properties=json.dumps(properties), payload="first")
        browser.see(error)
    browser.click("×")
    browser.fill("Publish message", properties="")
    webdriver.ActionChains(browser.driver).click(browser.find("//button[.='Publish message']")).pause(0.3).click().perform()
    browser.see("Message published.")
    browser.click("×")
    browser.click("Browse")
    browser.see("1 shown")
    browser.fill("Browse", body="second")
    browser.await_texts(".message", [])
    assert depth(a, "q") == 1
    assert all(api.publish("q") for _ in range(39))
    browser.submit("Move", body="", destination="other", rate="5")
    assert browser.answer(True) == "Move 40 messages from queue 'q' in virtual host '/' to 'other'?"
    wait_for(lambda: 0 < browser.script("return document.querySelector('main progress')?.position ?? 0") < 0.9, what="the progress")
    browser.click("Cancel")
    browser.tab("Replicas")
    assert browser.texts("#panel-replicas button") == ["Transfer", "Add member"]
    assert browser.texts("#panel-replicas option") == [b.name, b.name]
    api.put("queues/%2F/other/partitions", {"count": 2}, 204)
    browser.open("Queues", "other", "Partitions")
    assert "null" not in browser.text() and browser.texts("#panel-messages [name=count]") == []
    browser.open("Queues")
    assert browser.script("return [...document.querySelectorAll('td bdi')].every((one) => one.offsetHeight < 25)")
    browser.open("Exchanges", "amq.topic")
    browser.submit("Explain route", routing_key="k")
    browser.see("would reach no queue")
    a.channel().bind("q", "amq.topic", "k")
    wait_for(lambda: browser.refresh() or "would reach" not in browser.text(), what="the outdated route is removed")
    browser.check_console()
