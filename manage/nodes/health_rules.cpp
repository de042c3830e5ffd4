// Problems of nodes that run but are not healthy.
#include <fmt/format.h>

#include <algorithm>

#include "manage/core/rules.hpp"

namespace warren::manage {

// The status of the cluster shows these, so they are found while the node answers no query too.
void find_health_problems(const MemberStatus& member, ProblemList& problems) {
  if (!member.running) return;
  // Only the comparison with other nodes changes the health, so a single node has just the alarm.
  if (member.health == "failed_disk" || std::ranges::count(member.alarms, "disk_failure") != 0)
    problems.add("failed_disk", Severity::critical, [&] {
      return Problem{
          fmt::format("The writes of node {} fail or hang. Publishers that need its disk are blocked.", member.name),
          {{"Repair the disk, or free space on it. The node then continues by itself. Its log has the errors of failed "
            "writes; those that hang show only in the log of the kernel."}}};
    });
  else if (member.health == "slow_disk")
    problems.add("slow_disk", Severity::warning, [&] {
      return Problem{
          fmt::format("The syncs of node {} take much longer than those of the other nodes, so it gives up its "
                      "replicated queues.",
                      member.name),
          {{"Check the disk, and what else uses it. When it is fast again, give the node its share of the queues.",
            {ctl_command({"rebalance", "all"})}}}};
    });
  else if (member.health == "partly_reachable")
    problems.add("partly_reachable", Severity::warning, [&] {
      return Problem{
          fmt::format("Node {} reaches only some of the running nodes, so it gives up its replicated queues.",
                      member.name),
          {{"Repair the network. Then give the node its share of the queues.", {ctl_command({"rebalance", "all"})}}}};
    });
}

}  // namespace warren::manage
