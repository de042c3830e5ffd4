"""Checks of the feature level and the messages after an upgrade."""

import collections

from tests.support.mirrored import serves
from tests.support.waiting import wait_for

REPUBLISHED_WITHIN = 45.0  # seconds; a divergent message that was refused is offered again after 30


def feature_level(node):
    """Returns the committed level, and the short names of the nodes whose upgrade it waits for, such as (3, 'bc')."""
    status = node.status()
    return status["feature_level"], "".join(sorted(name.split("@")[0] for name in status["feature_level_waits_for"]))


def unavailable_features(node):
    return [row["name"] for row in node.rows("list_feature_flags") if row["state"] == "unavailable"]


def await_latest_level(node, above=0):
    """Waits until the cluster has committed the level of this node's version, which must be higher than `above`."""
    wait_for(lambda: node.ctl_code("enable_feature_flag", "all") == 0, what="all features are enabled")
    level, awaited = feature_level(node)
    assert level > above and not awaited, f"level {level} waits for '{awaited}'"


def check_contains(node, expected, may_return=()):
    """Consumes the queues until each has delivered its `expected` bodies, some of which may still be on their way.

    Only the bodies in `may_return` may arrive as well. They, and all duplicates, must be flagged as redelivered."""
    channel = node.channel()
    missing = {queue: set(bodies) for queue, bodies in expected.items()}
    unflagged = collections.Counter()

    def have_arrived():
        for queue in expected:
            while serves(channel, queue) and (message := channel.get(queue)):
                assert message.body in expected[queue] or message.body in may_return, f"{message.body} in '{queue}'"
                missing[queue].discard(message.body)
                unflagged[queue, message.body] += not message.redelivered
        return not any(missing.values())

    try:
        wait_for(have_arrived, REPUBLISHED_WITHIN, "all confirmed messages arrive")
    except AssertionError as error:
        lost = {queue: sorted(bodies) for queue, bodies in missing.items() if bodies}
        raise AssertionError(f"{error}; missing: {lost}") from None
    repeated = [(queue, body) for (queue, body), count in unflagged.items() if count > (body in expected[queue])]
    assert not repeated, "messages that came again without the redelivered flag"
    channel.connection.close()
