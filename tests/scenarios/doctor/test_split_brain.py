"""What counts as use during a split brain, and what operators learn after it. Needs root and `ip`."""

import json
import re
import stat
import time

import pytest

from tests.support import shovels
from tests.support.backlogs import depth
from tests.support.clients import PERSISTENT, confirming
from tests.support.doctor import find
from tests.support.events import Listener
from tests.support.mirrored import fill, numbered
from tests.support.splits import ENDED, bodies_of, pair, split, split_won_by
from tests.support.waiting import WITHIN, wait_for

GRACE_S = 30  # after a split brain, for which unused durable queues are kept
NOT_EVERYWHERE = 75  # the exit code of a revocation that the other side lacks
BODIES = numbered(20)


def saved_files(node):
    return sorted((node.directory / "data").glob("discarded-definitions-*"))


def await_warning(node):
    """Returns the log line about the end of the split brain."""
    return wait_for(lambda: re.search(f"{ENDED}.*", node.log()), what=f"{node.short} logs the end of the split brain")[0]


def users(node):
    return sorted(row["user"] for row in node.rows("list_users"))


def names(definitions, kind, key="name"):
    return sorted(one[key] for one in definitions.get(kind, []))


def test_definitions_of_the_loser_are_saved_and_can_be_imported(cluster):
    """The loser saves the definitions that only it had, and no user that the winner has deleted or changed."""
    a, b = pair(cluster)
    for user in ("dismissed", "changed"):
        a.ctl("add_user", user, "old")
    with split_won_by(a, b):
        a.ctl("delete_user", "dismissed", exit_code=NOT_EVERYWHERE)
        a.ctl("change_password", "changed", "new", exit_code=NOT_EVERYWHERE)
        b.ctl("add_user", "hired", "secret")
        b.ctl("add_vhost", "shop")
        b.ctl("set_permissions", "-p", "shop", "hired", "^c", "^w", "^r")
        b.ctl("set_policy", "short", "^orders$", '{"max-length": 7}')
        channel = b.channel()
        channel.call("exchange.declare", exchange="sales", type="direct", durable=True)
        channel.call("queue.declare", queue="orders", durable=True, arguments={"x-message-ttl": 600000})
        channel.bind("orders", "sales", "order")
        channel.bind("m", "sales", "copy")
    await_warning(b)
    (file,) = saved_files(b)
    assert re.fullmatch(r"discarded-definitions-\d{4}[\dTZ:-]+\.json", file.name), file.name
    assert (stat.S_IMODE(file.stat().st_mode), saved_files(a)) == (0o600, [])
    saved = json.loads(file.read_text())
    assert {kind: names(saved, kind) for kind in ("users", "vhosts", "queues", "exchanges", "policies")} == {
        "users": ["hired"],
        "vhosts": ["shop"],
        "queues": ["orders"],
        "exchanges": ["sales"],
        "policies": ["short"],
    }
    assert names(saved, "bindings", "routing_key") == ["copy", "order"]
    assert users(b) == ["changed", "guest"], "the users before the import"

    a.ctl("import_definitions", file)
    assert users(b) == ["changed", "guest", "hired"], "the users after the import"
    b.ctl("authenticate_user", "hired", "secret")
    b.ctl("authenticate_user", "changed", "new")
    assert {"user": "hired", "configure": "^c", "write": "^w", "read": "^r"} in b.rows("list_permissions", "-p", "shop")
    assert ("orders", "short") in b.queues(columns=("name", "policy"))
    channel = confirming(b.channel())
    channel.call("queue.declare", queue="orders", durable=True, arguments={"x-message-ttl": 600000})
    for key in ("order", "copy"):
        channel.publish_confirmed(key, key.encode(), "sales", **PERSISTENT)
    assert (channel.drain("orders"), channel.drain("m")) == ([b"order"], [b"copy"]), "the routed messages"


def test_log_event_and_doctor_name_the_winner_and_the_undone_changes(cluster):
    """The log, the event and doctor on both nodes name the winner, the file, and the undone deletions and password changes."""
    a, b = pair(cluster)
    for user in ("al", "bob"):
        a.ctl("add_user", user, "old")
    events = Listener(a)
    with split_won_by(a, b):
        fill(a, BODIES)
        b.ctl("delete_user", "bob", exit_code=NOT_EVERYWHERE)
        b.ctl("change_password", "al", "new", exit_code=NOT_EVERYWHERE)
    warning = await_warning(b)
    (file,) = saved_files(b)
    undone = ("deletion of user 'bob'", "password change of user 'al'")
    assert [fact for fact in (a.name, str(file), *undone) if fact not in warning] == [], warning
    event = events.await_event("partition.resolved", winner=a.name, loser=b.name, file=str(file))
    assert [change for change in undone if change not in str(event["undone"])] == [], event
    text = warning.removeprefix("partition: ")
    for node in (a, b):
        wait_for(
            lambda node=node: any(text in problem["text"] for problem in find(node, "split_brain")),
            what=f"doctor on {node.short} reports {text!r}",
        )
    for user in ("al", "bob"):
        b.ctl("authenticate_user", user, "old")


