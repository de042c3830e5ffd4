"""A client of the gRPC port. It has no thread: it reads, and acknowledges pushes, only while a scenario waits on it."""

import collections
import contextlib
import select
import socket
import struct
import time

import h2.config
import h2.connection
import h2.events
import h2.settings

from tests.support.registry.payloads import (
    GROUP,
    STREAM,
    UNARY,
    WINDOW_MAX,
    encode,
    instance,
    ports_of,
    request_headers,
    take_messages,
)
from tests.support.waiting import WITHIN, wait_for

OFFSET = 1000  # of the gRPC port from the HTTP port
SETUP = {"clientVersion": "scenario", "tenant": "", "labels": {"module": "naming", "source": "sdk"}, "abilityTable": {}}
RESPONSES = {
    "PersistentInstanceRequest": "InstanceResponse",
    "ServiceQueryRequest": "QueryServiceResponse",
    "ConfigBatchListenRequest": "ConfigChangeBatchListenResponse",
}


def response_kind(kind):
    return RESPONSES.get(kind, kind.replace("Request", "Response"))


def is_unavailable(response):
    """The client should ask another node."""
    return response.kind == "ErrorResponse" and response.code not in (302, 400, 403, 502)


class Grpc:
    """One connection. `token` True is that of guest; `tls` is a context for the node's `tls_port`."""

    def __init__(self, node, token=True, namespace="", set_up=True, tls=None):
        self.token, self.namespace = node.token if token is True else token, namespace
        self.socket = socket.create_connection(
            (node.address, (node.tls_port if tls else node.registry_port) + OFFSET), WITHIN
        )
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket, self.scheme = (tls.wrap_socket(self.socket), "https") if tls else (self.socket, "http")
        node.cluster.sockets.append(self.socket)
        self.buffers, self.headers = collections.defaultdict(bytearray), collections.defaultdict(dict)
        self.ended, self.pushes, self.push_stream, self.is_closed, self.pongs = set(), [], None, False, 0
        self.h2 = h2.connection.H2Connection(h2.config.H2Configuration(header_encoding="utf-8"))
        self.h2.initiate_connection()
        self.h2.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: WINDOW_MAX})
        self.h2.increment_flow_control_window(WINDOW_MAX - 65535)
        if set_up:
            self.set_up()

    def set_up(self):
        assert self.call("ServerCheckRequest")["connectionId"]
        self.push_stream = self.open(STREAM)
        self.write(self.push_stream, encode("ConnectionSetupRequest", SETUP))
        self.until(lambda: self.pushed("SetupAckRequest"), "the set-up is acknowledged")

    # Transport

    def open(self, path=UNARY):
        stream = self.h2.get_next_available_stream_id()
        self.h2.send_headers(stream, request_headers(path, self.scheme))
        return stream

    def write(self, stream, data, end=False):
        """Stops when the node ends the stream."""
        data = memoryview(data)
        while not self.is_over(stream):
            room = min(self.h2.local_flow_control_window(stream), self.h2.max_outbound_frame_size)
            self.h2.send_data(stream, bytes(data[:room]), end_stream=end and len(data) <= room)
            self.flush()
            if not (data := data[room:]):
                return
            self.until(lambda: self.is_over(stream) or self.h2.local_flow_control_window(stream), "the window opens")

    def flush(self):
        with contextlib.suppress(ConnectionError):  # `receive` finds the end, after the bytes before it
            self.socket.sendall(self.h2.data_to_send())

    def receive(self, within=0.0):
        """Handles the bytes that have come, or the first that come in time."""
        if self.is_closed or not select.select([self.socket], [], [], within)[0]:
            return
        data = b""
        with contextlib.suppress(ConnectionError):
            data = self.socket.recv(1 << 20)
        self.is_closed = not data
        events = self.h2.receive_data(data)
        for event in events:
            self.on_event(event)
        for push in take_messages(self.buffers[self.push_stream]):
            self.pushes.append(push)
            if push.kind != "SetupAckRequest" and not self.is_over(self.push_stream):
                self.write(
                    self.push_stream,
                    encode(response_kind(push.kind), {"requestId": push["requestId"], "resultCode": 200}),
                )
        self.flush()

    def on_event(self, event):
        if isinstance(event, h2.events.DataReceived):
            self.buffers[event.stream_id] += event.data
        elif isinstance(event, (h2.events.ResponseReceived, h2.events.TrailersReceived)):
            self.headers[event.stream_id].update(event.headers)
        elif isinstance(event, (h2.events.StreamEnded, h2.events.StreamReset)):
            self.ended.add(event.stream_id)
        elif isinstance(event, h2.events.ConnectionTerminated):
            self.is_closed = True
        elif isinstance(event, h2.events.PingAckReceived):
            self.pongs += 1

    def is_over(self, stream):
        return self.is_closed or stream in self.ended

    def until(self, condition, what, within=WITHIN):
        deadline = time.monotonic() + within
        while not (value := condition()):
            if self.is_closed:
                raise ConnectionError(
                    f"the connection was closed before this: {what}; the last pushes: {self.pushes[-2:]}"
                )
            assert time.monotonic() < deadline, f"not within {within} s: {what}; the last pushes: {self.pushes[-2:]}"
            self.receive(0.1)
        return value

    def await_close(self, within=WITHIN):
        self.until(lambda: self.is_over(self.push_stream), "the node ends the connection", within)

    def close(self, reset=False):
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", reset, 0))
        self.socket.close()

    # Requests

    def send_bytes(self, data):
        stream = self.open()
        self.write(stream, data, end=True)
        return stream

    def send(self, kind, **body):
        """Returns the stream, without waiting for the response."""
        return self.send_bytes(encode(kind, body, self.token))

    def response(self, stream):
        self.until(lambda: stream in self.ended, "a response comes")
        expected = {":status": "200", "content-type": "application/grpc", "grpc-status": "0"}
        assert expected.items() <= self.headers[stream].items(), f"the headers of a response: {self.headers[stream]}"
        (message,) = take_messages(self.buffers.pop(stream))
        return message

    def once(self, kind, **body):
        return self.response(self.send(kind, **body))

    def call(self, kind, code=200, **body):
        """Repeats the request while the node is unavailable, as clients do.

        Checks the type of the response, and its code.
        """
        attempts = []

        def is_answered():
            attempts.append(self.once(kind, **body))
            return not is_unavailable(attempts[-1])

        wait_for(is_answered, what=f"the node is available for {kind}")
        assert attempts[-1].kind == response_kind(kind), f"{attempts[-1]}"
        assert attempts[-1].code == (code or attempts[-1].code), f"{attempts[-1]}"
        return attempts[-1]

    # Services

    def service(self, name, **more):
        return {"namespace": self.namespace, "groupName": GROUP, "serviceName": name, **more}

    def register(self, name, port, code=200, action="registerInstance", **more):
        kind = "InstanceRequest" if more.get("ephemeral", True) else "PersistentInstanceRequest"
        assert (
            self.call(kind, code, **self.service(name, type=action, instance=instance(port, **more))).get(
                "type", action
            )
            == action
        )
        return self

    def deregister(self, name, port, **more):
        return self.register(name, port, action="deregisterInstance", **more)

    def batch(self, name, ports, code=200, **more):
        instances = [instance(port, **more) for port in ports]
        self.call("BatchInstanceRequest", code, **self.service(name, type="batchRegisterInstance", instances=instances))
        return self

    def query(self, name, **more):
        return self.call("ServiceQueryRequest", **self.service(name, **more))["serviceInfo"]

    def ports(self, name, **more):
        return ports_of(self.query(name, **more))

    def subscribe(self, name, **more):
        """Waits for the first push."""
        count = len(self.lists(name))
        self.call("SubscribeServiceRequest", **self.service(name, subscribe=True, **more))
        self.until(lambda: len(self.lists(name)) > count, "a push follows the subscription")
        return self

    def pushed(self, kind):
        return [push for push in self.pushes if push.kind == kind]

    def lists(self, name):
        return [
            push["serviceInfo"]
            for push in self.pushed("NotifySubscriberRequest")
            if push["serviceInfo"]["name"] == name
        ]

    def await_list(self, name, wanted, view=ports_of, within=WITHIN):
        """Waits until the view of the latest push is as wanted. Returns that push."""
        self.until(
            lambda: [view(one) for one in self.lists(name)[-1:]] == [wanted],
            f"{name} is pushed as {wanted!s:.200}",
            within,
        )
        return self.lists(name)[-1]

    def check_always_listed(self, name, *ports):
        """Checks that every push has had these instances, and as healthy ones."""
        for one in self.lists(name):
            missing = set(ports) - {host["port"] for host in one["hosts"] if host["healthy"]}
            assert not missing, f"a push of {name} lacks the healthy instances {sorted(missing)}"

    # Values

    def key(self, name, **more):
        return {"tenant": self.namespace, "group": GROUP, "dataId": name, **more}

    def publish(self, name, content, code=200, **more):
        return self.call("ConfigPublishRequest", code, **self.key(name, content=content, **more))

    def value(self, name):
        """None: the value is absent."""
        response = self.call("ConfigQueryRequest", None, **self.key(name))
        assert response.code in (200, 300), response
        return response["content"] if response.code == 200 else None

    def listen(self, name, md5="", listen=True):
        """Returns the keys whose MD5 differs."""
        return self.call("ConfigBatchListenRequest", listen=listen, configListenContexts=[self.key(name, md5=md5)])[
            "changedConfigs"
        ]

    def notices(self, name):
        return [push for push in self.pushed("ConfigChangeNotifyRequest") if push["dataId"] == name]

    def await_notice(self, name, count=1):
        return self.until(lambda: self.notices(name)[count - 1 :], f"change {count} of {name} is pushed")[0]
