"""Protocol header, login and tuning."""

import time

import pytest

from tests.support.amqp import codec
from tests.support.amqp.expectations import Closed
from tests.support.amqp.frames import plain_response

checklist = pytest.mark.checklist

PROTOCOL_HEADER = b"AMQP\x00\x00\x09\x01"
SASL_HEADER = b"AMQP\x03\x01\x00\x00"


def reply_to(connection, header):
    """Returns the eight bytes with which the broker answers an unsupported protocol header."""
    connection.send(header)
    reply = connection.read_bytes(8)
    connection.expect_eof()
    return reply


@checklist("amqp", 1)
def test_protocol_header_gets_connection_start(broker):
    """The broker answers the protocol header of 0-9-1 with connection.start 0.9 and nine capabilities."""
    start = broker.raw().start()
    assert (start.version_major, start.version_minor, start.locales) == (0, 9, "en_US")
    capabilities = start.server_properties["capabilities"]
    assert list(capabilities) == [
        "publisher_confirms",
        "exchange_exchange_bindings",
        "basic.nack",
        "consumer_cancel_notify",
        "connection.blocked",
        "consumer_priorities",
        "authentication_failure_close",
        "per_consumer_qos",
        "direct_reply_to",
    ]
    assert set(capabilities.values()) == {True}


def test_connection_start_names_product_and_mechanisms(broker):
    """connection.start names product, version and platform in sorted order, and offers PLAIN and AMQPLAIN."""
    start = broker.raw().start()
    properties = start.server_properties
    assert properties["product"] == "RabbitMQ"
    assert list(properties) == sorted(properties)
    for key in ("cluster_name", "copyright", "information", "platform", "version"):
        assert properties.tags[key] == "S"
    assert {"PLAIN", "AMQPLAIN"} <= set(start.mechanisms.split(" "))


@checklist("amqp", 2)
def test_header_of_0_9_is_accepted(broker):
    """The broker answers the protocol header of 0-9 with connection.start."""
    broker.raw().start(b"AMQP\x01\x01\x00\x09")


@checklist("amqp", 3)
def test_header_of_0_9_2_is_refused(broker):
    """The broker answers the protocol header of 0-9-2 with that of 0-9-1 and closes the connection."""
    assert reply_to(broker.raw(), b"AMQP\x00\x00\x09\x02") == PROTOCOL_HEADER