@pytest.mark.parametrize("ram", ["", "a"], ids=["name", "disc-node"])
def test_split_brain_without_use_is_won_by_type_and_name_and_saves_no_file(cluster, ram):
    """If neither side was used, a disc node wins, and otherwise the first name. There are no definitions to save."""
    a, b = pair(cluster)
    if ram:
        for words in (["stop_app"], ["change_cluster_node_type", "ram"], ["start_app"]):
            a.ctl(*words)
        cluster.await_running(a.await_serving(), b)
    winner, loser = (b, a) if ram else (a, b)
    with split_won_by(winner, loser):
        assert find(winner, "split_brain") == [], "the problems before the end of the split"
    assert winner.name in await_warning(loser)
    assert saved_files(a) + saved_files(b) == []


def test_force_boot_wins_against_a_node_that_was_used(cluster):
    """A node without clients wins after force_boot, and the other node saves its definitions."""
    a, b = cluster.form("disc", "disc")
    b.stop()
    wait_for(lambda: a.ctl_code("add_user", "new", "secret") == 0, what="a continues alone")
    a.stop()
    b.launch().await_operators().ctl("force_boot")
    cluster.await_running(b.await_serving(), a.start())
    assert b.name in await_warning(a)
    (file,) = saved_files(a)
    assert (users(a), names(json.loads(file.read_text()), "users")) == (["guest"], ["new"])


def test_aliveness_test_is_no_use(cluster):
    """A health check declares a queue, publishes and consumes, but does not make its node win."""
    a, b = pair(cluster)
    with split_won_by(b, a):
        a.ctl("check_aliveness")
        fill(b, BODIES)
    assert bodies_of(a, "m", len(BODIES)) == BODIES, "the messages"


def test_dead_letter_is_no_use(cluster):
    """A message that is dead-lettered during a split brain does not make its node win."""
    a, b = pair(cluster)
    a.declare(queue="dead", durable=True)
    dead_lettering = {"x-message-ttl": 8000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    a.declare(queue="waiting", durable=True, arguments=dead_lettering)
    fill(a, [b"late"], "waiting")
    with split_won_by(b, a):
        wait_for(lambda: depth(a, "dead") == 1, what="the message is dead-lettered")
        fill(b, BODIES)
    assert bodies_of(b, "dead", 1) == [b"late"], "the dead letters"


def test_shovel_is_no_use(cluster):
    """A shovel that publishes during a split brain does not make its node win, and its messages are republished."""
    a, b = pair(cluster)
    source = cluster.node("source", *cluster.configured("loopback_users = none")).start()
    source.declare(queue="in", durable=True)
    bridge = a.host.rpartition(".")[0] + ".254"
    shovels.shovel(a, "s", src_uri=f"amqp://guest:guest@{bridge}:{source.port}", src_queue="in", dest_queue="m")
    shovels.await_state(a, "s", "running")
    publisher, sent = confirming(source.channel()), []

    def has_shovelled():
        """Each side may run the shovel, so a message can arrive on either."""
        sent.append(b"%d" % len(sent))
        publisher.publish_confirmed("in", sent[-1], **PERSISTENT)
        return depth(a, "m")

    with split_won_by(b, a):
        wait_for(has_shovelled, what="the shovel publishes on a")
        b.ctl("add_user", "new", "secret")
    reader, received = b.channel(), set()
    wait_for(lambda: received.update(reader.drain("m")) or received == set(sent), what="all messages arrive")


def test_unused_queues_wait_for_the_clients_of_the_loser(cluster):
    """Durable auto-delete and x-expires queues outlast their closed consumers by 30 s after a split brain."""
    a, b = pair(cluster)
    queues = {"auto": {"auto_delete": True}, "expiring": {"arguments": {"x-expires": 1000}}}
    for queue, declaration in queues.items():
        for name in (f"{queue} resumed", f"{queue} abandoned"):
            consumer = b.channel()
            consumer.call("queue.declare", queue=name, durable=True, **declaration)
            consumer.consume(name)
            fill(b, BODIES, name)
    with split(a, b):
        fill(a, BODIES)
        before_the_end = time.monotonic()
    consumer.expect_connection_error(320)
    time.sleep(max(0, before_the_end + GRACE_S * 2 / 3 - time.monotonic()))  # the clients need this long to reconnect
    for queue in queues:
        resumed = b.channel()
        resumed.consume(f"{queue} resumed")
        resumed.expect_bodies(*BODIES)
    assert len(a.queues()) == 5, "the queues during the grace period"
    wait_for(lambda: a.queues() == ["auto resumed", "expiring resumed", "m"], GRACE_S + WITHIN, "the abandoned queues are deleted")
