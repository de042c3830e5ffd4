// Connection limits on one shard that gets the counts of others.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "tests/shard/lone_shard.hpp"

namespace warren::connection_totals_test {

using namespace warren::cluster;
using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

struct LimitedShard : SingleShard {
  explicit LimitedShard(std::uint32_t most) {
    step(AdminProposal{1, "guest", broker::SetVhostLimits{"/", {most, {}}}});
    REQUIRE(shard->catalog().find_vhost("/")->limits.connections == most);
  }

  // Opens a connection, and returns the methods that the client gets.
  std::string open_connection() {
    using broker::session::testing::append_method_text;
    const SessionId session(++last_session_);
    step(ClientConnected{session, {"client", true, "127.0.0.1"}});
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest'");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    step(ClientBytes{session, bytes.view()});
    return std::exchange(sent_methods, {});
  }
  void disconnect(std::uint64_t number) { step(ClientDisconnected{SessionId(1000 + number)}); }
  void set_peer_connections(std::uint32_t connections) {
    NodeStatus state;
    if (connections > 0) state.connections = {{VhostId(1), connections}};
    step(ControlReceived{kOtherNode, encode(ControlMessage(Heartbeat{{}, state}))});
  }

 private:
  std::uint64_t last_session_ = 1000;
};

constexpr const char* kAccepted = "connection.start connection.tune connection.open-ok";
constexpr const char* kRefused = "connection.start connection.tune connection.close";

}  // namespace

TEST_CASE("a vhost accepts as many connections as its limit") {
  LimitedShard lone(2);
  CHECK(lone.open_connection() == kAccepted);
  CHECK(lone.open_connection() == kAccepted);
  CHECK(lone.open_connection() == kRefused);
  lone.disconnect(3);
  CHECK(lone.open_connection() == kRefused);
  lone.disconnect(1);
  CHECK(lone.open_connection() == kAccepted);
  lone.step(AdminProposal{2, "guest", broker::SetVhostLimits{"/", {}}});
  CHECK(lone.open_connection() == kAccepted);
  CHECK(LimitedShard(0).open_connection() == kRefused);
}

TEST_CASE("connections to reachable nodes count for the limit, and the other nodes get this node's count") {
  LimitedShard lone(2);
  lone.set_peer_connections(1);
  CHECK(lone.open_connection() == kAccepted);
  CHECK(lone.shard->controller()->status_of(NodeId(1))->connections == broker::session::ClientTotals{{VhostId(1), 1}});
  CHECK(lone.open_connection() == kRefused);
  lone.set_peer_connections(0);
  CHECK(lone.open_connection() == kAccepted);
  lone.disconnect(1);
  lone.set_peer_connections(1);
  CHECK(lone.open_connection() == kRefused);
  for (int i = 0; i < 12; ++i) lone.advance(100);  // until the node is unreachable
  CHECK(lone.open_connection() == kAccepted);
}

TEST_CASE("connections and channels of a user count on all nodes") {
  LimitedShard lone(100);
  lone.step(AdminProposal{2, "guest", broker::SetUserLimits{"guest", {2u, {}}}});
  CHECK(lone.open_connection() == kAccepted);
  using Counts = broker::session::ClientTotals;
  CHECK(lone.shard->controller()->status_of(NodeId(1))->connections == Counts{{{}, 1, "guest"}, {VhostId(1), 1}});
  NodeStatus state;
  state.connections = {{{}, 1, "guest", 5}};
  lone.step(ControlReceived{kOtherNode, encode(ControlMessage(Heartbeat{{}, state}))});
  CHECK(lone.open_connection() == kRefused);
}

TEST_CASE("a shard counts the connections that the controller shard reports") {
  ShardSettings settings;
  settings.shard = 1;
  settings.shards = 2;
  settings.memory_high_watermark_bytes = 1 << 30;
  settings.initial_commands = broker::default_definitions(hash_password("guest", 1));
  settings.initial_commands.emplace_back(broker::SetVhostLimits{"/", {1u, {}}});
  LimitedShard lone(2);
  lone.shard = std::make_unique<Shard>(std::move(settings));
  CHECK(lone.open_connection() == kAccepted);
  lone.disconnect(1);
  ShardBatch batch;
  batch.connections = broker::session::ClientTotals{{VhostId(1), 1}};
  lone.step(BatchReceived{std::move(batch)});
  CHECK(lone.open_connection() == kRefused);
}

}  // namespace warren::connection_totals_test
