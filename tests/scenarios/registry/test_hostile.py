"""Invalid and abusive input. Meanwhile other clients are served, and the node's memory stays bounded."""

import contextlib
import os
import socket
import struct

from tests.support.clients import Traffic
from tests.support.registry.grpc_client import OFFSET, SETUP, Grpc
from tests.support.registry.http_client import CONFIGS, INSTANCE, Http, changed_keys
from tests.support.registry.nodes import single
from tests.support.registry.payloads import (
    BLOCKS,
    CONTINUATION,
    DATA,
    END_STREAM,
    GROUP,
    HEADERS,
    PING,
    RST_STREAM,
    STREAM,
    UNARY,
    encode,
    field,
    frame,
    framed,
    greeting,
    header_block,
    instance,
    opening,
    unary,
)
from tests.support.waiting import WITHIN, wait_for

CANCEL = struct.pack(">I", 8)
HEALTH_CHECK = encode("HealthCheckRequest", {})


@contextlib.contextmanager
def unharmed(node, growth_mb=20):
    """Checks the wait of an AMQP client, the instance of another client, and the growth of the peak of memory."""
    node.declare(queue="q", durable=True)
    provider, traffic, before = Grpc(node).register("bystander", 1), Traffic(node, "q"), node.memory()
    try:
        yield
        wait_for(lambda: traffic.published > 10 or traffic.error, what="messages flow")
    finally:
        traffic.stop.set()
    traffic.end()
    assert provider.ports("bystander") == [1]
    with open(f"/proc/{node.process.pid}/status") as status:
        peak = next(int(row.split()[1]) << 10 for row in status if row.startswith("VmHWM:"))
    assert peak - before < growth_mb << 20, f"the node has grown by {(peak - before) >> 20} MB"


def dial(node, offset=OFFSET):
    node.cluster.sockets.append(socket.create_connection((node.address, node.registry_port + offset), WITHIN))
    return node.cluster.sockets[-1]


def read_to_end(connection):
    data = b""
    with contextlib.suppress(ConnectionError):
        while more := connection.recv(1 << 16):
            data += more
    return data


def open_files(node):
    return len(os.listdir(f"/proc/{node.process.pid}/fd"))


def check_refused(client, stream):
    """The node may end the connection or the stream, or send an error."""
    client.until(lambda: client.is_over(stream), "the node refuses the request")
    if client.headers[stream].get("grpc-status") == "0":
        assert (response := client.response(stream)).code != 200, response


def test_invalid_messages_are_refused(cluster):
    """A length of 4 GB, the compressed flag, broken protobuf and a cut message are refused on either kind of stream."""
    node = single(cluster)
    invalid = [
        b"\1" + HEALTH_CHECK[1:],
        framed(b"\x12\xff\xff\xff\xff\x0f"),
        framed(b"\xff" * 30),
        framed(field(2, b"\x1a\x7fx")),
    ]
    with unharmed(node):
        for path in (UNARY, STREAM):
            client = Grpc(node, set_up=False)
            client.write(stream := client.open(path), b"\0\xff\xff\xff\xff" + bytes(20 << 20))
            check_refused(client, stream)
        for data in (*invalid, HEALTH_CHECK[:-1], b"", framed(b"")):
            client = Grpc(node)
            check_refused(client, client.send_bytes(data))
        for data in invalid:
            client = Grpc(node, set_up=False)
            client.write(stream := client.open(STREAM), data)
            check_refused(client, stream)
        client = Grpc(node)
        client.write(stream := client.open("/Other/method"), HEALTH_CHECK, end=True)
        check_refused(client, stream)
        for data in (b"GET / HTTP/1.1\r\nHost: h\r\n\r\n", b"\x16\3\1" + bytes(100)):
            (connection := dial(node)).sendall(data)
            read_to_end(connection)


