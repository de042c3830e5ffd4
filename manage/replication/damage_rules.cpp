// Problems of damaged data, and of copies of queues that may not serve yet.
#include <fmt/format.h>

#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {

void find_damage_problems(const ProcessStatus& process, ProblemList& problems) {
  if (!process.damage) return;
  const DamageCounts& counts = *process.damage;
  if (counts.damaged_chunks > counts.repaired_chunks)
    problems.add("damage_unrepaired", Severity::warning, [&] {
      return Problem{fmt::format("Node {} has found damaged chunks {} times, and has repaired {}.", process.node,
                                 counts.damaged_chunks, counts.repaired_chunks),
                     {{"Start the nodes with other copies, and check the disk. The log names the queues. A restart of "
                       "the node ends this report."}}};
    });
  if (counts.repaired_chunks != 0 || counts.repaired_copies != 0)
    problems.add("damage_repaired", Severity::notice, [&] {
      return Problem{fmt::format("Node {} has repaired {} chunks and {} copies of queues from other nodes.",
                                 process.node, counts.repaired_chunks, counts.repaired_copies),
                     {{"Check the disk. A restart of the node ends this report."}}};
    });
}

void find_copy_problems(const broker::Catalog& catalog, const broker::QueueDefinition& queue, std::string_view node,
                        bool is_damaged, bool is_candidate, ProblemList& problems) {
  if (is_damaged)
    problems.add("copy_damaged", Severity::warning, [&] {
      Problem problem{fmt::format("has a damaged copy on {}.", node),
                      {{"Start the nodes with other copies, and stop none of them until this one has caught up."}}};
      if (!queue.has_members()) problem.remedies.push_back({"If the policy has ha-sync-mode manual, run sync_queue."});
      return about_queue(catalog, queue, std::move(problem));
    });
  // With a majority an election ends by itself. Without one, queue_without_majority has the cause.
  if (is_candidate && (!queue.has_members() || broker::has_majority(catalog, queue)))
    problems.add("election_open", Severity::warning, [&] {
      return about_queue(catalog, queue,
                         {fmt::format("does not serve until {} has compared its copy with the other ones.", node),
                          {{"Wait. If it lasts, start all nodes with a copy, or repair the network."}}});
    });
}

}  // namespace warren::manage
