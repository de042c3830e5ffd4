// Autoheal: chooses the partition whose generation wins (decision 19).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::cluster {

// A reachable node, or this node itself.
struct HealMember {
  NodeId id;
  std::string name;
  std::uint64_t generation = 0;
  bool is_serving = true;
  std::uint64_t connections = 0;
  bool is_partitioned = false;      // from at least one node
  std::vector<NodeId> unreachable;  // unreachable nodes, sorted
  bool is_disc = true;
  std::uint64_t members_version = 0;  // see CatalogCounters
};

// Returns the generation of the partition in which the queues with members have changed last, then with the most
// connections, then the most nodes, then the first node name. A partition without a disc node loses, because it could
// not add the other nodes again. Returns 0 if no member is settled.
std::uint64_t choose_winner(const std::vector<HealMember>& members);

class Autoheal {
 public:
  // All nodes must report the same reachability for this time. Otherwise a network that recovers link by link would
  // cause several rounds.
  static constexpr Instant kStableFor_ms = 1000;
  // The decision stays valid for this time, because it is sent repeatedly and the losers restart meanwhile.
  static constexpr Instant kDecidedFor_ms = 15'000;

  // Returns the winning generation if this node decides and there is a decision to make.
  std::optional<std::uint64_t> update(NodeId self, const std::vector<HealMember>& members, Instant now);

 private:
  std::uint64_t winner_ = 0;
  Instant decided_until_ = 0;
  Instant stable_since_ = kNever;
};

}  // namespace warren::cluster
