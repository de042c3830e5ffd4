// Doctor rules for damaged data, and for replicas that may not serve yet.
#include <fmt/format.h>

#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {

void find_damage_problems(const ProcessStatus& process, ProblemList& all) {
  const NodeProblems problems(process.node, all);
  if (!process.damage) return;
  const DamageCounts& counts = *process.damage;
  if (counts.damaged_chunks > counts.repaired_chunks)
    problems.add("damage_unrepaired", Severity::warning, [&] {
      return Problem{fmt::format("Node {} has found damaged message chunks {} times, and has repaired {}.",
                                 process.node, counts.damaged_chunks, counts.repaired_chunks),
                     {{"Start the nodes that hold the other replicas, and check the disk. The log lists the affected "
                       "queues. This finding clears when the node restarts."}}};
    });
  if (counts.repaired_chunks != 0 || counts.repaired_replicas != 0)
    problems.add("damage_repaired", Severity::notice, [&] {
      return Problem{fmt::format("Node {} has repaired {} message chunks and {} queue replicas from other nodes.",
                                 process.node, counts.repaired_chunks, counts.repaired_replicas),
                     {{"Check the disk, unless this node has lost a split brain, which also causes such repairs. This "
                       "finding clears when the node restarts."}}};
    });
}

void find_replica_problems(const broker::Catalog& catalog, const broker::QueueDefinition& queue, std::string_view node,
                           bool is_damaged, bool is_candidate, ProblemList& problems) {
  if (is_damaged)
    NodeProblems(node, problems).add("copy_damaged", Severity::warning, [&] {
      Problem problem{
          fmt::format("has a replica on {} that is damaged, or outdated after a split brain.", node),
          {{"Start the nodes that hold the other replicas, and keep them running until this replica has caught up."}}};
      if (!queue.has_members())
        problem.remedies.push_back({"If the policy sets ha-sync-mode to manual, run sync_queue."});
      return about_queue(catalog, queue, std::move(problem));
    });
  // With a majority an election ends by itself. Without one, queue_without_majority has the cause.
  if (is_candidate && (!queue.has_members() || broker::has_majority(catalog, queue)))
    problems.add("election_open", Severity::warning, [&] {
      return about_queue(
          catalog, queue,
          {fmt::format("is unavailable until {} has compared its replica with the others.", node),
           {{"Wait. If the problem persists, start all nodes that hold a replica, or restore network connectivity."}}});
    });
}

}  // namespace warren::manage
