#include "shard/storage/log_entries.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"

namespace warren::log_entries_test {

using namespace warren::cluster;
using namespace warren::shard;

namespace {

void apply_write(RaftStateRecords& records, const broker::DefinitionWrite& write) { records[write.key] = write.value; }

raft::Entry vhost_entry(raft::Index index, ProposalSeq sequence, const std::string& name) {
  LogCommand logged;
  logged.proposer = NodeId(1);
  logged.incarnation = 7;
  logged.seq = sequence;
  logged.command = broker::encode(broker::AddVhost{name});
  return {{1, index}, kDefinitions, encode(logged)};
}

RaftStateRecords records_with(std::vector<raft::Member> members) {
  RaftStateRecords records;
  apply_write(records, applied_write({{1, 3}, raft::Configuration(std::move(members)), {}, {}}));
  return records;
}

const raft::Member kSelf{NodeId(1), kDiscMember, true, 1};
const raft::Member kOther{NodeId(2), kDiscMember, true, 2};

}  // namespace

TEST_CASE("definitions in the log after the last applied entry are applied") {
  RaftStateRecords records = records_with({kSelf});
  apply_write(records, entry_write(vhost_entry(4, 1, "a")));
  apply_write(records, entry_write(vhost_entry(5, 2, "b")));
  apply_write(records, entry_write(vhost_entry(7, 3, "behind a gap")));
  broker::Catalog catalog;
  apply_log_entries(records, catalog);
  CHECK(catalog.find_vhost("a") != nullptr);
  CHECK(catalog.find_vhost("b") != nullptr);
  CHECK(catalog.find_vhost("behind a gap") == nullptr);
}

TEST_CASE("only a controller with several members may send entries again") {
  CHECK_FALSE(has_other_members({}));
  CHECK_FALSE(has_other_members(records_with({kSelf})));
  CHECK(has_other_members(records_with({kSelf, kOther})));
  RaftStateRecords of_ram_node;
  apply_write(of_ram_node, hard_state_write({}));
  CHECK(has_other_members(of_ram_node));
}

}  // namespace warren::log_entries_test
