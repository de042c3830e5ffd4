// Problems of nodes that run but are not healthy.
#include <fmt/format.h>

#include <algorithm>

#include "manage/core/rules.hpp"

namespace warren::manage {

// The status of the cluster shows these, so they are found while the node answers no query too.
void find_health_problems(const MemberStatus& member, ProblemList& all) {
  const NodeProblems problems(member.name, all);
  if (!member.running) return;
  // Only the comparison with other nodes changes the health, so a single node has just the alarm.
  if (member.health == "failed_disk" || std::ranges::count(member.alarms, "disk_failure") != 0)
    problems.add("failed_disk", Severity::critical, [&] {
      return Problem{
          fmt::format("Disk writes on node {} are failing or hanging. Publishers that need its disk are blocked.",
                      member.name),
          {{"Repair the disk or free up space on it; the node then recovers automatically. Failed writes are reported "
            "in the node's log, hung writes only in the kernel log."}}};
    });
  else if (member.health == "slow_disk")
    problems.add("slow_disk", Severity::warning, [&] {
      return Problem{
          fmt::format("Node {} has much higher fsync latency than the other nodes, so it is handing over ownership of "
                      "its replicated queues.",
                      member.name),
          {{"Check the disk and other processes that use it. Once latency is back to normal, rebalance the queues.",
            {ctl_command({"rebalance", "all"})}}}};
    });
  else if (member.health == "partly_reachable")
    problems.add("partly_reachable", Severity::warning, [&] {
      return Problem{
          fmt::format("Node {} can reach only some of the running nodes, so it is handing over ownership of its "
                      "replicated queues.",
                      member.name),
          {{"Restore network connectivity, then rebalance the queues.", {ctl_command({"rebalance", "all"})}}}};
    });
}

}  // namespace warren::manage
