"""One channel of a connection, with shorthand for what most tests need."""

from tests.support.amqp import methods
from tests.support.amqp.expectations import QUIET, WITHIN, Failure, check_error, unique
from tests.support.amqp.frames import BODY, frame_bytes, header_bytes, method_bytes


class Channel:
    def __init__(self, connection, number):
        self.connection = connection
        self.number = number

    def send(self, name, **arguments):
        self.connection.send_method(self.number, name, **arguments)

    def call(self, name, **arguments):
        """Sends a method and returns its -ok."""
        self.send(name, **arguments)
        return self.expect(f"{name}-ok")

    def next(self, within=WITHIN, waiting_for="a method"):
        return self.connection.next_on(self.number, within, waiting_for)

    def expect(self, name, within=WITHIN):
        return self.connection.expect(name, self.number, within)

    def expect_silence(self, seconds=QUIET):
        self.connection.expect_silence(self.number, seconds)

    def expect_channel_error(self, code, text=None, of=None, within=WITHIN):
        """Expects and answers channel.close with this code, text and (class, method), then reopens the channel."""
        check_error(self.next(within, f"channel error {code}"), "channel.close", code, text, of)
        self.send("channel.close-ok")
        self.call("channel.open")

    def expect_connection_error(self, code, text=None, of=None):
        self.connection.expect_connection_error(code, text, of)

    def expect_refusal(self, name, code, text=None, **arguments):
        """Sends a method that must fail with this channel error, which must name the method."""
        self.send(name, **arguments)
        self.expect_channel_error(code, text, methods.BY_NAME[name].id)

    def close(self):
        self.call("channel.close", reply_code=200, reply_text="bye")

    # Shorthand for what most tests need

    def queue(self, **declare):
        """Declares a queue, by default with a unique name, and returns its name."""
        declare.setdefault("queue", unique("q"))
        return self.call("queue.declare", **declare).queue

    def exchange(self, type, **declare):
        name = declare.setdefault("exchange", unique("x"))
        self.call("exchange.declare", type=type, **declare)
        return name

    def bind(self, queue, exchange, routing_key="", **arguments):
        self.call("queue.bind", queue=queue, exchange=exchange, routing_key=routing_key, arguments=arguments)

    def publish(self, routing_key="", body=b"", exchange="", mandatory=False, immediate=False, **properties):
        data = method_bytes(
            self.number,
            "basic.publish",
            exchange=exchange,
            routing_key=routing_key,
            mandatory=mandatory,
            immediate=immediate,
        ) + header_bytes(self.number, len(body), properties)
        size = self.connection.frame_max - 8
        frames = [frame_bytes(BODY, self.number, body[start : start + size]) for start in range(0, len(body), size)]
        self.connection.send(b"".join([data, *frames]))

    def publish_confirmed(self, *arguments, **options):
        """Publishes on a channel in confirm mode and waits for the ack."""
        self.publish(*arguments, **options)
        self.expect("basic.ack")

    def outcomes(self, count, within=WITHIN):
        """Returns the confirms of publishes 1 to `count`, in that order: True for ack, False for nack."""
        confirmed = {}
        while len(confirmed) < count:
            method = self.next(within, f"{count - len(confirmed)} confirms")
            if method.name not in ("basic.ack", "basic.nack"):
                raise Failure(f"{method} instead of a confirm")
            first = min(set(range(1, count + 1)) - set(confirmed)) if method.multiple else method.delivery_tag
            for number in range(first, method.delivery_tag + 1):
                confirmed.setdefault(number, method.name == "basic.ack")
        assert sorted(confirmed) == list(range(1, count + 1))
        return [confirmed[number] for number in sorted(confirmed)]

    def get(self, queue, no_ack=True):
        """Returns a message, or None if the queue is empty."""
        self.send("basic.get", queue=queue, no_ack=no_ack)
        method = self.next(waiting_for="basic.get-ok")
        if method.name not in ("basic.get-ok", "basic.get-empty"):
            raise Failure(f"{method} instead of a reply to basic.get")
        return method if method.name == "basic.get-ok" else None

    def drain(self, queue):
        """Removes all messages from the queue and returns their bodies."""
        return [message.body for message in iter(lambda: self.get(queue), None)]

    def consume(self, queue, **options):
        return self.call("basic.consume", queue=queue, **options).consumer_tag

    def expect_bodies(self, *bodies):
        """Expects deliveries with these bodies and returns them."""
        messages = [self.expect("basic.deliver") for _ in bodies]
        assert [message.body for message in messages] == list(bodies)
        return messages

    def exists(self, kind, name):
        """Returns whether a passive declare of this queue or exchange succeeds. Reopens the channel if not."""
        self.send(f"{kind}.declare", passive=True, **{kind: name})
        reply = self.next(waiting_for=f"{kind}.declare-ok")
        if reply.name == f"{kind}.declare-ok":
            return True
        check_error(reply, "channel.close", 404, f"no {kind} '{name}' in vhost '/'", None)
        self.send("channel.close-ok")
        self.call("channel.open")
        return False

    def ready(self, queue):
        """Returns the number of ready messages, which may not include unconfirmed publishes yet."""
        return self.call("queue.declare", queue=queue, passive=True).message_count
