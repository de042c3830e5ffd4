#include "server/log/log_history.hpp"

#include <doctest/doctest.h>

namespace warren::log_history_test {

using server::LogHistory;

namespace {

void add_failed_logins(LogHistory& history, std::uint64_t count, Instant now) {
  for (std::uint64_t port = 0; port < count; ++port)
    history.add({"login from port " + std::to_string(port) + " failed", LogLevel::error}, now);
}

}  // namespace

TEST_CASE("warnings that differ in numbers are reported together while they repeat") {
  LogHistory history;
  for (int i = 0; i < 100; ++i) history.add({"accepted", LogLevel::info}, 0);
  add_failed_logins(history, LogHistory::kRepeatsMin - 1, 0);
  CHECK(history.problems(0).empty());
  add_failed_logins(history, 1, 1);
  REQUIRE(history.problems(1).size() == 1);
  CHECK(history.problems(1).front().count == LogHistory::kRepeatsMin);
  CHECK(history.problems(1 + LogHistory::kQuietTime_ms).empty());
  add_failed_logins(history, 1, 1 + LogHistory::kQuietTime_ms);
  CHECK(history.problems(1 + LogHistory::kQuietTime_ms).empty());
}

TEST_CASE("many different warnings displace neither a lasting fault nor a repeated warning") {
  LogHistory history;
  history.add(fault_line(LastingFault::listener_failed, "port 1 is taken"), 0);
  add_failed_logins(history, LogHistory::kRepeatsMin, 0);
  for (std::size_t i = 1; i < 3 * LogHistory::kGroupsMax; ++i) history.add({std::string(i, 'x'), LogLevel::warning}, 1);
  CHECK(history.problems(1).size() == 2);
  CHECK(history.problems(10 * LogHistory::kQuietTime_ms).size() == 1);
  history.clear(LastingFault::listener_failed);
  CHECK(history.problems(10 * LogHistory::kQuietTime_ms).empty());
}

TEST_CASE("damage is reported for a day, and a fault that an operator can remove for as long as it lasts") {
  LogHistory history;
  history.add(fault_line(LastingFault::data_damaged, "the WAL is damaged"), 0);
  history.add(fault_line(LastingFault::listener_failed, "port 1 is taken"), 0);
  CHECK(history.problems(LogHistory::kPastFaultTime_ms - 1).size() == 2);
  REQUIRE(history.problems(LogHistory::kPastFaultTime_ms).size() == 1);
  CHECK(history.problems(LogHistory::kPastFaultTime_ms).front().fault == LastingFault::listener_failed);
}

}  // namespace warren::log_history_test
