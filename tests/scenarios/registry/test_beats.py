"""How long instances live: beats, connections, probes, pauses and clocks."""

import email.utils
import pathlib
import select
import socket
import time

import pytest

from tests.support.api import Api
from tests.support.ports import free_port
from tests.support.registry.grpc_client import Grpc
from tests.support.registry.http_client import BEAT, CONFIGS, SHORT_LIFE, Beats, Http, changed_keys
from tests.support.registry.nodes import (
    STEADY,
    RegistryNode,
    formed,
    health,
    leader_first,
    outlast_short_life,
    single,
    start_all,
)
from tests.support.registry.payloads import GROUP, IP
from tests.support.waiting import PATIENCE, wait_for


def check_took(began, least_s, most_s, what):
    took = time.monotonic() - began
    assert least_s <= took < most_s + PATIENCE, f"{what} after {took:.1f} s"


def test_default_times_are_those_of_nacos(cluster):
    """A long poll ends within 10 s; without beats an instance is unhealthy after 15 s and gone after 30 s; a frozen
    client goes after 25 s."""
    node = single(cluster, idle_timeout=None)
    client, subscriber, began = Http(node), Grpc(node).subscribe("s").subscribe("frozen"), time.monotonic()
    poll = client.begin(
        "POST", f"{CONFIGS}/listener", {"Long-Pulling-Timeout": "10500"}, **{"Listening-Configs": f"v\2{GROUP}\2\1"}
    )
    Grpc(node).register("frozen", 1)
    client.register("s", 1)
    assert client.beat("s", 1) == {"clientBeatInterval": 5000, "code": 10200, "lightBeatEnabled": True}
    assert changed_keys(poll) == []
    check_took(began, 9, 10.5, "the long poll ended")
    subscriber.await_list("s", {1: False}, health)
    check_took(began, 15, 17, "the instance was unhealthy")
    subscriber.await_list("frozen", [], within=20)
    check_took(began, 25, 29, "the frozen client went")
    subscriber.await_list("s", [])
    check_took(began, 30, 32, "the instance went")


def test_probes_mark_persistent_instances(cluster):
    """With registry.probes, a persistent instance is unhealthy while its port is closed, and is never removed."""
    a, b, _ = formed(cluster, probes="true")
    with socket.socket() as service:
        service.bind(("127.0.0.1", 0))
        port = service.getsockname()[1]
        began, subscriber = time.monotonic(), Grpc(b).subscribe("s")
        Http(a).register("s", port, ip="127.0.0.1", ephemeral=False)
        subscriber.await_list("s", {port: False}, health, within=30)
        assert time.monotonic() - began > 5, "the instance was unhealthy before three probes"
        service.listen()
        subscriber.await_list("s", {port: True}, health)


def test_metadata_sets_the_times_of_beats(cluster):
    """An instance is unhealthy and removed at the times of its metadata, a beat makes it healthy, and no probes come
    while they are off."""
    node = single(cluster)
    client, subscriber = Http(node), Grpc(node).subscribe("s")
    with socket.create_server(("127.0.0.1", 0)) as service:
        client.register("persistent", service.getsockname()[1], ip="127.0.0.1", ephemeral=False)
        client.register(
            "s",
            1,
            metadata=SHORT_LIFE | {"preserved.heart.beat.timeout": "1000", "preserved.ip.delete.timeout": "4000"},
        )
        subscriber.await_list("s", {1: False}, health)
        assert client.ports("s") == [1]
        assert client.ports("s", healthyOnly=True) == []
        assert subscriber.ports("s", healthyOnly=True) == []
        began = time.monotonic()
        assert client.beat("s", 1)["clientBeatInterval"] == 200
        subscriber.await_list("s", [])
        check_took(began, 4, 5, "the instance went")
        assert [health(one) for one in subscriber.lists("s")[-4:]] == [{1: False}, {1: True}, {1: False}, {}]
        assert not select.select([service], [], [], 0)[0], "the persistent instance was probed"
    client.instance("POST", "s", 1, 400, metadata=SHORT_LIFE | {"preserved.heart.beat.interval": "2500"})


def test_only_a_full_beat_registers(cluster):
    """A light beat of an unknown instance gets the code 20404; a full beat registers it with its fields."""
    client = Http(single(cluster))
    assert (client.beat("s", 1)["code"], client.ports("s")) == (20404, [])
    beat = {
        "ip": IP,
        "port": 1,
        "cluster": "east",
        "weight": 3,
        "metadata": {"a": "b"},
        "serviceName": f"{GROUP}@@s",
        "scheduled": False,
    }
    assert client.service("PUT", BEAT, f"{GROUP}@@s", beat=beat).json["code"] == 10200
    (host,) = client.query("s")["hosts"]
    assert (host["clusterName"], host["weight"], host["metadata"], host["ephemeral"]) == ("east", 3, {"a": "b"}, True)
    assert client.beat("s", 1)["code"] == 20404, "the code for the same address in another cluster"


def test_beats_may_reach_any_node(cluster):
    """An instance stays healthy whose beats go to the nodes in turn, or only to a follower, also when the leader is
    killed."""
    members = leader, follower, _ = leader_first(formed(cluster))
    Beats(members, "s", 1)
    Beats([follower], "s", 2)
    subscriber = Grpc(follower).subscribe("s")
    outlast_short_life(follower, subscriber)
    leader.kill()
    outlast_short_life(follower, subscriber)
    subscriber.check_always_listed("s", 1, 2)


