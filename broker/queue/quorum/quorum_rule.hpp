// The delivery rule that makes a FIFO queue behave as a quorum queue towards its clients (decision 64).
//
// Unacked messages stay with their channels when the queue gets a new owner (Takeover), and a single active consumer
// gives way to one of a higher priority. Every quorum queue also has the rule Redeliveries.
//
// Replication is no part of this rule. The members, their majority and the election are in mirror/, and streams and
// delayed exchanges use them too.
#pragma once

#include <memory>

#include "broker/queue/fifo/delivery_rule.hpp"
#include "broker/queue/quorum/takeover.hpp"

namespace warren::broker {

class QuorumRule final : public DeliveryRule {
 public:
  // If `follows_owner`, the queue had an earlier owner or process, so channels may first reclaim their unacked messages
  // (Takeover). Requires: `messages` and `held_back` outlive this.
  QuorumRule(FifoMessages& messages, HeldBack& held_back, bool follows_owner);

  bool apply_settings(const QueueSettings& settings, const Now& now) override;
  // Ends the takeover. The messages that no channel has reclaimed become ready for redelivery.
  void release_all() override;

  bool intercept(const QueueCommand& command, Consumers* consumers, const Now& now, QueueEffects& effects) override;
  std::vector<AddressedCommand> take_deferred(const Now& now, const QueueEffects& effects) override;

  bool awaits_reclaims() const override { return takeover_ != nullptr; }
  bool pauses_deliveries(Consumers* consumers) override;
  void on_head_changed(const DeadLettering& dead_lettering, QueueEffects& effects) override;
  void on_node_down(NodeId node) override;

  bool begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now,
                             const QueueEffects& effects) override;
  Instant deadline() const override { return takeover_ == nullptr ? kNever : takeover_->deadline(); }

  bool waits_for_chunks() const override { return takeover_ != nullptr && takeover_->is_reading(); }
  bool needs_head() const override { return waits_for_chunks(); }

  std::size_t footprint_bytes() const override { return sizeof(QuorumRule); }
  void check_invariants() const override;

 private:
  // The state of the period after a failover in which channels reclaim unacked messages; null outside that period.
  std::unique_ptr<Takeover> takeover_;
};

}  // namespace warren::broker
