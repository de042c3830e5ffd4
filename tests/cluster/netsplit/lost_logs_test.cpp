#include "cluster/netsplit/lost_logs.hpp"

#include <doctest/doctest.h>

namespace warren::lost_logs_test {

using namespace warren::cluster;

namespace {

LogHolder disc(std::uint32_t id, raft::Index last) {
  return {NodeId(id), true, true, {true, true, {1, last}, {1, last}}};
}
LogHolder running_ram(std::uint32_t id, raft::Index last) { return {NodeId(id), false, true, disc(id, last).status}; }
LogHolder restarted_ram(std::uint32_t id, raft::Index acknowledged) {
  return {NodeId(id), false, true, {true, true, {}, {1, acknowledged}}};
}
LogHolder rebooted_ram(std::uint32_t id) { return {NodeId(id), false, true, {.is_reported = true}}; }

std::uint32_t founder(const std::vector<LogHolder>& nodes) { return find_founder_after_lost_logs(nodes).value; }

}  // namespace

TEST_CASE("no generation begins while an election can succeed") {
  CHECK(founder({disc(1, 5), running_ram(2, 5), rebooted_ram(3)}) == 0);
  CHECK(founder({disc(1, 5), running_ram(2, 9), rebooted_ram(3)}) == 0);
  CHECK(founder({disc(1, 5), restarted_ram(2, 5), restarted_ram(3, 9)}) == 0);
  CHECK(founder({disc(1, 5), disc(2, 4), rebooted_ram(3)}) == 0);
}

TEST_CASE("the disc node with the longest log begins a generation when lost logs prevent an election") {
  CHECK(founder({disc(1, 5), rebooted_ram(2)}) == 1);
  CHECK(founder({disc(1, 5), rebooted_ram(2), rebooted_ram(3)}) == 1);
  CHECK(founder({disc(1, 5), restarted_ram(2, 6), restarted_ram(3, 6)}) == 1);
  CHECK(founder({disc(1, 5), disc(2, 6), rebooted_ram(3), rebooted_ram(4)}) == 2);
  CHECK(founder({disc(2, 5), disc(1, 5), rebooted_ram(3), rebooted_ram(4)}) == 1);
  CHECK(founder({disc(1, 5), running_ram(2, 9), rebooted_ram(3), rebooted_ram(4)}) == 1);
}

}  // namespace warren::lost_logs_test
