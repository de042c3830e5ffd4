#include "cluster/partition/isolation.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warren::cluster {
namespace {

// The isolation must last until the other partition has detected it, which then has another generation. This
// limit is added to the time after which a silent node is unreachable.
constexpr Instant kIsolateAtMost_ms = 9000;
constexpr Instant kIsolateAfterwards_ms = 1000;

bool is_reachable(NodeId node, const PartitionSurvey& survey) {
  const auto member = std::ranges::find(survey.members, node, &MemberView::id);
  return member != survey.members.end() && member->is_reachable;
}

}  // namespace

bool Isolation::ignores(NodeId node) const { return std::ranges::find(ignored_, node) != ignored_.end(); }

void Isolation::step(const PartitionSurvey& survey, bool has_served, const ClusterView& view, Instant now,
                     StepEffects& effects) {
  if (!ignored_.empty()) {
    if (view.generation.id != std::exchange(generation_, view.generation.id))
      ignored_until_ = std::min(ignored_until_, now + kIsolateAfterwards_ms);
    // If the partial partition has ended, the isolation would cause another one.
    if (now >= ignored_until_ || is_reachable(unreachable_, survey)) ignored_.clear();
    return;
  }
  const auto partial = std::ranges::find_if(survey.partials, [&](const PartialPartition& one) {
    return view.catalog.node_running(one.node) && must_isolate(view.identity.self, one, survey.members);
  });
  if (partial == survey.partials.end() || !has_served) {
    partial_since_ = kNever;
    return;
  }
  if (partial_since_ == kNever) partial_since_ = now;
  if (now < partial_since_ + partial_for_ms(view.detector.settings())) return;
  partial_since_ = kNever;
  ignored_ = partial->bridges;
  unreachable_ = partial->node;
  ignored_until_ = now + view.detector.settings().down_after_ms + kIsolateAtMost_ms;
  generation_ = view.generation.id;
  effects.output.log_lines.push_back(
      {fmt::format("partition: isolating this node from all nodes that reach node {}", view.name_of(partial->node)),
       LogLevel::warning});
}

}  // namespace warren::cluster