@checklist("amqp", 4)
def test_http_request_gets_a_protocol_header(broker):
    """The broker answers an HTTP request with an AMQP protocol header and closes the connection."""
    assert reply_to(broker.raw(), b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")[:4] == b"AMQP"


@checklist("amqp", 5)
def test_tls_hello_gets_a_protocol_header(broker):
    """The broker answers a TLS hello on the plain port with an AMQP protocol header and closes the connection."""
    assert reply_to(broker.raw(), b"\x16\x03\x01\x00\xa5\x01\x00\x00\xa1\x03\x03" + bytes(32))[:4] == b"AMQP"


@pytest.mark.target_only
def test_other_protocols_get_the_header_of_0_9_1(broker):
    """The broker answers the header of any other protocol, also AMQP 1.0, with the protocol header of 0-9-1."""
    for header in (
        b"GET / HT",
        b"\x16\x03\x01\x00\xa5\x01\x00\x00",
        bytes(8),
        b"AMQP\x00\x01\x00\x00",
        b"AMQP\x01\x01\x08\x00",
    ):
        assert reply_to(broker.raw(), header) == PROTOCOL_HEADER


@checklist("amqp", 6)
def test_sasl_header_gets_the_header_of_0_9_1(broker):
    """The broker answers the SASL header of AMQP 1.0 with the protocol header of 0-9-1."""
    assert reply_to(broker.raw(), SASL_HEADER) == PROTOCOL_HEADER


@checklist("amqp", 7)
def test_incomplete_header_times_out(broker):
    """An incomplete protocol header closes the connection without a reply after the handshake timeout."""
    connection = broker.raw()
    connection.send(b"AMQ")
    connection.expect_eof(within=15, at_least=9)


@checklist("amqp", 8)
def test_missing_start_ok_times_out(broker):
    """A client that does not answer connection.start is disconnected without a reply after 10 s."""
    connection = broker.raw()
    connection.start()
    connection.expect_eof(within=15, at_least=9)


@pytest.mark.parametrize(
    "start_ok",
    [
        pytest.param(
            {"mechanism": "FOO"},
            id="unknown_mechanism",
            marks=checklist(
                "amqp", 9, promise="A login with an unknown mechanism closes the connection without a reply after 3 s."
            ),
        ),
        pytest.param(
            {"mechanism": "EXTERNAL"},
            id="external_not_offered",
            marks=checklist(
                "amqp",
                10,
                promise="A login with EXTERNAL, which is not offered, closes the connection without a reply after 3 s.",
            ),
        ),
        pytest.param(
            {"response": "guestguest"},
            id="plain_without_nuls",
            marks=checklist(
                "amqp", 11, promise="A PLAIN response without NULs closes the connection without a reply after 3 s."
            ),
        ),
        pytest.param(
            {"response": "me\0guest\0guest"},
            id="plain_with_authzid",
            marks=checklist(
                "amqp", 12, promise="A PLAIN response with an authzid closes the connection without a reply after 3 s."
            ),
        ),
        pytest.param(
            {"response": "\0guest\0guest\0"},
            id="plain_with_third_nul",
            marks=checklist(
                "amqp", 12, promise="A PLAIN response with a third NUL closes the connection without a reply after 3 s."
            ),
        ),
        pytest.param(
            {"response": plain_response(password="wrong"), "capabilities": {}},
            id="wrong_password_without_capability",
            marks=checklist(
                "amqp",
                14,
                promise="Without the capability authentication_failure_close, a wrong password closes the connection without a reply after 3 s.",
            ),
        ),
        pytest.param(
            {"mechanism": "AMQPLAIN", "response": codec.encode_table({"LOGIN": "guest"})[4:]},
            id="amqplain_without_password",
            marks=checklist(
                "amqp",
                16,
                promise="An AMQPLAIN response without PASSWORD closes the connection without a reply after 3 s.",
            ),
        ),
    ],
)
def test_invalid_login_gets_no_reply(broker, start_ok):
    """An invalid login closes the connection without a reply."""
    connection = broker.raw()
    connection.start()
    connection.send_start_ok(**start_ok)
    connection.expect_silent_close()


@checklist("amqp", 13)
def test_wrong_password_is_refused(broker):
    """A wrong password fails with 403 at once, and the connection closes 3 s later."""
    connection = broker.raw()
    connection.start()
    connection.send_start_ok(response=plain_response(password="wrong"))
    connection.expect_connection_error(
        403,
        "Login was refused using authentication mechanism PLAIN. For details see the broker logfile.",
        of=(0, 0),
        within=2,
    )


@checklist("amqp", 36)
def test_guest_from_another_host_is_refused(broker):
    """A login of guest from another host fails with 403, like a wrong password."""
    connection = broker.raw(host=broker.outer_address())
    connection.start()
    connection.send_start_ok()
    connection.expect_connection_error(403, of=(0, 0))


@checklist("amqp", 15)
def test_amqplain_login_succeeds(broker):
    """An AMQPLAIN response with LOGIN and PASSWORD succeeds."""
    entries = {"EXTRA": 1, "LOGIN": "guest", "PASSWORD": codec.Typed("x", "guest")}
    broker.raw().login(mechanism="AMQPLAIN", response=codec.encode_table(entries)[4:])


@checklist("amqp", 17)
@pytest.mark.instance("cr_demo")
def test_cr_demo_login_succeeds(broker):
    """RABBIT-CR-DEMO asks for the password and accepts it."""
    connection = broker.raw()
    connection.start()
    connection.send_start_ok(mechanism="RABBIT-CR-DEMO", response="guest")
    assert connection.expect("connection.secure").challenge == "Please tell me your password"
    connection.send_method(0, "connection.secure-ok", response="My password is guest")
    connection.expect("connection.tune")


@checklist("amqp", 18)
def test_any_locale_is_accepted(broker):
    """Any locale is accepted."""
    broker.connect(locale="xx_YY")


@checklist("amqp", 19)
def test_tune_proposes_the_defaults(broker):
    """The broker proposes 2047 channels, frames of 131072 bytes and a heartbeat of 60 s."""
    tune = broker.raw().login()
    assert (tune.channel_max, tune.frame_max, tune.heartbeat) == (2047, 131072, 60)


@pytest.mark.parametrize(
    "tune_ok",
    [
        pytest.param(
            {"channel_max": 0},
            id="no_channel_max",
            marks=checklist(
                "amqp",
                20,
                promise="A channel-max of 0 (no limit) closes the connection without a reply if the broker has a limit.",
            ),
        ),
        pytest.param(
            {"channel_max": 2048},
            id="large_channel_max",
            marks=checklist(
                "amqp", 21, promise="A channel-max above the proposed one closes the connection without a reply."
            ),
        ),
        pytest.param(
            {"frame_max": 0},
            id="no_frame_max",
            marks=checklist(
                "amqp",
                22,
                promise="A frame-max of 0 (no limit) closes the connection without a reply if the broker has a limit.",
            ),
        ),
        pytest.param(
            {"frame_max": 4095},
            id="small_frame_max",
            marks=checklist("amqp", 23, promise="A frame-max of 4095 closes the connection without a reply."),
        ),
        pytest.param(
            {"frame_max": 200000},
            id="large_frame_max",
            marks=checklist(
                "amqp", 25, promise="A frame-max above the proposed one closes the connection without a reply."
            ),
        ),
    ],
)
def test_invalid_tune_ok_gets_no_reply(broker, tune_ok):
    """A limit outside the proposed range closes the connection without a reply."""
    connection = broker.raw()
    connection.login()
    connection.tune(**tune_ok)
    connection.send_method(0, "connection.open", virtual_host="/")
    connection.expect_silent_close()


@checklist("amqp", 24)
def test_frame_max_of_4096_is_accepted(broker):
    """A client can use a frame-max of 4096."""
    channel = broker.connect(frame_max=4096).channel()
    queue = channel.queue()
    body = bytes(range(256)) * 40
    channel.publish(queue, body)
    assert channel.get(queue).body == body


@checklist("amqp", 26)
def test_heartbeat_0_turns_heartbeats_off(broker):
    """With heartbeat 0, the broker neither sends nor expects heartbeats."""
    connection = broker.connect(heartbeat=0)
    connection.expect_silence(seconds=5)
    connection.channel()
    assert connection.heartbeats == []


@checklist("amqp", 27)
def test_unresponsive_client_gets_heartbeats_and_is_disconnected(broker):
    """With heartbeat 1, the broker sends one every half second and disconnects an unresponsive client after two to three
    seconds."""
    connection = broker.connect(heartbeat=1)
    with pytest.raises(Closed):
        connection.expect_silence(seconds=8)
    took = time.monotonic() - connection.sent_at
    assert 1.8 < took < 6, f"disconnected after {took:.1f} s"
    assert len(connection.heartbeats) >= 3, f"{len(connection.heartbeats)} heartbeats in {took:.1f} s"


def test_any_data_counts_as_a_heartbeat(broker):
    """Any data from the client counts as a heartbeat."""
    connection = broker.connect(heartbeat=1)
    channel = connection.channel()
    for _ in range(10):
        channel.call("basic.qos")
        channel.expect_silence(0.5)


@checklist("amqp", 29)
def test_early_tune_ok_closes_the_connection(broker):
    """tune-ok before start-ok closes the connection without a reply after 3 s."""
    connection = broker.raw()
    connection.start()
    connection.tune()
    connection.expect_silent_close()


@checklist("amqp", 30)
def test_channel_before_tune_ok_closes_the_connection(broker):
    """channel.open before tune-ok closes the connection without a reply after 3 s."""
    connection = broker.raw()
    connection.login()
    connection.send_method(1, "channel.open")
    connection.expect_silent_close()


def test_channel_before_open_closes_the_connection(broker):
    """channel.open between tune-ok and connection.open closes the connection with 505."""
    connection = broker.raw()
    connection.login()
    connection.tune()
    connection.send_method(1, "channel.open")
    connection.expect_connection_error(505, "type 1, all octets = <<0,20,0,10,0>>", of=(0, 0))


def test_second_tune_ok_closes_the_connection(broker):
    """A second tune-ok closes the connection with 504."""
    connection = broker.raw()
    connection.login()
    connection.tune()
    connection.tune()
    connection.expect_connection_error(504, "unexpected method in connection state opening", of=(10, 31))


@checklist("amqp", 31)
def test_large_frame_before_tuning_closes_the_connection(broker):
    """Before tuning, a frame above the smallest frame-max closes the connection without a reply after 3 s."""
    connection = broker.raw()
    connection.start()
    connection.send_start_ok(properties={"padding": "x" * 9000})
    connection.expect_silent_close()


@checklist("amqp", 32)
def test_missing_vhost_is_refused(broker):
    """Opening a missing vhost fails with 530, and the error text names the vhost without quotes."""
    connection = broker.raw()
    connection.login()
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="nope")
    connection.expect_connection_error(530, "vhost nope not found", of=(10, 40))


@checklist("amqp", 82)
def test_update_secret_is_answered(broker):
    """The broker answers connection.update-secret."""
    connection = broker.connect()
    connection.send_method(0, "connection.update-secret", new_secret="new", reason="because")
    connection.expect("connection.update-secret-ok")
