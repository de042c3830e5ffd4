#include "cluster/raft/member_log.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/raft/sim/kinds.hpp"

namespace warren::member_log_test {

using namespace warren::raft;

namespace {

Configuration members(std::uint32_t count) {
  std::vector<Member> members;
  for (std::uint32_t i = 1; i <= count; ++i) members.push_back({NodeId(i), kDisc, true, i});
  return Configuration(members);
}

Entry command(Index index) { return {{2, index}, EntryType::command, "c"}; }

// Has the snapshot 1 and the entries 2 to 5, of which entry 3 is a configuration.
MemberLog sample() {
  return MemberLog({{1, 1}, members(1), nullptr},
                   {command(2), {{2, 3}, EntryType::configuration, encode(members(3))}, command(4), command(5)});
}

}  // namespace

TEST_CASE("a recovered log has nothing to persist") {
  const MemberLog log = sample();
  CHECK_FALSE(log.has_changes());
  CHECK(log.entries().last_index() == 5);
  CHECK(log.configurations().current() == members(3));
}

TEST_CASE("a few long entries need a snapshot too, and do not stay behind it") {
  MemberLog log = sample();
  for (Index index = 6; index <= 11; ++index) log.append({{2, index}, EntryType::command, std::string(3 << 20, 'c')});
  CHECK_FALSE(log.request_snapshot(10, 1000));
  CHECK(log.request_snapshot(11, 1000));
  log.end_snapshot_request();
  log.compact(11, nullptr, 1000);
  CHECK(log.entries().base().index == 10);
  CHECK_FALSE(log.request_snapshot(11, 1000));
}

TEST_CASE("changes are taken once, from the first changed entry on") {
  MemberLog log = sample();
  log.truncate_after(3);
  log.append(command(4));
  Persist persist;
  log.take_changes(persist);
  CHECK(persist.replace_from == 4);
  CHECK(persist.entries.size() == 1);
  CHECK_FALSE(persist.snapshot);
  CHECK_FALSE(log.has_changes());
}

TEST_CASE("a truncated configuration is no longer in force") {
  MemberLog log = sample();
  log.truncate_after(2);
  CHECK(log.configurations().current() == members(1));
}

TEST_CASE("a snapshot replaces all entries but the trailing ones") {
  MemberLog log = sample();
  log.compact(4, nullptr, 1);
  CHECK(log.snapshot().last == LogId{2, 4});
  CHECK(log.snapshot().configuration == members(3));
  CHECK(log.entries().base().index == 3);
  Persist persist;
  log.take_changes(persist);
  CHECK(persist.snapshot);
  CHECK_FALSE(persist.replace_from);
}

TEST_CASE("a received snapshot replaces the whole log") {
  MemberLog log = sample();
  log.install({{3, 9}, members(2), nullptr});
  CHECK(log.entries().last() == LogId{3, 9});
  CHECK(log.configurations().current() == members(2));
  Persist persist;
  log.take_changes(persist);
  CHECK(persist.replace_from == 0);
  CHECK(persist.entries.empty());
}

TEST_CASE("a snapshot is requested once") {
  MemberLog log = sample();
  CHECK_FALSE(log.request_snapshot(5, 10));
  CHECK(log.request_snapshot(11, 10));
  CHECK_FALSE(log.request_snapshot(12, 10));
  log.end_snapshot_request();
  CHECK(log.request_snapshot(12, 10));
}

TEST_CASE("a large snapshot is replaced less often") {
  MemberLog log = sample();
  log.install({{1, 100}, log.snapshot().configuration, std::make_shared<const std::string>(3 << 20, 'x')});
  CHECK_FALSE(log.request_snapshot(139, 10));
  CHECK(log.request_snapshot(140, 10));
}

}  // namespace warren::member_log_test
