#include "server/admin/request_forwarder.hpp"

#include <optional>

#include "tests/server/peers/link_world.hpp"

namespace warren::server::testing {
namespace {

struct ForwardingNodes : PeersFixture {
  PeerNode near{*this, NodeId(1)};
  PeerNode far{*this, NodeId(2)};
  RequestForwarder sender{*near.peers, io};
  RequestForwarder receiver{*far.peers, io};
  std::optional<manage::AdminResult> result;

  void forward(const manage::OperationRequest& request, std::uint16_t port) {
    sender.forward(request, {"127.0.0.1", port}, [this](manage::AdminResult answer) { result = std::move(answer); });
    const bool answered = run_until([this] {
      for (const auto& [rpc_id, bytes] : std::exchange(far.rpc_requests, {})) CHECK(receiver.on_rpc(rpc_id, bytes));
      return result.has_value();
    });
    REQUIRE(answered);
  }
};

}  // namespace

TEST_CASE("another node runs a request, and its result comes back") {
  ForwardingNodes nodes;
  nodes.receiver.set_run([](const manage::OperationRequest& request, const ResultHandler& answer) {
    answer(JsonValue(request.operation + " on " + request.node));
  });
  nodes.forward({"ping", {}, "w2"}, nodes.far.peers->port());
  REQUIRE(nodes.result->ok());
  CHECK(**nodes.result == JsonValue("ping on w2"));
}

TEST_CASE("a node that cannot be reached or is starting is reported") {
  ForwardingNodes nodes;
  nodes.forward({"ping", {}, "w2"}, nodes.far.peers->port());
  CHECK(nodes.result->error().kind == manage::kNotForwarded);
  const std::uint16_t port = nodes.far.peers->port();
  nodes.far.peers.reset();
  nodes.result.reset();
  nodes.forward({"ping", {}, "w2"}, port);
  CHECK(nodes.result->error().kind == manage::kNotForwarded);
  CHECK(nodes.result->error().code == manage::kUnavailable);
}

TEST_CASE("other RPCs are left to others") {
  ForwardingNodes nodes;
  CHECK_FALSE(nodes.receiver.on_rpc(1, "?"));
}

}  // namespace warren::server::testing
