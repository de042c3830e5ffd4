// Dead and due messages that wait for a target queue.
#include <fmt/core.h>

#include <string>

#include "base/text/words.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

// A target that is full for a moment, or fails over, is no problem.
constexpr Instant kReportedAfter_ms = 1000;

// Returns the reason, and what to do about it.
std::pair<std::string, Remedy> explain_target(const broker::Catalog& catalog, const broker::QueueDefinition& target,
                                              bool is_late) {
  const std::string_view node = node_name(catalog, target.owner);
  if (!catalog.node_reachable(target.owner))
    return {fmt::format("its node {} is down", node), {"Start that node, or restore its network."}};
  if (is_late)
    return {"it does not confirm them",
            {fmt::format("Check the disk of node {}, and the nodes with the queue's other replicas.", node)}};
  return {"it rejects them, probably because it is full", {"Add consumers to that queue, or raise its length limit."}};
}

}  // namespace

void find_dead_letter_problems(const ExaminedQueue& examined, ProblemList& problems) {
  const broker::DeadMessages* dead = examined.queue.dead_messages();
  if (dead == nullptr || dead->status.stuck_since > examined.now_ms - kReportedAfter_ms) return;
  const broker::Catalog& catalog = examined.catalog;
  const QueueId id = dead->has_parked() ? dead->most_parked_target() : dead->status.late_target;
  const broker::QueueDefinition* target = catalog.queue(id);
  if (target == nullptr && id != broker::DeadMessages::kNoRoute) return;
  problems.add("dead_letters_blocked", Severity::warning, [&] {
    const std::string held =
        fmt::format("has been holding {} for {}",
                    counted(dead->size(), examined.definition.is_delayed() ? "due message" : "dead letter"),
                    duration_text((examined.now_ms - dead->status.stuck_since) / 1000));
    if (target == nullptr)
      return about_queue(catalog, examined.definition,
                         {fmt::format("{}, because they reach no queue.", held),
                          {{"Declare the dead-letter exchange, and bind a queue that matches these messages."}}});
    const auto [reason, remedy] = explain_target(catalog, *target, dead->status.late_target == id);
    Problem problem{fmt::format("{}, and waits for {}: {}.", held, queue_phrase(catalog, *target), reason), {remedy}};
    problem.objects.push_back(object_of(catalog, *target));
    return about_queue(catalog, examined.definition, std::move(problem));
  });
}

}  // namespace warren::manage
