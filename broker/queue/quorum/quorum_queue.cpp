// The steps that a classic queue takes only as a quorum queue.
#include <utility>

#include "broker/queue/types/classic_queue.hpp"

namespace warren::broker {

void ClassicQueue::set_quorum(const QueueSettings& settings) {
  if (settings.quorum && quorum_ == nullptr) quorum_ = std::make_unique<QuorumParts>(messages_);
  if (quorum_ == nullptr) return;
  has_requeued_ |= quorum_->held_back() != 0;
  if (settings.quorum) return quorum_->returned.apply_settings(settings);
  quorum_->release_all();
  quorum_.reset();
}

void ClassicQueue::advance_quorum(QueueEffects& effects) {
  if (takeover() != nullptr) takeover()->collect();
  while (auto spent = quorum_->returned.advance()) discard(std::move(spent->queued), spent->reason, effects);
}

void ClassicQueue::on(const Reclaim& reclaim, const Now&, QueueEffects&) {
  if (takeover() != nullptr) takeover()->on(reclaim, consumers_.get());
}

void ClassicQueue::on(const ReclaimsSent& sent, const Now&, QueueEffects&) {
  if (takeover() != nullptr) takeover()->on(sent);
}

void ClassicQueue::end_quorum_batch(const Now& now, QueueEffects& effects) {
  has_requeued_ |= takeover() != nullptr || quorum_->returned.deadline() <= now.instant_ms;
  if (takeover() != nullptr) {
    auto early = takeover()->take_early_commands(now.instant_ms, effects.majority != Majority::lost);
    step(early, now, effects);
    if (takeover()->is_over(now.instant_ms, effects.running_nodes)) quorum_->end_takeover();
  }
  quorum_->returned.release_due(now.instant_ms);
  advance_quorum(effects);
}

}  // namespace warren::broker
