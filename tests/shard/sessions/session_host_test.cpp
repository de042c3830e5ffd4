#include "shard/sessions/session_host.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <utility>

#include "amqp/frame_writer.hpp"
#include "amqp/methods.hpp"
#include "tests/broker/session/method_reader.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::session_host_test {

using namespace warren::shard;

namespace {

constexpr SessionId kClient{1};
constexpr ShardAddress kWindow{NodeId(2), 0};

struct HostFixture : broker::session::testing::SessionFixture {
  HostFixture() : sessions(shard_settings, catalog, router, rng, now, timers, pending) {}

  void connect(bool refused) {
    ClientConnected input{kClient, {"client", true, "127.0.0.1"}};
    sessions.begin_step(refused);
    sessions.on(input);
  }
  void open_connection() {
    using broker::session::testing::append_method_text;
    connect(false);
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest'");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    sessions.on(ClientBytes{kClient, bytes.view()});
  }
  // Returns whether the shard should read the client, if that has changed.
  std::optional<bool> end_step() {
    while (sessions.end_steps()) {}
    effects.clear();
    sessions.collect_effects(effects);
    return effects.readings.empty() ? std::nullopt : std::optional(effects.readings.back().on);
  }

  static ShardSettings local_settings() {
    ShardSettings settings;
    settings.identity.self = NodeId(1);
    return settings;
  }

  ShardSettings shard_settings = local_settings();
  Timers timers;
  PendingMessages pending;
  SessionHost sessions;
  ShardEffects effects;
};

}  // namespace

TEST_CASE("the connection of a refused client is closed") {
  HostFixture host;
  host.connect(true);
  host.end_step();
  REQUIRE(host.effects.closes.size() == 1);
  CHECK(host.effects.closes.front().session == kClient);
  host.sessions.on(ClientDisconnected{kClient});
  CHECK(host.sessions.size() == 0);
}

TEST_CASE("a publisher is not read while its window is full, and is read again afterwards") {
  HostFixture host;
  host.open_connection();
  CHECK_FALSE(host.end_step().has_value());
  PublishWindows windows(NodeId(1), 1, 10'000);
  const auto is_full = [&](const Destination& to) { return windows.full(std::get<ShardAddress>(to)); };
  windows.charge(kWindow, limits::kPublishWindowBytes + 1);
  host.sessions.pause_publisher({kClient, NodeId(1), 0}, kWindow);
  CHECK(host.end_step() == false);
  host.sessions.resume_publishers(is_full);
  CHECK_FALSE(host.end_step().has_value());
  windows.on_processed(kWindow, limits::kPublishWindowBytes);
  host.sessions.resume_publishers(is_full);
  CHECK(host.end_step() == true);
}

TEST_CASE("events for sessions that are not here are returned to the caller") {
  HostFixture host;
  broker::QueueEvent event = broker::PublishConfirmed{{}, 1, 1};
  CHECK_FALSE(host.sessions.deliver(kClient, event));
}

}  // namespace warren::session_host_test