def test_invalid_requests_leave_the_connection_open(cluster):
    """A request before the set-up gets 301, an unknown type 302, broken or deep JSON 502, and fields of other types
    400."""
    node = single(cluster)
    client = Grpc(node, set_up=False)

    def refusal(kind, body):
        response = client.response(client.send_bytes(encode(kind, body, client.token)))
        return response.kind, response.code

    assert refusal("ServiceQueryRequest", client.service("s")) == ("ErrorResponse", 301)
    client.set_up()
    client.register("s", 1)
    assert refusal("LockOperationRequest", {}) == ("ErrorResponse", 302)
    for text in (b"{", b"[]", b"\xff", b"[" * 50_000, b'{"a":' * 5000 + b"1" + b"}" * 5000):
        assert refusal("ConfigQueryRequest", text) == ("ErrorResponse", 502), f"the response to {text[:10]}"
    for wrong in (
        {"instance": 7},
        {"instance": {"ip": [], "port": {}}},
        {"instance": {"ip": "h", "port": 1e99}},
        {"serviceName": {}},
    ):
        assert refusal("InstanceRequest", client.service("s", type="registerInstance") | wrong)[1] in (400, 502), wrong
    assert client.ports("s", unknownField=[None]) == [1]


def test_a_message_may_span_frames(cluster):
    """The test vector of a server check is understood when each of its bytes has a frame."""
    client = Grpc(single(cluster), set_up=False)
    stream = client.open()
    for byte in framed(bytes.fromhex("121f1a12536572766572436865636b5265717565737442093132372e302e302e311a0412027b7d")):
        client.write(stream, bytes([byte]))
    client.write(stream, b"", end=True)
    response = client.response(stream)
    assert response.kind == "ServerCheckResponse"
    assert response["success"] is True
    assert response["supportAbilityNegotiation"] is True


def test_data_after_a_reset_keeps_the_registrations(cluster):
    """A DATA frame after the client's own RST_STREAM does not end the connection."""
    client = Grpc(single(cluster)).register("s", 1)
    for sent in (0, 3, len(HEALTH_CHECK)):
        client.write(stream := client.open(), HEALTH_CHECK[:sent])
        client.h2.reset_stream(stream, 8)
        client.flush()
        client.socket.sendall(frame(DATA, END_STREAM, stream, HEALTH_CHECK[sent:]))
        assert client.ports("s") == [1]


def test_a_second_stream_is_refused(cluster):
    """A second stream for pushes on one connection is refused, and leaves no instance behind."""
    node = single(cluster)
    client = Grpc(node).register("s", 1)
    client.write(stream := client.open(STREAM), encode("ConnectionSetupRequest", SETUP))
    client.until(lambda: client.is_over(stream), "the second stream ends")
    client.close()
    Http(node).await_ports("s", [])


def flood(node, chunks):
    """Sends without reading.

    Returns whether the node ended the connection, or stopped reading, before the last chunk.
    """
    with dial(node) as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 16)
        connection.settimeout(1)
        try:
            connection.sendall(greeting())
            for chunk in chunks:
                connection.sendall(chunk)
        except (ConnectionError, TimeoutError):
            return True
    return False


def test_floods_of_frames_are_bounded(cluster):
    """Rapid resets, endless CONTINUATION frames, open streams, pings and requests whose responses are never read
    harm no other client."""
    node = single(cluster)
    ids = [range(first, first + 2000, 2) for first in range(1, 60_000, 2000)]
    with unharmed(node):
        flood(
            node,
            (
                b"".join(unary(stream, HEALTH_CHECK) + frame(RST_STREAM, 0, stream, CANCEL) for stream in some)
                for some in ids
            ),
        )
        for block in (b"", header_block([("x", "y" * 100)] * 100)):
            chunk = frame(CONTINUATION, 0, 1, block) * (1 if block else 1000)
            assert flood(node, [frame(HEADERS, 0, 1, BLOCKS[UNARY]), *[chunk] * 3000]), (
                "the node reads endless CONTINUATION frames"
            )
        flood(
            node,
            (b"".join(opening(stream) + frame(DATA, 0, stream, b"\0\0\x10\0\0x") for stream in some) for some in ids),
        )
        flood(node, [frame(PING, 0, 0, bytes(8)) * 1000] * 1000)
        flood(node, (b"".join(unary(stream, HEALTH_CHECK) for stream in some) for some in ids))


