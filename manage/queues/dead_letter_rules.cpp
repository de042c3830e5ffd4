// Dead and due messages that wait for a target queue.
#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text/words.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

// A target that is full for a moment, or fails over, is no problem.
constexpr Instant kReportedAfter_ms = 1000;
constexpr std::size_t kTargetsMax = 3;  // that are reported for one queue

// Returns the reason, and what to do about it.
std::pair<std::string, Remedy> explain_target(const broker::Catalog& catalog, const broker::QueueDefinition& target,
                                              bool is_late) {
  const std::string_view node = node_name(catalog, target.owner);
  if (!catalog.node_reachable(target.owner))
    return {fmt::format("its node {} is down", node), {"Start that node, or restore its network."}};
  if (is_late)
    return {"it does not confirm them",
            {fmt::format("Check the disk of node {}, and the nodes with the queue's other replicas.", node)}};
  return {"it rejects them, probably because it is full",
          {"Consume or move the messages of that queue, or raise its length limit."}};
}

// Returns the targets with the most parked messages.
std::vector<QueueId> awaited_targets(const broker::DeadMessages& dead) {
  std::vector<QueueId> targets;
  for (const auto& [target, messages] : dead.parked()) targets.push_back(target);
  const QueueId late = dead.status.late_target;
  if (late && dead.parked_for(late) == 0) targets.push_back(late);
  std::ranges::stable_sort(targets, std::greater(), [&](QueueId target) { return dead.parked_for(target); });
  targets.resize(std::min(targets.size(), kTargetsMax));
  return targets;
}

// `target`: null for the messages without a route.
Problem describe_wait(const ExaminedQueue& examined, const broker::DeadMessages& dead,
                      const broker::QueueDefinition* target) {
  const broker::Catalog& catalog = examined.catalog;
  const std::string held =
      fmt::format("has been holding {} for {}",
                  counted(dead.unpurged(), examined.definition.is_delayed() ? "due message" : "dead letter"),
                  duration_text((examined.now_ms - dead.status.stuck_since) / 1000));
  if (target == nullptr)
    return {fmt::format("{}, and waits for a route: they match no queue.", held),
            {{"Declare the dead-letter exchange, and bind a queue that matches these messages."}}};
  const auto [reason, remedy] = explain_target(catalog, *target, dead.status.late_target == target->ref.id);
  Problem problem{fmt::format("{}, and waits for {}: {}.", held, queue_phrase(catalog, *target), reason), {remedy}};
  problem.objects.push_back(object_of(catalog, *target));
  return problem;
}

}  // namespace

void find_dead_letter_problems(const ExaminedQueue& examined, ProblemList& problems) {
  const broker::DeadMessages* dead = examined.queue.dead_messages();
  if (dead == nullptr || dead->unpurged() == 0 || dead->status.stuck_since > examined.now_ms - kReportedAfter_ms)
    return;
  for (const QueueId id : awaited_targets(*dead)) {
    const broker::QueueDefinition* target = examined.catalog.queue(id);
    if (target == nullptr && id != broker::DeadMessages::kNoRoute) continue;
    problems.add("dead_letters_blocked", Severity::warning, [&] {
      return about_queue(examined.catalog, examined.definition, describe_wait(examined, *dead, target));
    });
  }
}

}  // namespace warren::manage
