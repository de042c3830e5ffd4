// Rejected connections, unauthenticated connections, and RPCs.
#include <doctest/doctest.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <stdexcept>

#include "base/rng.hpp"
#include "cluster/controller/control_messages.hpp"
#include "server/peers/peer_network.hpp"
#include "tests/server/peers/link_world.hpp"

namespace warren::peers_trouble_test {

using namespace warren::server;
using namespace warren::server::testing;
using boost::asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr NodeId kFirst(1);
constexpr NodeId kSecond(2);

// A client of the cluster port that sends arbitrary bytes.
struct RawConnection {
  RawConnection(PeersFixture& world, std::uint16_t port, std::string_view message) : socket(world.io) {
    error_code error;
    socket.connect(tcp::endpoint(boost::asio::ip::address_v4::loopback(), port), error);
    boost::asio::write(socket, boost::asio::buffer(message.data(), message.size()), error);
    read();
  }
  void read() {
    socket.async_read_some(boost::asio::buffer(buffer), [this](error_code error, std::size_t bytes) {
      received.append(buffer.data(), bytes);
      closed = static_cast<bool>(error);
      if (!error) read();
    });
  }
  tcp::socket socket;
  std::array<char, 1024> buffer{};
  std::string received;
  bool closed = false;
};

struct RpcResult {
  bool received = false;
  bool ok = false;
  std::string message;
  RpcHandler handler() {
    return [this](const RpcOutcome& outcome) {
      CHECK_FALSE(received);
      received = true;
      ok = outcome.ok();
      message = ok ? *outcome : outcome.error().text;
    };
  }
};

}  // namespace

TEST_CASE("nodes with different secrets do not connect, and both log the reason") {
  PeersFixture world;
  PeerNode one(world, kFirst, 1, "secret");
  PeerNode two(world, kSecond, 1, "another");
  set_all_peers({&one, &two});
  CHECK(world.run_until(
      [&] { return one.has_logged("the cluster secrets differ") && two.has_logged("the cluster secrets differ"); }));
  CHECK(one.control.empty());
  CHECK(one.resets.empty());
}

TEST_CASE("no batch is lost or repeated while two nodes change their secret") {
  PeersFixture world;
  PeerNode one(world, kFirst, 1, "old");
  PeerNode two(world, kSecond, 1, "old");
  set_all_peers({&one, &two});
  REQUIRE(wait_until_connected(one, two));
  std::vector<PeerNode*> order{&one, &two};
  SUBCASE("the connector first") {}
  SUBCASE("the acceptor first") { std::ranges::reverse(order); }
  std::uint64_t sent = 0;
  for (const manage::ClusterSecrets& step :
       {manage::ClusterSecrets{"old", "new"}, manage::ClusterSecrets{"new", "old"}, manage::ClusterSecrets{"new"}})
    for (PeerNode* node : order) {
      one.send(kSecond, sent + 1, sent + 10);
      two.send(kFirst, sent + 1, sent + 10);
      sent += 10;
      node->change_secrets(step);
      REQUIRE(world.run_until([&] { return one.received_all(kSecond, sent) && two.received_all(kFirst, sent); }));
    }
  for (PeerNode* node : order) {
    CHECK(node->received_in_order(node == &one ? kSecond : kFirst));
    CHECK(node->resets.empty());
    CHECK(node->closed_processes.empty());
  }
}

TEST_CASE("a node that removes a secret closes the connections of a peer that has only that one") {
  PeersFixture world;
  PeerNode one(world, kFirst, 1, "old");
  PeerNode two(world, kSecond, 1, "old");
  set_all_peers({&one, &two});
  one.send(kSecond, 1, 1);
  REQUIRE(wait_until_connected(one, two));
  REQUIRE(world.run_until([&] { return two.received_all(kFirst, 1); }));
  SUBCASE("the connector") { one.change_secrets({"new"}); }
  SUBCASE("the acceptor") { two.change_secrets({"new"}); }
  one.send(kSecond, 2, 2);
  CHECK(world.run_until([&] { return one.has_logged("the cluster secrets differ"); }));
  CHECK(two.batches[kFirst].size() == 1);
}