def test_a_client_without_a_login_cannot_fill_the_memory(cluster):
    """Large messages and bodies that never end, from clients without a login, take a bounded amount of memory."""
    node = single(cluster)
    header = f"POST /nacos{CONFIGS} HTTP/1.1\r\nHost: h\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 2000000\r\n\r\n"
    large = encode("ConfigPublishRequest", {"content": "x" * 2_000_000})[:-1]
    with unharmed(node, growth_mb=64):
        for _ in range(60):
            connection = dial(node, 0)
            connection.setblocking(False)
            with contextlib.suppress(OSError):
                connection.sendall(header.encode() + bytes(1_999_999))
        for client in (Grpc(node, None) for _ in range(3)):
            for _ in range(20):
                if not client.is_closed:
                    client.write(client.open(), large)


def test_a_subscriber_that_never_reads_is_bounded(cluster):
    """Pushes for a subscriber that does not read take no growing memory; when it reads again it gets the last list,
    or is closed."""
    node = single(cluster)
    provider, names = Grpc(node), [f"s{number}" for number in range(10)]
    stalled = [Grpc(node) for _ in range(3)]
    for client in stalled:
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    for name in names:
        provider.batch(name, range(100), metadata={"k": "v" * 1000})
        for client in stalled:
            client.subscribe(name)
    changer = Grpc(node)
    with unharmed(node):
        for port in range(100, 140):
            bodies = [changer.service(name, type="registerInstance", instance=instance(port)) for name in names]
            assert {
                changer.response(stream).code for stream in [changer.send("InstanceRequest", **body) for body in bodies]
            } == {200}
    with contextlib.suppress(ConnectionError):
        stalled[0].await_list(names[-1], [*range(100), port])


def test_abandoned_polls_are_released(cluster):
    """Long polls whose clients have gone keep neither a socket nor a place among the connections."""
    node = single(cluster, connections_max=150)
    client = Http(node)
    with unharmed(node):
        before = open_files(node)
        for turn in range(5):
            polls = [client.poll(*((f"v{turn}.{number}.{key}", "") for key in range(20))) for number in range(100)]
            client.value("v")
            for poll in polls:
                poll.close()
            wait_for(lambda: open_files(node) <= before + 10, what="the node closes the sockets")
        poll = client.poll(("v", ""))
        client.publish("v", "x")
        assert changed_keys(poll) == [("v", GROUP)]


def test_invalid_http_is_refused(cluster):
    """Broken requests, huge headers and lengths, bad escapes and deep JSON get an error status or a closed
    connection."""
    node = single(cluster)
    target = f"/nacos{CONFIGS}?accessToken={node.token}&group=g&dataId=v"
    form = (
        f"POST {target} HTTP/1.1\r\nHost: h\r\nConnection: close\r\nContent-Type: application/x-www-form-urlencoded\r\n"
    )
    requests = [
        "\0" * 100 + "\r\n\r\n",
        f"GET {target}{'x' * 1_000_000} HTTP/1.1\r\n\r\n",
        f"{form}X: {'x' * 1_000_000}\r\n\r\n",
    ]
    requests += [f"{form}Content-Length: {length}\r\n\r\n" for length in (1 << 32, -1, "9" * 30)]
    requests += [
        f"{form}Transfer-Encoding: chunked\r\n\r\nffffffff\r\nx",
        f"{form}Content-Length: 11\r\n\r\ncontent=%ff",
    ]
    with unharmed(node):
        for request in requests:
            with contextlib.suppress(ConnectionError):
                (connection := dial(node, 0)).sendall(request.encode())
            response = read_to_end(connection)
            assert not response or response.startswith(b"HTTP/1.1 4"), f"{request[-60:]!r} gets {response[:100]}"
        Http(node).service("POST", INSTANCE, "s", 400, ip="h", port=1, metadata='{"a":' * 5000)
