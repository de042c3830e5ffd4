#include "broker/queue/quorum/quorum_rule.hpp"

#include <variant>

namespace warren::broker {

QuorumRule::QuorumRule(FifoMessages& messages, HeldBack& held_back, bool follows_owner)
    : takeover_(follows_owner ? std::make_unique<Takeover>(messages, held_back) : nullptr) {}

bool QuorumRule::apply_settings(const QueueSettings&, const Now&) {
  return takeover_ != nullptr && takeover_->has_unclaimed();
}

void QuorumRule::release_all() {
  if (takeover_ != nullptr) takeover_->release_unclaimed();
  takeover_.reset();
}

bool QuorumRule::intercept(const QueueCommand& command, Consumers* consumers, const Now&, QueueEffects&) {
  if (takeover_ == nullptr) [[likely]]
    return false;
  if (const auto* ack = std::get_if<Ack>(&command)) takeover_->prepare(*ack);
  if (const auto* reclaim = std::get_if<Reclaim>(&command)) takeover_->on(*reclaim, consumers);
  if (const auto* sent = std::get_if<ReclaimsSent>(&command)) takeover_->on(*sent);
  // With this claim a consumer says that it has all unacked messages. That can be checked only when they have been read
  // and reclaimed.
  const auto* claim = std::get_if<PartitionClaim>(&command);
  return claim != nullptr && claim->confirmed != 0 && takeover_->defer(command);
}

std::vector<AddressedCommand> QuorumRule::take_deferred(const Now& now, const QueueEffects& effects) {
  if (takeover_ == nullptr) return {};
  return takeover_->take_early_commands(now.instant_ms, effects.majority != Majority::lost);
}

// With a single active consumer, one of a higher priority takes over as soon as the active one has acked everything.
// Until then the active one gets nothing more, or that moment might never come.
bool QuorumRule::pauses_deliveries(Consumers* consumers) {
  return takeover_ != nullptr || (consumers != nullptr && !consumers->yield_to_priority());
}

void QuorumRule::on_head_changed(const DeadLettering&, QueueEffects&) {
  if (takeover_ != nullptr) takeover_->collect();
}

void QuorumRule::on_node_down(NodeId node) {
  if (takeover_ != nullptr) takeover_->on_node_down(node);
}

bool QuorumRule::begin_last_deliveries(Consumers*, bool, const Now& now, const QueueEffects& effects) {
  if (takeover_ == nullptr) return false;
  if (takeover_->is_over(now.instant_ms, effects.running_nodes)) release_all();
  return true;
}

void QuorumRule::check_invariants() const {
  if (takeover_ != nullptr) takeover_->check_invariants();
}

}  // namespace warren::broker
