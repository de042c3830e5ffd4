#include "cluster/raft/log.hpp"

#include <doctest/doctest.h>

namespace warren::log_test {

using namespace warren::raft;

namespace {

Entry entry(Term term, Index index, std::string command = "c") {
  return {{term, index}, EntryType::command, std::move(command)};
}

Log sample() { return Log({1, 4}, {entry(1, 5), entry(2, 6), entry(2, 7), entry(4, 8)}); }

}  // namespace

TEST_CASE("a log knows its base and the terms of its entries") {
  const Log log = sample();
  CHECK(log.last() == LogId{4, 8});
  CHECK(log.term_at(4) == 1);
  CHECK(log.term_at(7) == 2);
  CHECK_FALSE(log.term_at(3).has_value());
  CHECK_FALSE(log.term_at(9).has_value());
  CHECK(log.contains({2, 6}));
  CHECK_FALSE(log.contains({1, 6}));
}

TEST_CASE("an empty log ends at its base") {
  CHECK(Log().last() == LogId{0, 0});
  CHECK(Log({3, 9}, {}).last() == LogId{3, 9});
}

TEST_CASE("the last entry that may match has a term that is not above the other log's") {
  const Log log = sample();
  CHECK(log.find_conflict_by_term(8, 3) == LogId{2, 7});
  CHECK(log.find_conflict_by_term(20, 9) == LogId{4, 8});
  CHECK(log.find_conflict_by_term(6, 1) == LogId{1, 5});
  CHECK(log.find_conflict_by_term(2, 0) == LogId{1, 4});
}

TEST_CASE("a slice is limited in bytes and entries, but has at least one entry if there is any") {
  const Log log({1, 1}, {entry(1, 2, "aaaa"), entry(1, 3, "bbbb"), entry(1, 4, "cc")});
  CHECK(log.slice(2, 8, 10).size() == 2);
  CHECK(log.slice(2, 1, 10).size() == 1);
  CHECK(log.slice(2, 100, 2).size() == 2);
  CHECK(log.slice(5, 100, 2).empty());
}

TEST_CASE("the size stays correct when entries are removed at either end") {
  Log log = sample();
  const std::size_t each = log.bytes() / 4;
  log.truncate_after(7);
  log.compact_to(6);
  CHECK(log.base() == LogId{2, 6});
  CHECK(log.last() == LogId{2, 7});
  CHECK(log.bytes() == each);
  log.reset({5, 20});
  CHECK(log.last() == LogId{5, 20});
  CHECK(log.bytes() == 0);
}

TEST_CASE("a long log keeps its indexes while compacted entries are freed by later appends") {
  Log log;
  const auto append = [&] { log.append(entry(1, log.last_index() + 1, std::to_string(log.last_index() + 1))); };
  while (log.last_index() < 30'000) append();
  log.compact_to(30'000);
  CHECK(log.last() == LogId{1, 30'000});
  CHECK(log.bytes() == 0);
  bool is_right = true;
  while (log.last_index() < 40'000) {
    append();
    is_right &= log.at(30'001).command == "30001" && log.at(log.last_index()).id == log.last();
  }
  CHECK(is_right);
  CHECK_FALSE(log.term_at(29'999));
}

}  // namespace warren::log_test
