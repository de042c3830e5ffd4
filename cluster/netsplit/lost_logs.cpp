#include "cluster/netsplit/lost_logs.hpp"

#include <algorithm>
#include <tuple>

namespace warren::cluster {
namespace {

bool has_lost_log(const LogHolder& node) {
  return !node.is_disc && (!node.status.may_vote || node.status.log < node.status.required);
}

bool can_be_elected(const LogHolder& candidate, const std::vector<LogHolder>& nodes) {
  const auto votes_for_it = [&](const LogHolder& node) {
    return node.is_voter && node.status.may_vote && candidate.status.log >= node.status.required;
  };
  const auto voters = std::ranges::count(nodes, true, &LogHolder::is_voter);
  // A node that has discarded its log for another generation knows no voters.
  if (voters == 0) return candidate.status.may_vote && !has_lost_log(candidate);
  return votes_for_it(candidate) && 2 * std::ranges::count_if(nodes, votes_for_it) > voters;
}

bool is_better_founder(const LogHolder& one, const LogHolder& other) {
  return std::tie(one.status.log, one.revision, other.id) > std::tie(other.status.log, other.revision, one.id);
}

}  // namespace

NodeId find_founder_after_lost_logs(const std::vector<LogHolder>& nodes) {
  if (std::ranges::none_of(nodes, has_lost_log)) return {};
  const LogHolder* founder = nullptr;
  for (const LogHolder& node : nodes) {
    if (can_be_elected(node, nodes)) return {};
    if (node.is_disc && (founder == nullptr || is_better_founder(node, *founder))) founder = &node;
  }
  return founder == nullptr ? NodeId() : founder->id;
}

}  // namespace warren::cluster