TEST_CASE("a connection that was opened with a secret cannot send its request after the removal of that secret") {
  PeersFixture world;
  PeerNode node(world, kFirst, 1, "old");
  std::shared_ptr<FrameSocket> held;
  bool is_closed = false;
  Connector::start(world.io, {{"tool", [] { return manage::ClusterSecrets{"old"}; }}}, cluster::ConnectionPurpose::rpc,
                   {"127.0.0.1", node.peers->port(), {}, std::chrono::seconds(20)},
                   [&](std::shared_ptr<FrameSocket> socket, const cluster::PeerError&) { held = std::move(socket); });
  REQUIRE(world.run_until([&] { return held != nullptr; }));
  held->set_handler({{}, [](cluster::PeerFrame, std::string_view) {}, [&](const std::string&) { is_closed = true; }},
                    cluster::kRpcBytesMax);
  node.change_secrets({"new"});
  held->send(make_frame(cluster::PeerFrame::rpc_request, "late"));
  CHECK(world.run_until([&] { return is_closed; }));
  CHECK(node.rpc_requests.empty());
}

TEST_CASE("a node that is no member, unknown, or has another id than expected is rejected with the reason") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode two(world, kSecond);
  one.peers->set_peers({two.address()});
  CHECK(world.run_until([&] { return one.has_logged("node w2 has no member w1"); }));
  two.peers->set_self({}, kCluster);
  CHECK(world.run_until([&] { return one.has_logged("node w2 is not a member of a cluster yet"); }));
  two.peers->set_self(NodeId(9), kCluster);
  two.peers->set_peers({one.address()});
  CHECK(world.run_until([&] { return one.has_logged("it has node id 9, not 2"); }));
  two.peers->set_self(kSecond, kCluster);
  CHECK(wait_until_connected(one, two));
}

TEST_CASE("members of two clusters do not connect though each cluster lists the other node under its id") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode two(world, kSecond);
  two.peers->set_self(kSecond, kCluster + 1);
  set_all_peers({&one, &two});
  CHECK(world.run_until([&] { return one.has_logged("it belongs to another cluster"); }));
  CHECK(one.connected_processes.empty());
  CHECK(two.connected_processes.empty());
  two.peers->set_self(kSecond, kCluster);
  CHECK(wait_until_connected(one, two));
}

TEST_CASE("a peer older than version 0.6 is refused with advice until a newer process replaces it") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  auto two = std::make_unique<PeerNode>(world, kSecond);
  set_all_peers({&one, two.get()});
  REQUIRE(wait_until_connected(one, *two));
  const auto heartbeat_of = [](const char* version) {
    return cluster::encode(cluster::ControlMessage(cluster::Heartbeat{{}, {.version = version}}));
  };
  const char* old_version = "0.5.0";
  SUBCASE("0.5") {}
  SUBCASE("0.4") { old_version = "0.4.0"; }
  two->peers->send_control(kFirst, heartbeat_of(old_version));
  constexpr std::string_view kAdvice = "node w2 runs a version older than Warren 0.6.0";
  CHECK(world.run_until([&] { return one.has_logged(kAdvice) && two->has_logged(kAdvice); }));
  // The old process learns of the refusal again on its next connection, which is not established.
  one.connected_processes.clear();
  two->log.clear();
  CHECK(world.run_until([&] { return two->has_logged(kAdvice); }));
  CHECK(one.connected_processes.empty());

  const std::uint16_t port = two->peers->port();
  two.reset();
  two = std::make_unique<PeerNode>(world, kSecond, 2, "secret", port);
  two->peers->set_peers({one.address()});
  CHECK(world.run_until([&] {
    two->peers->send_control(kFirst, heartbeat_of("0.6.0"));
    return one.control[kSecond].back() == heartbeat_of("0.6.0");
  }));
}

TEST_CASE("another program at the cluster port gets the reason of its rejection") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  RawConnection web(world, one.peers->port(), "GET / HTTP/1.1\r\nHost: here\r\n\r\n");
  CHECK(world.run_until([&] { return web.closed; }));
  CHECK(web.received.find("this port is only for nodes of a Warren cluster") != std::string::npos);
  RawConnection older(world, one.peers->port(), std::string_view("WARREN\x00\x05", 8));
  CHECK(world.run_until([&] { return older.closed; }));
  CHECK(older.received.find("cluster protocol versions differ: this node uses 7, the peer uses 5") !=
        std::string::npos);
  CHECK(one.has_logged("this port is only for nodes"));
}

TEST_CASE("a connection that announces a long frame before the handshake is closed") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  RawConnection greedy(world, one.peers->port(), std::string_view("WARREN\x00\x07\x7f\xff\xff\xff\x01", 13));
  CHECK(world.run_until([&] { return greedy.closed; }));
  CHECK(one.has_logged("exceeds the limit"));
}

