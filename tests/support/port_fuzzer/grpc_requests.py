"""Valid connections to the registry's gRPC port, with fields in every layer: HTTP/2, HPACK, gRPC, protobuf and JSON."""

import struct

from tests.support.port_fuzzer.credentials import ANONYMOUS
from tests.support.port_fuzzer.http_requests import Request
from tests.support.port_fuzzer.registry_requests import INSTANCE, PAGE
from tests.support.port_fuzzer.target import CONFIG, GROUP, SERVICE, VHOST
from tests.support.registry import payloads
from tests.support.registry.grpc_client import SETUP
from tests.support.registry.payloads import CONTINUATION, DATA, END_HEADERS, END_STREAM, HEADERS, field, frame, varint

SETUP_STREAM, CALL_STREAM = 1, 3
FRAME_BYTES_MAX = 16 << 10
NAMED_SERVICE = {"namespace": VHOST, "groupName": GROUP, "serviceName": SERVICE}
NAMED_CONFIG = {"tenant": VHOST, "group": GROUP, "dataId": CONFIG}
CALLS = {
    "ServerCheckRequest": {},
    "HealthCheckRequest": {},
    "InstanceRequest": {**NAMED_SERVICE, "type": "registerInstance", "instance": INSTANCE},
    "PersistentInstanceRequest": {
        **NAMED_SERVICE,
        "serviceName": "database",
        "type": "registerInstance",
        "instance": INSTANCE,
    },
    "BatchInstanceRequest": {**NAMED_SERVICE, "type": "batchRegisterInstance", "instances": [INSTANCE]},
    "ServiceQueryRequest": {**NAMED_SERVICE, "cluster": "DEFAULT", "healthyOnly": False},
    "SubscribeServiceRequest": {**NAMED_SERVICE, "clusters": "DEFAULT", "subscribe": True},
    "ServiceListRequest": {**NAMED_SERVICE, **PAGE, "selector": ""},
    "ConfigQueryRequest": NAMED_CONFIG,
    "ConfigPublishRequest": {
        **NAMED_CONFIG,
        "content": "size: 6",
        "casMd5": "",
        "additionMap": {"type": "yaml", "appName": "shop"},
    },
    "ConfigRemoveRequest": {**NAMED_CONFIG, "dataId": "other"},
    "ConfigBatchListenRequest": {"listen": True, "configListenContexts": [{**NAMED_CONFIG, "md5": "0"}]},
}
CONTROL_FRAMES = [
    (payloads.SETTINGS, 0, struct.pack(">HI", 1, 4096)),
    (payloads.PING, 0, bytes(8)),
    (payloads.WINDOW_UPDATE, SETUP_STREAM, bytes(4)),
    (payloads.RST_STREAM, SETUP_STREAM, bytes(4)),
    (payloads.GOAWAY, 0, bytes(8)),
]


def protobuf_field(draft, name, number, value):
    if draft.chance(0.8):
        return field(number, value)
    key, length = (
        draft.integer(f"protobuf {name} key", number << 3 | 2),
        draft.integer(f"protobuf {name} length", len(value)),
    )
    return varint(key) + varint(length) + value


def message(draft, kind, body, token):
    """Returns a gRPC message with a Nacos payload."""
    metadata = protobuf_field(draft, "type", 3, draft.text(f"{kind} name", kind))
    if token:
        entry = field(1, draft.text("metadata key", "accessToken")) + field(2, draft.text("accessToken", token))
        metadata += draft.repeated("metadata entries", protobuf_field(draft, "header", 7, entry))
    metadata += field(8, draft.text("client address", "127.0.0.1"))
    text = draft.text("JSON text", draft.json(kind, body))
    protobuf = protobuf_field(draft, "metadata", 2, metadata) + protobuf_field(draft, "body", 3, field(2, text))
    if draft.chance(0.7):
        return payloads.framed(protobuf)
    protobuf = draft.text("protobuf", protobuf)
    prefix = struct.pack(
        ">BI", draft.integer("gRPC compression flag", 0, 8), draft.integer("gRPC length", len(protobuf), 32)
    )
    return draft.repeated("gRPC messages", prefix + protobuf)


def hpack_length(length):
    """Encodes an integer with a prefix of seven bits (RFC 7541, 5.1)."""
    return bytes([length]) if length < 127 else b"\x7f" + varint(length - 127)


def header_block(draft, path):
    if draft.chance(0.7):
        return payloads.BLOCKS[path]
    headers = [(name.encode(), draft.text(name, value)) for name, value in payloads.request_headers(path)]
    headers.append((draft.text("header name", "grpc-encoding"), draft.text("header value", "identity")))
    literals = [b"\0" + hpack_length(len(name)) + name + hpack_length(len(value)) + value for name, value in headers]
    indexed = b"\x40\1a" + hpack_length(draft.integer("HPACK length", 1)) + b"b"  # enters the dynamic table at index 62
    reference = bytes([0x80 | draft.integer("HPACK index", 62, 7)])
    return draft.text("header block", b"".join(literals) + indexed + draft.repeated("HPACK references", reference))


def mutable_frame(draft, name, kind, flags, stream, payload):
    if draft.chance(0.8):
        return frame(kind, flags, stream, payload)
    length, kind = draft.integer(f"{name} length", len(payload), 24), draft.integer(f"{name} type", kind, 8)
    flags, stream = draft.integer(f"{name} flags", flags, 8), draft.integer(f"{name} stream", stream, 32)
    return struct.pack(">IBI", length << 8 | kind, flags, stream) + payload


def frames(draft, name, kinds, last_flags, stream, data):
    """Splits the data into frames. `kinds` are the types of the first frame and of the others."""
    pieces = [data[at : at + FRAME_BYTES_MAX] for at in range(0, len(data) or 1, FRAME_BYTES_MAX)]
    flags = [0] * (len(pieces) - 1) + [last_flags]
    first = mutable_frame(draft, name, kinds[0], flags[0], stream, pieces[0])
    return first + b"".join(frame(kinds[1], flag, stream, piece) for flag, piece in zip(flags[1:], pieces[1:]))


def stream_frames(draft, stream, path, data, last_flags):
    headers = frames(draft, "HEADERS", (HEADERS, CONTINUATION), END_HEADERS, stream, header_block(draft, path))
    return headers + frames(draft, "DATA", (DATA, DATA), last_flags, stream, data)


def grpc(draft, target):
    """The connection sets up its push stream, and then makes one call."""
    backend = ANONYMOUS if draft.chance(0.3) else "internal"
    kind = draft.random.choice(list(CALLS))
    data = draft.text("preface", payloads.greeting()) if draft.chance(0.1) else payloads.greeting()
    if draft.chance(0.3):
        data += stream_frames(
            draft, SETUP_STREAM, payloads.STREAM, message(draft, "ConnectionSetupRequest", SETUP, None), 0
        )
    else:
        data += payloads.opening(SETUP_STREAM, payloads.STREAM)
        data += frame(DATA, 0, SETUP_STREAM, payloads.encode("ConnectionSetupRequest", SETUP))
    call = message(draft, kind, {"requestId": "1", **CALLS[kind]}, backend != ANONYMOUS and target.registry_token)
    data += stream_frames(draft, CALL_STREAM, payloads.UNARY, call, END_STREAM)
    if draft.chance(0.15):
        control, stream, payload = draft.random.choice(CONTROL_FRAMES)
        payload = draft.text("control frame payload", payload)
        data += draft.repeated("control frames", mutable_frame(draft, "control frame", control, 0, stream, payload))
    return Request("grpc", kind, backend, data)
