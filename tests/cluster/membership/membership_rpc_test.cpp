#include "cluster/membership/membership_rpc.hpp"

#include <doctest/doctest.h>

namespace warren::membership_rpc_test {

using namespace warren::cluster;

namespace {

RpcMessage encode_and_decode(const RpcMessage& message) {
  const std::string bytes = encode(message);
  RpcMessage back;
  REQUIRE(decode(bytes, back));
  CHECK(encode(back) == bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    RpcMessage part;
    (void)decode(std::string_view(bytes).substr(0, size), part);
  }
  return back;
}

}  // namespace

TEST_CASE("every request and response is decoded as it was encoded") {
  broker::NodeDefinition node;
  node.id = NodeId(4);
  node.name = "n@h";
  node.kind = broker::NodeKind::ram;
  node.host = "h";
  node.cluster_port = 25672;
  CHECK(std::get<JoinRequest>(encode_and_decode(JoinRequest{"b@h", broker::NodeKind::witness, "h", 9})).port == 9);
  CHECK(std::get<JoinResponse>(encode_and_decode(JoinResponse{"no", 0, 0, {}})).error == "no");
  CHECK(std::get<JoinResponse>(encode_and_decode(JoinResponse{{}, 4, 77, {{node}}})).nodes.front().node.cluster_port ==
        25672);
  CHECK(std::get<LeaveRequest>(encode_and_decode(LeaveRequest{"b@h", 77})).generation == 77);
  CHECK(std::get<LeaveRequest>(encode_and_decode(LeaveRequest{"b@h", 77, 3})).node_id == 3);
  CHECK(std::get<LeaveResponse>(encode_and_decode(LeaveResponse{"no"})).error == "no");
  CHECK(std::get<QueryRequest>(encode_and_decode(QueryRequest{"{}"})).line == "{}");
  CHECK(std::get<QueryResponse>(encode_and_decode(QueryResponse{"[]"})).rows == "[]");
  const auto list = std::get<MemberList>(encode_and_decode(MemberList{77, {{node}}}));
  CHECK(list.generation == 77);
  CHECK(list.nodes.front().node.name == "n@h");
}

TEST_CASE("malformed requests are rejected") {
  RpcMessage back;
  CHECK_FALSE(decode("", back));
  CHECK_FALSE(decode("\x7f", back));
  CHECK_FALSE(decode("\x03zzz", back));
}

}  // namespace warren::membership_rpc_test
