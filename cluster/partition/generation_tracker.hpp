// Tracks the generations that exist at the same time, and decides whether this node follows another one or forces a
// recovery.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/time.hpp"
#include "cluster/partition/partition_status.hpp"

namespace warren::cluster {

bool descends_from(const LogGeneration& younger, const LogGeneration& older);
// Whether nodes with the other generation follow this one. A generation takes precedence over its ancestors. Between
// two forced recoveries the names decide: all nodes must choose the same one, or they would keep dropping each other's
// log.
bool takes_precedence(const LogGeneration& one, const LogGeneration& other);

// This node's state.
struct LocalView {
  NodeId self;
  LogGeneration generation;
  bool is_serving = false;    // it has served clients with its current generation
  bool is_rejoining = false;  // it follows a winning partition and has not served clients there yet
  bool is_paused = false;
  bool can_force_recovery = false;  // a disc node, in a mode in which every partition keeps running
  bool has_lost_majority = false;   // too few members of its generation are reachable for a majority
  bool has_no_leader = false;       // there is no leader, for any reason
  raft::LogId last = {};            // end of its log
  // See CatalogCounters. It is none in the modes in which no minority forces a recovery.
  std::optional<std::uint64_t> members_version = {};
  bool is_disc = true;
};

struct PartitionAction {
  enum class Type : std::uint8_t { none, follow, force_recovery };
  Type type = Type::none;
  LogGeneration generation = {};   // the generation to follow
  std::vector<NodeId> began = {};  // partitions that began, by the other node
  std::vector<NodeId> ended = {};
};

class GenerationTracker {
 public:
  // A starting node looks for nodes that serve clients for this time, before it follows one of them. Before it
  // serves clients with its own state, it also waits until the nodes that have not answered are unreachable.
  static constexpr Instant kDiscovery_ms = 1000;
  // Added to the time after which a silent node is unreachable, so that a restart does not cause a forced recovery.
  static constexpr Instant kRecoverAfter_ms = 400;
  // Added to the time after which a silent node is unreachable. An election is over by then: without a leader the
  // majority is lost.
  static constexpr Instant kLeaderlessFor_ms = 2400;
  // Additional delay for each disc node that should force the recovery first.
  static constexpr Instant kRecoveryStagger_ms = 1000;
  // A PartitionStatus expires after this time.
  static constexpr Instant kStatusValidFor_ms = 1000;
  // A joining node counts as a voter for this time, because it is promoted soon.
  static constexpr Instant kPromotedWithin_ms = 2000;

  GenerationTracker(Instant now, Instant down_after_ms) : started_at_(now), down_after_ms_(down_after_ms) {}

  void on_status(NodeId from, PartitionStatus status, const LogGeneration& own, Instant now);
  // The node has become unreachable.
  void on_unreachable(NodeId node, Instant now);
  // All other members, and which of them are disc nodes.
  void set_members(const std::vector<NodeId>& others, const std::vector<NodeId>& discs);

  PartitionAction update(const LocalView& own, Instant now);

  // The last stamp received from the node, to be sent back to it.
  std::uint64_t last_stamp_of(NodeId node) const;
  // Whether it is too early to announce this node.
  bool must_wait() const { return must_wait_; }
  std::vector<NodeId> partitioned() const;
  bool partitioned(NodeId node) const;
  // Whether the node is a voter in this generation, so that it counts towards a majority. None: it has not sent a
  // status.
  std::optional<bool> is_voter_in(NodeId node, std::uint64_t generation, Instant now) const;
  // The node's last status; null if it has expired.
  const PartitionStatus* status_of(NodeId node, Instant now) const;
  // This generation, if a reachable node serves clients with it.
  std::optional<LogGeneration> served_generation(std::uint64_t generation, Instant now) const;

 private:
  struct Peer {
    bool has_status = false;
    PartitionStatus status = {};
    Instant received_at = 0;
    std::uint64_t stamp = 0;  // last one, by the peer's clock
    std::uint64_t unreachable_at =
        0;  // by this node's clock; a status that was sent before the peer received a newer stamp is outdated
    Instant not_voter_since = kNever;
    // It was unreachable or unknown since it last had this node's generation, or did not serve clients.
    bool was_unreachable = true;
    bool is_partitioned = false;
    bool is_disc = false;
  };

  bool has_valid_status(const Peer& peer, Instant now) const {
    return peer.has_status && now < peer.received_at + kStatusValidFor_ms;
  }
  void update_partitioned(const LocalView& own, Instant now, PartitionAction& action);
  // The preferred generation among the peers with this `is_serving` state. With `only_preferred`, only one that takes
  // precedence over this node's.
  std::optional<LogGeneration> preferred_generation(const LocalView& own, bool is_serving, bool only_preferred,
                                                    Instant now) const;
  // The highest one of the reachable disc nodes in that generation. Only they can continue it.
  std::uint64_t members_version_of(std::uint64_t generation, const LocalView& own, Instant now) const;
  bool is_own_served(const LocalView& own, Instant now) const;
  void choose_generation(const LocalView& own, Instant now, PartitionAction& action);
  void check_own_partition(const LocalView& own, Instant now, PartitionAction& action);
  Instant recovery_delay(const LocalView& own, Instant now) const;

  std::map<NodeId, Peer> peers_;
  const Instant started_at_;
  const Instant down_after_ms_;
  bool must_wait_ = true;
  Instant majority_lost_since_ = kNever;
  Instant leaderless_since_ = kNever;
  Instant waiting_since_ = kNever;   // for a leader of the own generation, without serving clients
  Instant unserved_since_ = kNever;  // since when no node serves the own generation, although it is the winner
};

}  // namespace warren::cluster
