"""Events of a cluster with many queues, as the clients of the nodes that keep serving see them."""

import signal
import time

from tests.bench.worst_case.client import Client, method, publish
from tests.bench.worst_case.measuring import Observed
from tests.bench.worst_case.requests_table import VHOST
from tests.support.waiting import wait_for

BACKLOG = 1_000_000  # messages; more than the default of queue_hot_memory holds


def add_vhost(a):
    a.node.ctl("add_vhost", VHOST)
    a.node.ctl("set_permissions", "-p", VHOST, "guest", ".*", ".*", ".*")


def wait_long(condition, what):
    wait_for(lambda: time.sleep(0.3) or condition(), 900, what)


def joining(cluster, name, a):
    return Observed(cluster, name, "--join", f"localhost:{a.node.cluster_port}")


def declare_exclusive(node, count):
    """Returns the clients, with which the queues end."""
    clients = [Client(node.port, VHOST) for _ in range(10)]
    for first in range(0, count, 2000):
        # Each channel has one declaration in progress.
        client = clients[first // 2000 % len(clients)]
        channels = range(2, 102)
        client.send(
            b"".join(method("channel.open", number) for number in channels) if first < 2000 * len(clients) else b""
        )
        names = range(first, min(count, first + 2000))
        client.run(
            b"".join(
                method("queue.declare", channels[i % 100], queue=f"q{i}", exclusive=True, nowait=True) for i in names
            )
        )
    return clients


def import_durable(a, count):
    return a.http("POST", f"/api/definitions/{VHOST}", {"queues": [{"name": f"q{i}"} for i in range(count)]})


def kill(lost):
    lost.bystander.kill()
    lost.node.kill()


def exclusive_queues(table, cluster, count):
    a = Observed(cluster, "a").start()
    b, c = (joining(cluster, name, a).start() for name in "bc")
    add_vhost(a)
    clients = []

    def declare():
        clients.extend(declare_exclusive(c.node, count))
        wait_long(lambda: a.queues() >= count, "all queues are declared")

    def lose_node():
        kill(c)
        wait_long(lambda: a.queues() < 10, "the queues are deleted")

    table.measure("three nodes: declaring exclusive queues on one node", [a, b], declare)
    table.optional("three nodes: `list_queues` on another node", [a, b, c], lambda: a.ctl("list_queues", "-p", VHOST))
    table.measure("three nodes: the node with the exclusive queues fails", [a, b], lose_node)


def first_join(table, cluster, count):
    """A single node does not log exclusive queues, so the first node that joins needs a snapshot of them."""
    a = Observed(cluster, "a").start()
    add_vhost(a)
    clients = declare_exclusive(a.node, count)
    wait_long(lambda: a.queues() >= count, "all queues are declared")
    b = Observed(cluster, "b")
    b.node.start()

    def join():
        b.node.ctl("stop_app")
        b.node.ctl("join_cluster", a.node.name)
        b.node.ctl("start_app", within=600)
        wait_long(lambda: b.queues() >= count, "the new node has all queues")

    table.measure("a second node runs `join_cluster`, measured on the first", [a], join)
    b.observe()
    c = joining(cluster, "c", a)
    table.measure("a third node joins, measured on the other two", [a, b], lambda: c.node.start(within=600) and None)
    c.observe()
    c.node.freeze()
    wait_long(lambda: a.node.running() == "ab", "the frozen node is down")
    for client in clients:
        client.drop()
    wait_long(lambda: a.queues() < 10, "the queues are deleted")
    clients = declare_exclusive(a.node, count)
    wait_long(lambda: a.queues() >= count, "all queues are declared")

    def thaw():
        c.node.process.send_signal(signal.SIGCONT)
        wait_long(lambda: a.node.running() == "abc", "the frozen node is back")

    table.measure("a previously frozen node catches up, measured on that node", [c], thaw)


def mirrored_queues(table, cluster, count):
    a = Observed(cluster, "a").start()
    b, c = (joining(cluster, name, a).start() for name in "bc")
    add_vhost(a)

    def await_replicas(replicas):
        def are_in_sync(name):
            return len(a.get(f"/api/queues/{VHOST}/{name}").get("synchronised_slave_nodes", [])) == replicas - 1

        wait_long(
            lambda: all(are_in_sync(f"q{i}") for i in range(count - 1, 0, -count // 10)), "the mirrors are in sync"
        )

    def mirror():
        a.node.ctl("set_policy", "-p", VHOST, "ha", "", '{"ha-mode":"all"}', within=900)
        await_replicas(3)

    def lose(lost, how):
        how(lost)
        wait_long(lambda: a.node.running() == "abc".replace(lost.node.short, ""), "the node is down")
        await_replicas(2)

    def restart(lost):
        lost.node.start(within=600)
        await_replicas(3)

    def stop(lost):
        lost.bystander.kill()
        lost.node.process.terminate()
        lost.node.process.wait(600)

    table.measure("three nodes: importing durable queues", [a, b, c], lambda: import_durable(c, count))
    table.measure("three nodes: setting a policy that mirrors all queues", [a, b, c], mirror)
    for words in (
        ["sync_queue"],
        ["cancel_sync_queue"],
        ["sync_state"],
        ["verify_queue"],
        ["transfer_queue", a.node.name],
    ):
        command = [words[0], "-p", VHOST, "q0", *words[1:]]
        table.optional(f"`warrenctl {words[0]}`", [a, b, c], lambda command=command: a.ctl(*command), is_routine=True)
    action = ("POST", f"/api/queues/{VHOST}/q0/actions", {"action": "sync"})
    table.optional("`POST /api/queues/{vhost}/{queue}/actions`", [a, b, c], lambda: a.http(*action), is_routine=True)
    table.end_routine()
    table.measure("three nodes: the owner of all mirrored queues fails", [a, b], lambda: lose(c, kill))
    table.measure("three nodes: the former owner returns as a mirror", [a, b], lambda: restart(c))
    table.measure("three nodes: the former owner shuts down gracefully", [a, b], lambda: lose(c, stop))
    table.measure(
        "two of three nodes: `forget_cluster_node`",
        [a, b],
        lambda: a.ctl("forget_cluster_node", "--accept-loss", c.node.name),
    )
    table.measure("two nodes: `delete_vhost`", [a, b], lambda: b.ctl("delete_vhost", VHOST))


def mirrored_backlog(table, cluster, _count):
    """A change of the owner hands over all messages that are in memory, so empty messages make it most expensive."""
    a = Observed(cluster, "a").start()
    b, c = (joining(cluster, name, a).start() for name in "bc")
    add_vhost(a)
    a.node.ctl("set_policy", "-p", VHOST, "ha", "", '{"ha-mode":"all","ha-sync-mode":"automatic"}')

    def await_in_sync(owner, mirrors):
        def is_in_sync():
            queue = b.get(f"/api/queues/{VHOST}/backlog")
            return (queue["node"], len(queue.get("synchronised_slave_nodes", []))) == (owner.node.name, mirrors)

        wait_long(is_in_sync, "the mirrors are in sync")

    def transfer(to):
        error = b.ctl("transfer_queue", "-p", VHOST, "backlog", to.node.name)
        await_in_sync(to, 2)
        return error

    client = Client(a.node.port, VHOST)
    client.run(method("queue.declare", queue="backlog", durable=True, nowait=True))
    await_in_sync(a, 2)
    for _ in range(BACKLOG // 10_000):
        client.run(publish("", "backlog") * 10_000)
    for to in (b, c, a):
        what = f"three nodes: moving a mirrored queue with {BACKLOG:,} empty messages to node {to.node.short}"
        table.measure(what, [a, b, c], lambda to=to: transfer(to))
