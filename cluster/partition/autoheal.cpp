#include "cluster/partition/autoheal.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <tuple>

namespace warren::cluster {
namespace {

struct PartitionWeight {
  bool has_disc = false;
  std::uint64_t members_version = 0;
  std::uint64_t connections = 0;
  std::size_t nodes = 0;
  std::string first;  // lowest node name
};

std::map<std::uint64_t, PartitionWeight> group_by_generation(const std::vector<HealMember>& members) {
  std::map<std::uint64_t, PartitionWeight> sides;
  for (const HealMember& member : members) {
    if (!member.is_serving) continue;  // it will follow a settled node
    PartitionWeight& side = sides[member.generation];
    side.has_disc |= member.is_disc;
    side.members_version = std::max(side.members_version, member.members_version);
    side.connections += member.connections;
    if (side.nodes++ == 0 || member.name < side.first) side.first = member.name;
  }
  return sides;
}

// The reachable node with the lowest name decides. All nodes must report the same reachability, so that only one
// decides.
bool is_coordinator(NodeId self, const std::vector<HealMember>& members) {
  const auto first = std::ranges::min_element(members, {}, &HealMember::name);
  if (first == members.end() || first->id != self) return false;
  return std::ranges::all_of(members,
                             [&](const HealMember& member) { return member.unreachable == first->unreachable; });
}

}  // namespace

std::uint64_t choose_winner(const std::vector<HealMember>& members) {
  const std::map<std::uint64_t, PartitionWeight> sides = group_by_generation(members);
  const auto better = [](const auto& one, const auto& other) {
    return std::tie(one.second.has_disc, one.second.members_version, one.second.connections, one.second.nodes,
                    other.second.first) < std::tie(other.second.has_disc, other.second.members_version,
                                                   other.second.connections, other.second.nodes, one.second.first);
  };
  const auto best = std::max_element(sides.begin(), sides.end(), better);
  return best == sides.end() ? 0 : best->first;
}

std::optional<std::uint64_t> Autoheal::update(NodeId self, const std::vector<HealMember>& members, Instant now) {
  const std::map<std::uint64_t, PartitionWeight> sides = group_by_generation(members);
  const bool is_partitioned = std::ranges::any_of(members, &HealMember::is_partitioned);
  if (!is_partitioned || sides.size() < 2 || !is_coordinator(self, members)) {
    stable_since_ = kNever;
    return std::nullopt;
  }
  const auto former = sides.find(winner_);
  if (now < decided_until_ && former != sides.end() && former->second.has_disc) return winner_;
  if (stable_since_ == kNever) stable_since_ = now;
  if (now < stable_since_ + kStableFor_ms) return std::nullopt;
  winner_ = choose_winner(members);
  decided_until_ = now + kDecidedFor_ms;
  return winner_;
}

}  // namespace warren::cluster