TEST_CASE("idle unauthenticated connections make room for new ones") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode two(world, kSecond);
  std::vector<std::unique_ptr<RawConnection>> idle;
  for (int i = 0; i < 300; ++i) idle.push_back(std::make_unique<RawConnection>(world, one.peers->port(), ""));
  CHECK(world.run_until([&] { return idle.front()->closed; }));
  CHECK_FALSE(idle.back()->closed);
  set_all_peers({&one, &two});
  CHECK(wait_until_connected(one, two));
}

TEST_CASE("garbage at the cluster port does not disturb the nodes") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode two(world, kSecond);
  set_all_peers({&one, &two});
  one.send(kSecond, 1, 500);
  Rng rng(3);
  std::vector<std::unique_ptr<RawConnection>> connections;
  for (int i = 0; i < 200; ++i) {
    std::string message = rng.one_in(2) ? cluster::preamble() : std::string();
    for (std::uint64_t bytes = rng.below(3000); bytes > 0; --bytes) message += static_cast<char>(rng.next());
    connections.push_back(std::make_unique<RawConnection>(world, (rng.one_in(2) ? one : two).peers->port(), message));
  }
  CHECK(world.run_until([&] { return two.received_all(kFirst, 500); }));
  CHECK(wait_until_connected(one, two));
  CHECK(two.received_in_order(kFirst));
  CHECK(one.resets.empty());
  CHECK(one.log.size() < 20);
}

TEST_CASE("a port in use causes an exception that names the reason") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  const std::uint16_t port = one.peers->port();
  CHECK_THROWS_WITH_AS(PeerNode(world, kSecond, 1, "secret", port),
                       doctest::Contains("another process is using it; choose another with --cluster-port"),
                       std::runtime_error);
}

TEST_CASE("a node answers RPCs, whether it is a member or not") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode two(world, kSecond);
  two.peers->set_self({}, kCluster);
  RpcResult answer;
  one.peers->call("localhost", two.peers->port(), "who is there?", 10'000, answer.handler());
  REQUIRE(world.run_until([&] { return !two.rpc_requests.empty(); }));
  CHECK(two.rpc_requests.front().second == "who is there?");
  two.peers->reply(two.rpc_requests.front().first, std::string(1 << 20, 'y'));
  two.peers->reply(two.rpc_requests.front().first, "again");
  CHECK(world.run_until([&] { return answer.received; }));
  CHECK(answer.ok);
  CHECK(answer.message.size() == 1 << 20);
}

TEST_CASE("an RPC that finds no node, the wrong node or no response ends with an error") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode other(world, kSecond, 1, "another");
  PeerNode unresponsive(world, NodeId(3));
  auto gone = std::make_unique<PeerNode>(world, NodeId(4));
  const std::uint16_t free_port = gone->peers->port();
  gone.reset();
  RpcResult unreachable;
  RpcResult wrong;
  RpcResult late;
  one.peers->call("127.0.0.1", free_port, "?", 10'000, unreachable.handler());
  one.peers->call("127.0.0.1", other.peers->port(), "?", 10'000, wrong.handler());
  one.peers->call("127.0.0.1", unresponsive.peers->port(), "?", 300, late.handler());
  CHECK_FALSE(unreachable.received);
  CHECK(world.run_until([&] { return unreachable.received && wrong.received && late.received; }));
  CHECK(unreachable.message == "Connection refused");
  CHECK(wrong.message == "the cluster secrets differ (unverified)");
  CHECK(late.message.find("timed out") != std::string::npos);
  CHECK_FALSE((unreachable.ok || wrong.ok || late.ok));
  // Late and unknown responses are ignored.
  REQUIRE(unresponsive.rpc_requests.size() == 1);
  unresponsive.peers->reply(unresponsive.rpc_requests.front().first, "too late");
  unresponsive.peers->reply(12345, "without a request");
}

TEST_CASE("after close() there are no events and no responses") {
  PeersFixture world;
  PeerNode one(world, kFirst);
  PeerNode two(world, kSecond);
  set_all_peers({&one, &two});
  REQUIRE(wait_until_connected(one, two));
  RpcResult answer;
  one.peers->call("127.0.0.1", two.peers->port(), "?", 100, answer.handler());
  one.send(kSecond, 1, 10);
  one.peers->reset(kSecond);
  one.peers->close();
  const std::size_t lines = one.log.size();
  two.peers->send_control(kFirst, "?");
  CHECK_FALSE(
      world.run_until([&] { return answer.received || one.resets[kSecond] > 0; }, std::chrono::milliseconds(300)));
  CHECK(one.log.size() == lines);
}

}  // namespace warren::peers_trouble_test
