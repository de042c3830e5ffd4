// Problems that a rebalance would repair. They are read from its plan, so the remedy always has an effect.
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/text/words.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/placement/preview.hpp"

namespace warren::manage {
namespace {

// Fewer moves are not worth a notice.
constexpr std::ptrdiff_t kUnevenMovesMin = 10;

Remedy rebalance_all() {
  return {"Rebalance the queues. They stay available while they and their messages move.",
          {ctl_command({"rebalance", "all"})}};
}

void examine_shares(const PlanPreview& preview, const broker::Catalog& catalog, ProblemList& problems) {
  const auto is_for_shares = [](const cluster::PlannedMove& one) { return one.aim >= cluster::Aim::replicas_of_kind; };
  if (std::ranges::count_if(preview.moves, is_for_shares) < kUnevenMovesMin) return;
  std::vector<std::size_t> nodes;
  for (std::size_t index = 0; index < preview.nodes.size(); ++index)
    if (preview.nodes[index].takes_part) nodes.push_back(index);
  const auto load_of = [&](std::size_t node) {
    return preview.shares_before[node].replicas + preview.shares_before[node].owned;
  };
  const auto describe = [&](std::size_t node) {
    return fmt::format("{} hosts {} and owns {}", node_name(catalog, preview.nodes[node].id),
                       counted(preview.shares_before[node].replicas, "replica"),
                       counted(preview.shares_before[node].owned, "queue"));
  };
  const auto extremes = std::ranges::minmax(nodes, {}, load_of);
  problems.add("shares_uneven", Severity::notice, [&] {
    return Problem{fmt::format("Node {}, while node {}.", describe(extremes.max), describe(extremes.min)),
                   {rebalance_all()}};
  });
}

}  // namespace

void find_placement_problems(const PlanPreview& rebalance, const broker::Catalog& catalog, ProblemList& problems) {
  std::set<std::pair<cluster::Aim, QueueId>> reported;
  for (const cluster::PlannedMove& planned : rebalance.moves) {
    if (planned.aim != cluster::Aim::zones && planned.aim != cluster::Aim::partitions) continue;
    const broker::QueueDefinition* queue = catalog.queue(planned.queue);
    if (queue == nullptr || !reported.emplace(planned.aim, queue->whole_id()).second) continue;
    if (planned.aim == cluster::Aim::zones)
      problems.add("copies_in_one_zone", Severity::warning, [&] {
        return about_queue(catalog, *queue, {"has more replicas in one zone than necessary.", {rebalance_all()}});
      });
    else
      problems.add("partitions_skewed", Severity::notice, [&] {
        const std::string vhost(vhost_name(catalog, queue->vhost));
        return Problem{fmt::format("Queue '{}' in vhost '{}' has its partitions spread unevenly over the nodes.",
                                   queue->name, vhost),
                       {rebalance_all()},
                       vhost,
                       false,
                       {object_of(catalog, *queue)}};
      });
  }
  examine_shares(rebalance, catalog, problems);
}

}  // namespace warren::manage
