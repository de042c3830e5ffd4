"""The rows and columns of the table, the files of its results, and the rule by which it fails."""

import dataclasses
import json

from tests.support.paths import ROOT

RESULTS = ROOT / "build/everyday-events"


@dataclasses.dataclass
class QueueType:
    name: str
    arguments: dict
    is_replicated: bool = True
    nearest: str = ""  # if RabbitMQ lacks this type: the one to compare it with


QUEUE_TYPES = [
    QueueType("classic", {}, is_replicated=False),
    QueueType("mirrored", {}),  # by a policy
    QueueType("quorum", {"x-queue-type": "quorum"}),
    QueueType("stream", {"x-queue-type": "stream"}),
    QueueType("partitioned", {"x-partitions": 3}, is_replicated=False, nearest="classic"),
    QueueType("delayed", {"x-queue-type": "quorum"}, nearest="quorum"),  # behind a delayed exchange
]


@dataclasses.dataclass(frozen=True)
class Shape:
    """The nodes of a cluster, by their names. Node a is always a disc node."""

    name: str
    title: str
    nodes: str
    ram_nodes: str = ""

    @property
    def is_pair(self):
        return len(self.nodes) == 2


SHAPES = [
    Shape("three-disc", "Three disc nodes", "abc"),
    Shape("disc-ram-ram", "One disc node and two ram nodes", "abc", "bc"),
    Shape("disc-disc", "Two disc nodes", "ab"),
    Shape("disc-ram", "One disc node and one ram node", "ab", "b"),
]

# The node of the clients, and that of the queue's owner. Events affect node 0; node -1 is the last one.
PLACEMENTS = {
    "owner affected": (1, 0),
    "clients affected": (0, 1),
    "both affected": (0, 0),
    "neither affected": (1, -1),
}

COLUMNS = {
    "lost": "confirmed messages that were not delivered",
    "missing": "messages without confirms that were not delivered",
    "unanswered": "RPC requests without a reply, and publishes that got neither an ack nor a nack",
    "nacks": "publishes that the broker refused",
    "closed": "channels and connections that the broker closed",
    "cancelled": "consumers that the broker cancelled",
    "stuck": "clients that did not work again after the event",
    "repeated": "further deliveries of a message without the flag `redelivered`",
    "redelivered": "further deliveries of a message with that flag",
}
FORBIDDEN = ("lost", "stuck")
COMPARED = ("missing", "unanswered", "nacks", "closed", "cancelled")
OWNER_DOWN = "is down or inaccessible"


@dataclasses.dataclass
class Outcome:
    """What the clients of one queue saw during one event."""

    queue_type: str
    placement: str
    was_away: bool  # the only replica of the queue, or of a partition, was on a node that stopped, or all nodes were down
    counts: dict  # by column
    published: int = 0
    longest_waits_s: dict = dataclasses.field(default_factory=dict)  # by the class of the client
    errors: list = dataclasses.field(default_factory=list)  # the texts with which the broker closed channels


def total(outcomes, column):
    return sum(outcome.counts.get(column, 0) for outcome in outcomes)


def row(kind, warren, rabbitmq):
    """Returns Warren's outcomes for this queue type, and those of RabbitMQ to compare them with."""
    return (
        [outcome for outcome in warren if outcome.queue_type == kind.name],
        [outcome for outcome in rabbitmq if outcome.queue_type == (kind.nearest or kind.name)],
    )


def is_deliberate(column, warren):
    """Whether all of Warren's count is its refusal of a queue whose only replica is on a crashed node; page.py says why."""

    def was_refused(outcome):
        return outcome.was_away and outcome.errors and all(OWNER_DOWN in error for error in outcome.errors)

    return column in ("closed", "cancelled") and all(was_refused(one) for one in warren if one.counts.get(column))


def is_wrong(column, warren, rabbitmq):
    return is_worse(column, warren, rabbitmq) and not is_deliberate(column, warren)


def is_worse(column, warren, rabbitmq):
    """Compares one cell.

    The counts of a queue that was away grow with the time that its node needs to start, so it only matters whether
    they are zero. They are no excuse for a queue that stayed.
    """
    if column not in COMPARED:
        return column in FORBIDDEN and total(warren, column) > 0

    def count(outcomes, was_away):
        found = total([outcome for outcome in outcomes if outcome.was_away == was_away], column)
        return min(found, 1) if was_away else found

    return any(count(warren, was_away) > count(rabbitmq, was_away) for was_away in (False, True))


def wrong_cells(warren, rabbitmq, columns=tuple(COLUMNS)):
    """Yields a line for each cell of one event in which Warren is worse, in these columns."""
    for kind in QUEUE_TYPES:
        ours, theirs = row(kind, warren, rabbitmq)
        for column in columns:
            if is_wrong(column, ours, theirs):
                yield f"{kind.name}: {column}: Warren {explain(ours, column)}, RabbitMQ {explain(theirs, column)}"


def explain(outcomes, column):
    parts = [f"{one.placement}: {one.counts[column]}" for one in outcomes if one.counts.get(column)]
    if column == "closed":
        parts += sorted({error for outcome in outcomes for error in outcome.errors})
    return f"{total(outcomes, column)} ({'; '.join(parts)})" if parts else "0"


def load(directory, broker, shape):
    """Returns the recorded outcomes of a broker on this shape, by the name of the event."""
    path = directory / f"{broker}-{shape.name}.json"
    events = json.loads(path.read_text()) if path.exists() else {}
    return {event: [Outcome(**fields) for fields in outcomes] for event, outcomes in events.items()}


def record(directory, broker, shape, event, outcomes):
    """Replaces the outcomes of this event, and keeps those of the other events."""
    events = load(directory, broker, shape) | {event: outcomes}
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"{broker}-{shape.name}.json").write_text(json.dumps(events, default=dataclasses.asdict, indent=1))
