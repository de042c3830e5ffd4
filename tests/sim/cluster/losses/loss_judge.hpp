// The one place that decides whether a fault or an operator may have cost a confirmed message (README.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/sim/cluster/cluster_checks.hpp"
#include "tests/sim/cluster/losses/replica_ledger.hpp"

namespace warren::sim::multi_node {

class LossJudge {
 public:
  // Requires: the arguments outlive this.
  LossJudge(SimContext& sim, ClusterChecks& checks) : sim_(sim), checks_(checks), ledger_(sim) {}

  // ---- facts ----

  // These check that no node erases the last intact copy of a confirmed message. See ReplicaLedger for their calls.
  void on_step(const Member& member, ShardIndex index, const shard::ShardEffects& effects);
  void on_recovery(const Member& member, const shard::RecoveredNode& recovered);
  void on_chunk_read(NodeId node, const shard::ChunkReply& reply) { ledger_.on_chunk_read(node, reply); }
  // For streams and delayed exchanges. The messages of other clients are in ClusterChecks::publishes().
  void on_confirmed(MessageKey message) { confirmed_.insert(std::move(message)); }
  // Call after every step of every mix.
  void observe(const Member& member, ShardIndex index, bool has_new_catalog);

  enum class Damage : std::uint8_t { chunks, files, old_snapshot };
  // Requires: the node does not run, unless only its chunks are damaged.
  void on_damage(const Member& member, Damage damage);
  // All replicas have caught up since the last damage.
  void on_repaired() { damaged_.clear(); }
  // An operator asks to remove the node without a decommission.
  void on_forget_requested(NodeId node) { to_forget_.insert(node); }

  // ---- verdicts ----

  // Whether this confirmed message may be missing. The counts of the run get the reason, once for each message.
  bool accepts_loss(const MessageKey& message);
  // Whether any node has held this message, or any message of this queue, as divergent.
  bool was_republished(const MessageKey& message) const { return republished_messages_.contains(message); }
  bool was_republished(const std::string& queue) const { return republished_.contains(queue); }
  // Whether an operator has let this queue with members continue without a majority of them.
  bool was_forced(const std::string& queue) const { return forced_.contains(queue); }
  // Whether the stream may have given a committed offset to another message, or another offset to a message.
  bool accepts_new_offsets(const std::string& stream) const;
  // Whether a replica of the queue has missed an election, so that its messages are added later. Their publishers may
  // have sent them again meanwhile.
  bool has_merged_late(const std::string& queue) const { return merged_late_.contains(queue); }
  // Whether any disk has been damaged during the run.
  bool has_seen_damage() const { return has_seen_damage_; }
  std::string describe(const MessageKey& message) const { return ledger_.describe(message); }
  // Checks that each confirmed message of ClusterChecks has reached a client. Requires: the queues are drained.
  void check_end();

 private:
  // A queue, by the newest catalog that any node has seen.
  struct Assignment {
    std::pair<Epoch, std::uint64_t> version;  // with that of its mirrors
    std::string name;
    std::vector<NodeId> members;  // none for a classic queue
  };

  // Returns why the message may be missing; none: it must not.
  std::optional<std::string_view> reason_for_loss(const MessageKey& message) const;
  // Null: the message is one of a stream or a delayed exchange, or a dead letter.
  const Publish* publish_of(const MessageKey& message) const;
  void check(const ReplicaLedger::EndedReplicas& ended);
  void on_catalog(const broker::Catalog& catalog);
  void find_queues_without_intact_member();

  SimContext& sim_;
  ClusterChecks& checks_;
  ReplicaLedger ledger_;
  std::set<MessageKey> confirmed_;
  std::set<MessageKey> accepted_;  // losses
  std::map<QueueId, Assignment> assignments_;
  std::set<NodeId> damaged_;  // and not repaired yet
  std::set<NodeId> to_forget_;
  // Names of queues.
  std::set<std::string> without_intact_member_;  // at some time
  std::set<std::string>
      decided_without_holder_;  // by an election that a member has missed while another one had damage
  std::set<std::string> republished_;
  std::set<std::string> merged_late_;
  std::set<std::string> forced_;
  std::set<MessageKey> republished_messages_;
  FeatureLevel level_ = kFirstFeatureLevel;  // the highest that is committed
  bool has_old_snapshot_at_first_level_ = false;
  bool has_seen_damage_ = false;
};

}  // namespace warren::sim::multi_node
