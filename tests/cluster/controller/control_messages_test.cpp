#include "cluster/controller/control_messages.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <doctest/doctest.h>

namespace warren::control_messages_test {

using namespace warren::cluster;

namespace {

ControlMessage encode_and_decode(const ControlMessage& message) {
  const std::string bytes = encode(message);
  ControlMessage back;
  REQUIRE(decode(bytes, back));
  CHECK(encode(back) == bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    ControlMessage part;
    (void)decode(std::string_view(bytes).substr(0, size), part);
  }
  return back;
}

}  // namespace

TEST_CASE("every control message is decoded as it was encoded") {
  CHECK(std::get<EncodedRaftMessage>(encode_and_decode(EncodedRaftMessage{"raft"})).message == "raft");
  CHECK(std::get<Heartbeat>(encode_and_decode(Heartbeat{{NodeId(2), NodeId(9)}})).unreachable.back() == NodeId(9));
  CHECK(std::get<ForwardProposals>(encode_and_decode(ForwardProposals{{{5, kTopology, "e"}}}))
            .proposals.front()
            .log_command == "e");
  const auto verdicts =
      std::get<ForwardResults>(encode_and_decode(ForwardResults{
                                   {{5, ForwardResult::Outcome::rejected, raft::ProposalError::no_required_member}}}))
          .results;
  CHECK(verdicts.front().reason == raft::ProposalError::no_required_member);
  CHECK(std::get<ForwardProposals>(encode_and_decode(ForwardProposals{{}, 42})).incarnation == 42);
  CHECK(std::get<ForwardResults>(encode_and_decode(ForwardResults{{}, 43})).incarnation == 43);
  const NodeList members{{{{NodeId(3), "n3", broker::NodeKind::ram, "host", 4369}}}};
  CHECK(std::get<NodeList>(encode_and_decode(members)).nodes.front().node.name == "n3");
  CHECK(std::get<MembershipRequest>(encode_and_decode(MembershipRequest{77})).member_id == 77);
}

TEST_CASE("malformed control messages are rejected") {
  ControlMessage back;
  CHECK_FALSE(decode("", back));
  CHECK_FALSE(decode(std::string_view("\0", 1), back));
  CHECK_FALSE(
      decode("\x7f"
             "abc",
             back));
  CHECK_FALSE(
      decode("\x01"
             "abc",
             back));
  Heartbeat many;
  for (std::uint32_t i = 1; i <= limits::kMembersMax + 1; ++i) many.unreachable.emplace_back(i);
  CHECK_FALSE(decode(encode(many), back));
}

TEST_CASE("the encoding of a heartbeat only gains fields") {
  ControlMessage first_version;
  REQUIRE(decode(std::string("\x02\x01\0\0\0\x04\0\0\0\x03\x02\0\0\0\0", 15), first_version));
  CHECK(encode(first_version) == encode(Heartbeat{{NodeId(3)}}));
  CHECK(encode(first_version) == std::string("\x02\x01\0\0\0\x04\0\0\0\x03\x02\0\0\0\x28\x07\0\0\0\0\x09\0\0\0\0"
                                             "\x0c\0\0\0\x05\x03\0\0\0\0\x0d\0\0\0\0"
                                             "\x0f\0\0\0\x0a\x03\0\0\0\0\x04\0\0\0\0"
                                             "\x05\0\0\0\x0a\x01\0\0\0\0\x02\0\0\0\0",
                                             70));
}

TEST_CASE("a heartbeat carries the sender's alarms and listeners") {
  const Heartbeat sent{{NodeId(2)}, {3, "0.1.0", {{"[::]", 5672, "amqp", "AMQP 0-9-1"}}, {{VhostId(1), 7}}}};
  const auto received = std::get<Heartbeat>(encode_and_decode(sent));
  CHECK(received.unreachable == std::vector<NodeId>{NodeId(2)});
  CHECK(received.status.alarms == 3);
  CHECK(received.status.version == "0.1.0");
  REQUIRE(received.status.listeners.size() == 1);
  CHECK(received.status.listeners.front().port == 5672);
  CHECK(received.status.connections == broker::session::ClientTotals{{VhostId(1), 7}});
  Heartbeat many;
  many.status.listeners.resize(kListenersMax + 1);
  ControlMessage back;
  CHECK_FALSE(decode(encode(many), back));
}

}  // namespace warren::control_messages_test
