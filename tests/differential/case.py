"""A request that both brokers get."""

import dataclasses

NO_BODY = b""


@dataclasses.dataclass(frozen=True)
class Case:
    request: str  # "PUT queues/v/new"; a path without a leading slash is below /api/
    body: object = NO_BODY  # bytes are sent as they are, other values as JSON
    note: str = ""  # what distinguishes it from other cases with this request
    user: str = "guest"  # whose password is the name; empty: no login
    headers: dict = dataclasses.field(default_factory=dict)
    # What is prepared before the request, and observed after it; the definitions are observed after every change.
    uses_messages: bool = False  # those in the queues `q` and `dead` of the vhost `v`
    uses_connection: bool = False  # one of the user `manager`, whose name replaces NEW_CONNECTION in the path
    login_afterwards: str = ""  # "user:password"
    typed_fields: tuple = ()  # keep their type in the variants, because RabbitMQ would store an object that it cannot delete

    @property
    def method(self):
        return self.request.split()[0]

    @property
    def target(self):
        path = self.request.split()[1]
        return path if path.startswith("/") else f"/api/{path}"

    @property
    def name(self):
        return f"{self.request}: {self.note}" if self.note else self.request

    @property
    def may_change(self):
        return self.method not in ("GET", "HEAD", "OPTIONS") or "aliveness-test" in self.request

    @property
    def wakes_channels(self):
        """RabbitMQ's old health check asks each channel, which then has no `idle_since` for some seconds."""
        return "healthchecks/node" in self.request

    def but(self, note, **changes):
        return dataclasses.replace(self, note=note, **changes)
