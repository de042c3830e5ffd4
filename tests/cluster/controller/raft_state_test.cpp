#include "cluster/controller/raft_state.hpp"

#include <doctest/doctest.h>

#include "cluster/controller/disc_rule.hpp"

namespace warren::raft_state_test {

using namespace warren::cluster;

namespace {

raft::Entry entry(raft::Term term, raft::Index index, std::string command) {
  return {{term, index}, kDefinitions, std::move(command)};
}

void apply_write(RaftStateRecords& records, const broker::DefinitionWrite& write) {
  CHECK(is_raft_state_key(write.key));
  if (write.erased)
    records.erase(write.key);
  else
    records[write.key] = write.value;
}

AppliedState applied_state(raft::Index index) {
  return {{2, index},
          raft::Configuration({{NodeId(1), kDiscMember, true, 9}}),
          {{NodeId(1), 5, 77}},
          {{{NodeId(4), "n4", broker::NodeKind::ram, "host", 25672}}}};
}

}  // namespace

TEST_CASE("the controller's state is restored from its records") {
  RaftStateRecords records;
  raft::HardState state;
  state.term = 3;
  state.vote = NodeId(1);
  apply_write(records, hard_state_write(state));
  apply_write(records, applied_write(applied_state(4)));
  for (raft::Index index = 3; index <= 6; ++index) apply_write(records, entry_write(entry(2, index, "c")));
  apply_write(records, entry_erase(3));
  std::vector<std::string> complaints;
  const StoredRaftState agreement = read_raft_state(records, complaints);
  CHECK(complaints.empty());
  REQUIRE(agreement.hard_state.has_value());
  CHECK(*agreement.hard_state == state);
  REQUIRE(agreement.applied.has_value());
  CHECK(agreement.applied->log_id == raft::LogId{2, 4});
  CHECK(agreement.applied->configuration.voter_count() == 1);
  CHECK(agreement.applied->applied_proposals.front().applied_up_to == 77);
  CHECK(agreement.applied->removed_nodes.front().node.name == "n4");
  REQUIRE(agreement.entries.size() == 2);
  CHECK(agreement.entries.front().id.index == 5);
}

TEST_CASE("entries after a gap or a corrupt record are skipped, and corrupt records cause a warning") {
  RaftStateRecords records;
  apply_write(records, applied_write(applied_state(4)));
  apply_write(records, entry_write(entry(2, 5, "a")));
  apply_write(records, entry_write(entry(2, 7, "b")));
  std::vector<std::string> complaints;
  CHECK(read_raft_state(records, complaints).entries.size() == 1);
  for (auto& [key, value] : records) value = "damaged";
  const StoredRaftState damaged = read_raft_state(records, complaints);
  CHECK_FALSE(damaged.applied.has_value());
  CHECK(damaged.entries.empty());
  CHECK(complaints.size() == 1);
}

TEST_CASE("a repeated proposal is recognised, one of another process is not") {
  ProposalDedup dedup;
  LogCommand logged;
  logged.proposer = NodeId(2);
  logged.incarnation = 1;
  logged.seq = 5;
  CHECK(dedup.record(logged));
  CHECK_FALSE(dedup.record(logged));
  logged.seq = 4;
  CHECK(dedup.record(logged));
  CHECK_FALSE(dedup.record(logged));
  logged.seq = 6;
  CHECK(dedup.record(logged));
  logged.incarnation = 2;
  logged.seq = 1;
  CHECK(dedup.record(logged));
  logged.incarnation = 1;
  logged.seq = 9;
  CHECK_FALSE(dedup.record(logged));
  CHECK(dedup.all().size() == 1);
}

TEST_CASE("late proposals are applied until their proposer no longer waits for them") {
  ProposalDedup dedup;
  const auto comes = [&](ProposalSeq seq, ProposalSeq open_from) {
    return dedup.record({NodeId(2), 1, seq, false, {}, {}, open_from});
  };
  CHECK(comes(1, 1));
  CHECK(comes(4, 2));
  CHECK(comes(3, 2));
  CHECK(dedup.all().front().applied_up_to == 1);
  CHECK(dedup.all().front().out_of_order.size() == 2);
  CHECK_FALSE(dedup.is_applied(NodeId(2), 1, 2));
  CHECK(comes(2, 2));
  CHECK_FALSE(comes(4, 2));
  CHECK(dedup.all().front().applied_up_to == 4);
  CHECK(dedup.all().front().out_of_order.empty());
  CHECK(comes(9, 8));
  CHECK_FALSE(comes(7, 5));
  CHECK(comes(8, 8));
  CHECK(dedup.all().front().applied_up_to == 9);
  for (ProposalSeq seq = 20; seq < 20 + 2 * ProposalDedup::kOutOfOrderMax; ++seq) comes(seq, 9);
  CHECK(dedup.all().front().out_of_order.size() <= ProposalDedup::kOutOfOrderMax);
}

TEST_CASE("a rejected proposal is remembered while its proposer may wait for the result") {
  ProposalDedup dedup;
  const auto comes = [&](ProposalSeq seq, ProposalSeq open_from) {
    const LogCommand logged{NodeId(2), 1, seq, false, {}, {}, open_from};
    REQUIRE(dedup.record(logged));
    return logged;
  };
  dedup.record_rejection(comes(1, 1), broker::precondition_failed("no"));
  comes(2, 1);
  const std::optional<broker::ClientError> refusal = dedup.rejection_of(NodeId(2), 1);
  REQUIRE(refusal);
  CHECK(refusal->code == amqp::ReplyCode::precondition_failed);
  CHECK(refusal->text == "no");
  CHECK_FALSE(dedup.rejection_of(NodeId(2), 2));
  CHECK_FALSE(dedup.rejection_of(NodeId(1), 1));
  comes(3, 2);
  CHECK_FALSE(dedup.rejection_of(NodeId(2), 1));
  for (ProposalSeq seq = 4; seq < 4 + 2 * ProposalDedup::kRejectedMax; ++seq)
    dedup.record_rejection(comes(seq, 2), broker::precondition_failed("no"));
  CHECK(dedup.all().front().rejected.size() == ProposalDedup::kRejectedMax);
}

TEST_CASE("a controller snapshot is decoded as it was encoded, and malformed bytes are rejected") {
  const ControllerSnapshot snapshot{
      {{NodeId(3), 4, 5}}, "catalog", {{{NodeId(4), "n4", broker::NodeKind::ram, "host", 25672}}}};
  ControllerSnapshot back;
  REQUIRE(decode(encode(snapshot), back));
  CHECK(back.catalog == "catalog");
  CHECK(back.applied_proposals.front().node == NodeId(3));
  CHECK(back.removed_nodes.front().node.cluster_port == 25672);
  CHECK_FALSE(decode("nonsense", back));
}

TEST_CASE("removed nodes are remembered until a configuration without them is committed") {
  RemovedNodes parting;
  for (std::uint32_t id = 2; id <= 3; ++id)
    parting.add({.id = NodeId(id), .name = "n" + std::to_string(id), .host = {}});
  parting.keep_members(raft::Configuration(
      {{NodeId(1), kDiscMember, true, 9}, {NodeId(3), member_kind(broker::NodeKind::ram), true, 9}}));
  REQUIRE(parting.all().size() == 1);
  CHECK(parting.all().front().node.name == "n3");
  for (std::uint32_t id = 10; id < 10 + 2 * RemovedNodes::kMax; ++id)
    parting.add({.id = NodeId(id), .name = "n", .host = {}});
  CHECK(parting.all().size() == RemovedNodes::kMax);
}

}  // namespace warren::raft_state_test
