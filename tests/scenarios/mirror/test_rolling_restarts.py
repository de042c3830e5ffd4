"""Rolling restarts under load."""

import concurrent.futures

from tests.support.clients import confirming
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import await_mirrors, confirmed, drained, mirrored, queue_nodes
from tests.support.waiting import wait_for


def restarted(cluster, members, end):
    """Ends and restarts each node under load. Clients connect to the next node when their node ends."""
    history = History()
    turned = [members[turn:] + members[:turn] for turn in range(len(members))]
    workers = [Publisher(history, nodes, "m", number) for number, nodes in enumerate(turned)]
    workers += [Consumer(history, nodes, "m") for nodes in turned[:2]]
    for worker in workers:
        worker.start()
    wait_for(lambda: len(history.confirmed) > 200, what="messages flow")
    for node in members:
        end(node)
        node.process.wait(20)
        count = len(history.confirmed)
        wait_for(lambda count=count: len(history.confirmed) > count + 100, what=f"messages flow without {node.short}")
        node.start()
        cluster.await_running(*members)
        wait_for(lambda: len((queue_nodes(members[0]) or "   ")[2]) == len(members) - 1, what="all mirrors are in sync")
    publishers = [worker for worker in workers if isinstance(worker, Publisher)]
    consumers = [worker for worker in workers if isinstance(worker, Consumer)]
    for publisher in publishers:
        publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    for consumer in consumers:
        consumer.finish()
    history.check()
    assert drained(members[0]) == [], "the remaining messages"
    return history, consumers


def test_rolling_restart_under_load_loses_nothing(cluster):
    """A rolling restart of three nodes under load loses no message; clients of the stopped node reconnect."""
    members = mirrored(cluster)
    history, consumers = restarted(cluster, members, lambda node: node.ctl("stop"))
    assert sum(consumer.cancels for consumer in consumers) == 0, "cancels"
    assert history.reconnects <= 40, f"{history.reconnects} reconnects"


def test_rolling_kills_under_load_lose_nothing(cluster):
    """Three nodes that are killed and restarted one by one under load lose no message."""
    restarted(cluster, mirrored(cluster), lambda node: node.kill())


def test_failovers_are_not_noticed(cluster):
    """Clients of a surviving node get no nack and no duplicate when the owner is killed twice in a row."""
    members = mirrored(cluster)
    history = History()
    for turn in range(2):
        owner = next(node for node in members if node.short == queue_nodes(members[0])[0])
        others = [node for node in members if node is not owner]
        publisher = Publisher(history, others[:1], "m", turn, window=1000, rate=2000.0)
        publisher.start()
        count = len(history.confirmed)
        wait_for(lambda count=count: len(history.confirmed) > count + 200, what="messages flow")
        owner.kill()
        wait_for(lambda count=count: len(history.confirmed) > count + 600, what="messages flow again")
        publisher.finish()
        owner.start()
        cluster.await_running(*members)
        wait_for(lambda: len((queue_nodes(members[0]) or "   ")[2]) == 2, what="all mirrors are in sync")
    assert (history.nacked, history.reconnects, history.errors) == (0, 0, []), "nacks, reconnects and errors"
    assert drained(members[0]) == list(history.attempts), "the messages"


def test_stop_transfers_the_queues_of_all_shards(cluster):
    """While a node with three shards stops, no publish to one of its mirrored queues is rejected."""
    a, b, _ = mirrored(cluster, options=("--shards", "3"))
    queues = [f"m{number}" for number in range(6)]
    for queue in queues:
        a.declare(queue=queue, durable=True)
        await_mirrors(b, "a", "bc", queue=queue)
    publishers = {queue: confirming(b.channel()) for queue in queues}

    def publish_until_stopped(queue):
        while a.alive():
            publishers[queue].publish(queue, b"x", delivery_mode=2)
            assert confirmed(publishers[queue]), f"a publish to {queue} was rejected"

    with concurrent.futures.ThreadPoolExecutor(len(queues)) as pool:
        results = pool.map(publish_until_stopped, queues)
        a.stop()
        list(results)
