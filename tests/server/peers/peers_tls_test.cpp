// Connections over TLS, and nodes whose TLS settings do not match.
#include <doctest/doctest.h>

#include "server/peers/peer_network.hpp"
#include "tests/server/peers/link_world.hpp"
#include "tests/server/transport/certificates.hpp"

namespace warren::peers_tls_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

constexpr NodeId kConnecting(1);
constexpr NodeId kAccepting(2);

struct TlsPeersFixture : PeersFixture {
  PemDirectory directory;
  CertificateAuthority authority{directory, "ca"};
  std::shared_ptr<const TlsContext> node_context(const std::string& name) {
    return load_tls_context(authority.create_node_files(name));
  }
};

}  // namespace

TEST_CASE("over TLS, batches arrive completely and in order while connections break") {
  TlsPeersFixture world;
  PeerNode one(world, kConnecting, 1, "secret", 0, world.node_context("one"));
  PeerNode two(world, kAccepting, 1, "secret", 0, world.node_context("two"));
  set_all_peers({&one, &two});
  REQUIRE(wait_until_connected(one, two));
  std::uint64_t sent = 0;
  for (int i = 0; i < 20; ++i) {
    one.send(kAccepting, sent + 1, sent + 500);
    two.send(kConnecting, sent + 1, sent + 500);
    sent += 500;
    if (i % 5 == 4) one.peers->break_connections();
    CHECK(world.run_until([&] { return two.received_all(kConnecting, sent - 300); }));
  }
  CHECK(world.run_until([&] { return two.received_all(kConnecting, sent) && one.received_all(kAccepting, sent); }));
  CHECK(one.received_in_order(kAccepting));
  CHECK(two.received_in_order(kConnecting));
  CHECK(one.resets.empty());
  CHECK(two.resets.empty());
}

TEST_CASE("over TLS, a long request gets a long response") {
  TlsPeersFixture world;
  PeerNode one(world, kConnecting, 1, "secret", 0, world.node_context("one"));
  PeerNode two(world, kAccepting, 1, "secret", 0, world.node_context("two"));
  std::string response;
  const std::string request(3 << 20, 'q');
  one.peers->call("127.0.0.1", two.peers->port(), request, 20'000, [&](const RpcOutcome& outcome) {
    response = outcome ? *outcome : "refused: " + outcome.error().text;
  });
  REQUIRE(world.run_until([&] { return !two.rpc_requests.empty(); }));
  CHECK(two.rpc_requests.front().second == request);
  two.peers->reply(two.rpc_requests.front().first, std::string(2 << 20, 'a'));
  CHECK(world.run_until([&] { return !response.empty(); }));
  CHECK(response == std::string(2 << 20, 'a'));
}

TEST_CASE("a node with TLS and one without it do not connect, and both log the reason, whichever connects") {
  TlsPeersFixture world;
  const auto certificate = world.node_context("one");
  for (const bool connector_speaks : {true, false}) {
    CAPTURE(connector_speaks);
    PeerNode one(world, kConnecting, 1, "secret", 0, connector_speaks ? certificate : nullptr);
    PeerNode two(world, kAccepting, 1, "secret", 0, connector_speaks ? nullptr : certificate);
    set_all_peers({&one, &two});
    PeerNode& tls = connector_speaks ? one : two;
    PeerNode& plain = connector_speaks ? two : one;
    CHECK(world.run_until([&] {
      return tls.has_logged("it does not use TLS, which this node requires") &&
             plain.has_logged("it requires TLS, which this node does not use");
    }));
    CHECK(one.control.empty());
    CHECK(two.control.empty());
  }
}

TEST_CASE("a certificate from an unknown authority is rejected, and both sides log the reason") {
  TlsPeersFixture world;
  const CertificateAuthority stranger(world.directory, "stranger");
  const auto theirs =
      load_tls_context(stranger.create_node_files("one", CertificateAuthority::kYear_s, &world.authority));
  PeerNode one(world, kConnecting, 1, "secret", 0, theirs);
  PeerNode two(world, kAccepting, 1, "secret", 0, world.node_context("two"));
  set_all_peers({&one, &two});
  CHECK(world.run_until([&] {
    return one.has_logged("it sent a TLS alert: tlsv1 alert unknown ca") &&
           two.has_logged("its certificate was rejected");
  }));
  CHECK(two.control.empty());
}

TEST_CASE("a valid certificate does not replace the cluster secret") {
  TlsPeersFixture world;
  PeerNode one(world, kConnecting, 1, "secret", 0, world.node_context("one"));
  PeerNode two(world, kAccepting, 1, "another", 0, world.node_context("two"));
  set_all_peers({&one, &two});
  CHECK(world.run_until(
      [&] { return one.has_logged("the cluster secrets differ") && two.has_logged("the cluster secrets differ"); }));
  CHECK(two.control.empty());
}

}  // namespace warren::peers_tls_test
