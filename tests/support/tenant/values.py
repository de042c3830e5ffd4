"""Well-formed values at and beyond the limits of the product. The names of arguments and policy keys come from its own tables."""

from tests.support.amqp.codec import Typed

QUEUES = [f"q{number}" for number in range(10)]
EXCHANGES = [f"x{number}" for number in range(5)]
BUILT_IN_EXCHANGES = ["", "amq.fanout", "amq.topic", "amq.headers"]

_TEN_YEARS_MS = 315_360_000_000
_USUAL_INTEGERS = [1, 2, 3, 5, 20, 100, 1000]
_EDGES = [0, 1 << 7, 1 << 8, 1 << 16, 1 << 31, 1 << 32, _TEN_YEARS_MS, (1 << 63) - 2, -(1 << 31), 1 - (1 << 63)]
_TEXT_BYTES = [0, 1, 127, 128, 129, 254, 255, 256, 257, 4096, 65_536]
# Around the size from which a body is shared, a chunk, and a frame.
_BODY_BYTES = [0, 1, 100, 100, 100, 4000, 4095, 4096, 4097, 65_536, 131_064, 131_065, 300_000]
HEADERS = ["CC", "BCC", "x-delay", "x-death", "x-partition-key", "x-delivery-count", "x-stream-offset",
            "x-stream-filter-value", "x-first-death-queue", "x-received-from", "x-match", "hash"]  # fmt: skip
_CONSUMER_ARGUMENTS = ["x-priority", "x-stream-offset", "x-stream-filter", "x-cancel-on-ha-failover", "x-consumer-timeout"]


class Values:
    """Most values are valid, because an invalid one is refused at the edge and tests nothing behind it."""

    def __init__(self, random, known_keys):
        self.random, self.known_keys = random, known_keys
        self.exchange_types = sorted({kind for row in known_keys["exchange"] for kind in row["types"]})

    def one_in(self, count):
        return self.random.randrange(count) == 0

    def queue(self):
        return self.random.choice(QUEUES)

    def exchange(self):
        return self.random.choice(EXCHANGES + BUILT_IN_EXCHANGES)

    def integer(self):
        if self.one_in(2):
            return self.random.choice(_USUAL_INTEGERS)
        return self.random.choice(_EDGES) + self.random.choice((-1, 0, 1))

    def text(self, bytes_max=None):
        if not self.one_in(3):
            return self.random.choice([*QUEUES, *EXCHANGES, *BUILT_IN_EXCHANGES, "#", "*.#", "1", "1s", "first"])
        size = self.random.choice([size for size in _TEXT_BYTES if bytes_max is None or size <= bytes_max])
        pattern = self.random.choice(["k", ".", "#.", "9", "\0", "'"])
        return (pattern * size)[:size]

    def key(self):
        return self.text(255)

    def anything(self, depth=0):
        """A value of any type that JSON has too."""
        makers = [self.integer, self.text, lambda: self.one_in(2), lambda: None, lambda: self.integer() / 3]
        if depth < 2:
            makers.append(lambda: [self.anything(depth + 1) for _ in range(self.random.randrange(4))])
            makers.append(lambda: {self.key(): self.anything(depth + 1) for _ in range(self.random.randrange(4))})
        return self.random.choice(makers)()

    def nested(self):
        """A table at about the greatest depth that may be decoded."""
        value = {}
        for _ in range(self.random.choice((61, 62, 63, 64))):
            value = {"n": value}
        return value

    def value_for(self, row):
        if self.one_in(25):
            return self.anything()
        if row["choices"]:
            return self.random.choice(row["choices"])
        makers = {"integer": self.integer, "text": self.text, "boolean": lambda: self.one_in(2)}
        return makers.get(row["value"], self.anything)()

    def keys_of(self, table, kind=None):
        """Some rows of one of the product's tables, with values."""
        rows = [row for row in self.known_keys[table] if kind is None or kind in row["types"]]
        chosen = self.random.sample(rows, min(len(rows), self.random.randrange(4)))
        return {row["name"]: self.value_for(row) for row in chosen}

    def queue_arguments(self):
        kind = self.random.choice(["classic", "classic", "quorum", "quorum", "stream"])
        arguments = self.keys_of("queue", kind) | {"x-queue-type": kind}
        # Dead letters are where the arguments of one queue meet those of another.
        if kind != "stream" and self.one_in(2):
            cause = self.random.choice([{"x-message-ttl": self.random.choice((0, 5))}, {"x-max-length": 1}, {}])
            key = {"x-dead-letter-routing-key": self.text()} if self.one_in(2) else {}
            arguments |= cause | key | {"x-dead-letter-exchange": self.exchange()}
        return arguments

    def exchange_declaration(self):
        kind = self.random.choice(self.exchange_types)
        required = {"x-delayed-type": self.random.choice(self.exchange_types)} if kind == "x-delayed-message" else {}
        return kind, required | self.keys_of("exchange", kind)

    def headers(self):
        headers = {self.random.choice(HEADERS): self.anything() for _ in range(self.random.randrange(3))}
        for name in {"CC", "BCC"} & set(headers):
            headers[name] = [self.text() for _ in range(self.random.randrange(3))]
        if self.one_in(10):
            death = {name: self.anything() for name in ("count", "time", "routing-keys", "exchange")}
            headers["x-death"] = [death | {"queue": self.text(), "reason": "expired"}]
        if self.one_in(40):
            headers["deep"] = self.nested()
        return headers

    def properties(self):
        optional = {
            "headers": self.headers,
            "priority": lambda: self.random.choice((0, 1, 5, 255)),
            "expiration": lambda: str(abs(self.integer())),
            "reply_to": self.key,
            "message_id": self.key,
            "timestamp": lambda: abs(self.integer()),
        }
        chosen = {name: make() for name, make in optional.items() if self.one_in(4)}
        return chosen | {"delivery_mode": self.random.choice((1, 2))}

    def body(self):
        return self.random.randbytes(16).ljust(max(_BODY_BYTES), b".")[: self.random.choice(_BODY_BYTES)]

    def consumer_arguments(self):
        if self.one_in(2):
            return {}
        value = Typed("T", abs(self.integer())) if self.one_in(8) else self.random.choice((self.integer, self.text))()
        return {self.random.choice(_CONSUMER_ARGUMENTS): value}