def test_a_killed_client_goes_at_once(cluster):
    """The instances of a connection go when it is closed or reset, or when its stream ends."""
    a, b, _ = formed(cluster, grace_period=600_000)
    closed, reset, ended = (Grpc(a).register("s", port) for port in (1, 2, 3))
    subscriber = Grpc(b).subscribe("s")
    subscriber.await_list("s", [1, 2, 3])
    closed.close()
    subscriber.await_list("s", [2, 3], within=PATIENCE)
    reset.close(reset=True)
    subscriber.await_list("s", [3], within=PATIENCE)
    ended.write(ended.push_stream, b"", end=True)
    subscriber.await_list("s", [], within=PATIENCE)


def test_an_idle_client_stays_and_a_frozen_one_goes(cluster):
    """A client that only answers detection requests stays; one that does not is closed, and can register again."""
    node = single(cluster, idle_timeout=3000)
    frozen, idle = Grpc(node).register("s", 1), Grpc(node).register("s", 2).subscribe("s")
    for _ in range(20):
        idle.h2.ping(b"12345678")
    idle.flush()
    idle.await_list("s", [2])
    idle.until(
        lambda: idle.pongs == 20 and len(idle.pushed("ClientDetectionRequest")) >= 2, "two detection requests come"
    )
    frozen.await_close()
    assert frozen.pushed("ClientDetectionRequest"), "the frozen client was closed without a detection request"
    Grpc(node).register("s", 1)
    idle.await_list("s", [1, 2])
    idle.check_always_listed("s", 2)


def test_a_paused_node_expires_nothing(cluster):
    """A node that is frozen for longer than all time-outs removes neither a beating instance nor a connection."""
    node = single(cluster, idle_timeout=3000)
    Beats([node], "s", 1)
    client = Grpc(node).register("s", 2).subscribe("s")
    node.freeze()
    time.sleep(4)  # the pause is what is tested
    node.thaw()
    outlast_short_life(node, client)
    client.check_always_listed("s", 1, 2)


def test_a_paused_leader_expires_nothing(cluster):
    """A leader that thaws removes no instance whose beats went to its successor."""
    members = leader, follower, _ = leader_first(formed(cluster, settings="cluster_down_after = 1500\n"))
    Beats([follower], "s", 1)
    subscriber = Grpc(follower).subscribe("s")
    leader.freeze()
    cluster.await_running(*members[1:])
    outlast_short_life(follower, subscriber)
    leader.thaw_and_rejoin()
    cluster.await_running(*members)
    Http(leader).register("s", 2)
    subscriber.await_list("s", [1, 2])
    subscriber.check_always_listed("s", 1)


class ShiftedNode(RegistryNode):
    """A node whose wall clock can be set."""

    def __init__(self, cluster, name, hours=0):
        libraries = list(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        if not libraries:
            pytest.skip("shifted clocks need libfaketime")
        self.http_port = free_port()
        super().__init__(cluster, name, f"{STEADY}management.tcp.port = {self.http_port}\n")
        self.clock = self.directory / "clock"
        self.clock.write_text(f"{hours:+}h\n")
        options = {
            "TIMESTAMP_FILE": self.clock,
            "CACHE_DURATION": 1,
            "DONT_FAKE_MONOTONIC": 1,
            "FORCE_MONOTONIC_FIX": 0,
            "DISABLE_SHM": 1,
        }
        self.prefix = (
            "env",
            f"LD_PRELOAD={libraries[0]}",
            *(f"FAKETIME_{key}={value}" for key, value in options.items()),
        )

    def shift(self, hours):
        (self.directory / "new clock").write_text(f"{hours:+}h\n")
        (self.directory / "new clock").rename(self.clock)
        wait_for(lambda: round((self.time() - time.time()) / 3600) == hours, what="the clock has jumped")

    def time(self):
        return email.utils.parsedate_to_datetime(Api(self).send("GET", "whoami").headers["Date"]).timestamp()


def test_a_jump_of_the_clock_expires_only_tokens(cluster):
    """Instances survive jumps of the wall clock in both directions, lastRefTime still rises, and a token ends after
    its five hours."""
    node = ShiftedNode(cluster, "a").start()
    Beats([node], "s", 1)
    client = Grpc(node).register("s", 2).subscribe("s")
    for port, hours in ((3, 4), (4, -4)):
        node.shift(hours)
        Grpc(node).register("s", port)
        client.await_list("s", list(range(1, port + 1)))
    client.check_always_listed("s", 1, 2)
    times = [one["lastRefTime"] for one in client.lists("s")]
    assert times == sorted(set(times)), "the values of lastRefTime"
    node.shift(6)
    Http(node).config("GET", CONFIGS, "v", 403)
    client.call("ConfigQueryRequest", 403, **client.key("v"))
    Http(node, Http(node, None).login("guest", "guest")).publish("v", "x")


def test_last_ref_time_rises_across_nodes(cluster):
    """A client that changes node gets a greater lastRefTime with each new list, although the clocks differ by hours."""
    # No clock is behind the real one: under libfaketime, a node that starts before the boot of the machine does not
    # join.
    members = start_all(cluster, [ShiftedNode(cluster, name, hours) for name, hours in (("a", 4), ("b", 2), ("c", 0))])
    times = []
    for port, node in enumerate(members * 2):
        client = Grpc(node).register("s", port).subscribe("s")
        times.append(client.await_list("s", list(range(port + 1)))["lastRefTime"])
        assert Http(node).query("s")["lastRefTime"] >= times[0]
    assert times == sorted(set(times)), "the values of lastRefTime"
