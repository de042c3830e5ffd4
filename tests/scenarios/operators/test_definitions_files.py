"""Definitions files of Warren and a real RabbitMQ, in both directions."""

import json

import pytest

from tests.support.amqp.frames import plain_response
from tests.support.migration.definitions import ALGORITHMS, PASSWORD, a_shop
from tests.support.operated import operated, request
from tests.support.rabbitmq import RabbitMQ
from tests.support.waiting import wait_for


def exported(broker):
    status, definitions = request(broker.http_port, "definitions")
    assert status == 200, "the status of the export"
    return definitions


def comparable(definitions):
    """Returns the sorted definitions without those that every cluster has for itself, and without the default queue
    type."""
    for queue in definitions["queues"]:
        queue["arguments"].setdefault("x-queue-type", "classic")
    kinds = (
        "users",
        "vhosts",
        "permissions",
        "topic_permissions",
        "parameters",
        "policies",
        "queues",
        "exchanges",
        "bindings",
    )
    return {kind: sorted(definitions[kind], key=lambda one: json.dumps(one, sort_keys=True)) for kind in kinds}


@pytest.mark.checklist("management", 66, 137)
def test_definitions_move_from_and_to_rabbitmq(cluster):
    """RabbitMQ's definitions work in Warren with all passwords, and Warren's export restores them in RabbitMQ
    unchanged."""
    old = RabbitMQ(cluster)
    rabbit, b, c = operated(cluster)
    old.await_serving()
    assert request(old.http_port, "definitions", method="POST", body=a_shop())[0] == 204
    before = exported(old)

    file = cluster.directory / "definitions.json"
    file.write_text(json.dumps(before))
    rabbit.ctl("import_definitions", file)
    for user in ALGORITHMS:
        b.connect(vhost="shop", response=plain_response(user, PASSWORD)).close()
        c.ctl("authenticate_user", user, "wrong", exit_code=65)
    assert b.rows("list_vhost_limits", "-p", "shop") == {"max-queues": 9}, "the limits of the vhost"
    assert b.rows("list_user_limits", "--user", "md5") == {"max-connections": 5}, "the limits of a user"
    the_shop_works(b, c)

    saved = cluster.directory / "saved.json"
    c.ctl("export_definitions", saved)
    for path in ("vhosts/shop", "users/locked", *(f"users/{user}" for user in ALGORITHMS)):
        assert request(old.http_port, path, method="DELETE")[0] == 204, f"the status of DELETE {path}"
    assert request(old.http_port, "definitions", method="POST", body=json.loads(saved.read_text()))[0] == 204
    after = exported(old)
    for kind, definitions in comparable(before).items():
        assert comparable(after)[kind] == definitions, f"the {kind} in RabbitMQ"


def the_shop_works(node, other):
    """Publishes through the imported exchanges and bindings, and checks the policies."""
    channel = node.connect(vhost="shop", response=plain_response("sha256", PASSWORD)).channel()
    channel.call("confirm.select")
    channel.publish_confirmed("sale.shoes", b"shoes", exchange="sales", headers={"days": 3})
    assert other.queues("-p", "shop", columns=("name", "messages")) == [("orders.new", 1), ("späte/orders", 0)]
    channel.publish_confirmed("", b"late", exchange="sales", headers={"days": 3})
    wait_for(
        lambda: ("späte/orders", 1) in other.queues("-p", "shop", columns=("name", "messages")), what="the late order"
    )
    _, queue = request(other.http_port, "queues/shop/orders.new")
    assert (queue["policy"], queue["operator_policy"]) == ("mirrored", "most"), "the policies"
    channel.connection.close()
