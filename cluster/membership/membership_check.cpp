#include "cluster/membership/membership_check.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <variant>

#include "cluster/membership/formation.hpp"
#include "cluster/membership/membership_service.hpp"

namespace warren::cluster {
namespace {

constexpr unsigned kStepsPerMemberQuery = 3;
constexpr unsigned kStepsPerSeedQuery = 25;
constexpr unsigned kElectionStepsMax = 15;
constexpr int kTimeout_ms = 1000;

std::string names_of(const std::vector<broker::NodeDefinition>& members, const std::string& self) {
  std::string names = self;
  for (const broker::NodeDefinition& member : members) names += ", " + member.name;
  return names;
}

std::string address_of(const broker::NodeDefinition& member) {
  return fmt::format("{}:{}", member.host, member.cluster_port);
}

bool is_member(const std::string& seed, const std::vector<broker::NodeDefinition>& members) {
  return std::ranges::find(members, seed_name(seed), &broker::NodeDefinition::name) != members.end();
}

// force_boot loses data, so it is suggested only where nothing else ends the wait.
std::string advice_without_majority(const ClusterView& view) {
  if (!view.has_definitions()) return "This node has no definitions of its own, so start the missing nodes";
  if (continues_alone(view.outlook()))
    return "If the other node does not return within cluster_publish_timeout, this node continues alone";
  const broker::NodeDefinition* partner = view.catalog.node(view.partner());
  if (partner != nullptr && partner->kind == broker::NodeKind::ram && view.identity.is_restored &&
      !view.has_registered())
    return fmt::format(
        "This node was restored from a backup. If the ram node has restarted too, run 'warrenctl -n {} force_boot'",
        view.identity.name);
  return fmt::format("If those nodes are permanently lost, run 'warrenctl -n {} force_boot' to continue without them",
                     view.identity.name);
}

}  // namespace

MembershipCheck::MembershipCheck(NodeIdentity self, std::vector<std::string> seeds) : self_(std::move(self)) {
  set_seeds(std::move(seeds));
}

void MembershipCheck::set_seeds(std::vector<std::string> seeds) {
  seeds_ = std::move(seeds);
  std::erase_if(seeds_, [&](const std::string& seed) { return seed_name(seed) == self_.name; });
}

std::vector<std::string> MembershipCheck::seeds_elsewhere(const MembershipView& view) const {
  const std::vector<broker::NodeDefinition> members = view.controller().peers();
  std::vector<std::string> found;
  for (const std::string& seed : seeds_)
    if (seeds_elsewhere_.contains(seed) && !is_member(seed, members)) found.push_back(seed);
  return found;
}

void MembershipCheck::step(const MembershipView& view, Instant now, MembershipCheckEffects& effects,
                           bool is_boot_forced) {
  const std::string no_majority = view.no_majority();
  // A decommissioned node has lost its peers on purpose.
  if (!view.controller().is_decommissioning() && !is_boot_forced) report_majority(view, no_majority, now, effects);
  ++steps_;
  steps_without_leader_ = view.controller().status().leader ? 0 : steps_without_leader_ + 1;
  // The peers of a node that has joined the losing side of a split stay reachable, but no leader contacts it any more.
  const bool may_be_outside =
      !no_majority.empty() || !view.is_app_running() || steps_without_leader_ > kElectionStepsMax;
  if (steps_ % kStepsPerMemberQuery == 0 && may_be_outside)
    for (const broker::NodeDefinition& member : view.controller().peers())
      query({member.name, false}, address_of(member), effects);
  if (steps_ % kStepsPerSeedQuery != kStepsPerMemberQuery) return;
  query_seeds(view, effects);
  send_members(view, effects);
}

void MembershipCheck::report_majority(const MembershipView& view, const std::string& no_majority, Instant now,
                                      MembershipCheckEffects& effects) {
  using Change = MajorityWatch::Change;
  const Change change = majority_.update(no_majority.empty(), now);
  // The survivor of a pair logs that it continues alone.
  if (change == Change::regained && view.controller().cluster_mode() != broker::ClusterMode::pair_survivor)
    effects.log.emplace_back("controller: a majority of the cluster is reachable again");
  if (change != Change::lost) return;
  effects.log.push_back({fmt::format("controller: no majority: {}. Definitions cannot be changed, and queues on the "
                                     "missing nodes are unreachable. {}",
                                     no_majority, advice_without_majority(view.controller().view())),
                         LogLevel::error});
}

void MembershipCheck::query_seeds(const MembershipView& view, MembershipCheckEffects& effects) {
  const std::vector<broker::NodeDefinition> members = view.controller().peers();
  std::erase_if(seeds_, [&](const std::string& seed) { return is_member(seed, members); });
  std::erase_if(seeds_elsewhere_, [&](const std::string& seed) { return std::ranges::count(seeds_, seed) == 0; });
  for (const std::string& seed : seeds_) query({seed, true}, seed, effects);
}

void MembershipCheck::query(PendingCall about, std::string to, MembershipCheckEffects& effects) {
  pending_calls_[++last_call_] = std::move(about);
  effects.calls.push_back({last_call_, std::move(to), encode(status_request(self_)), kTimeout_ms});
}

// A member that was away rejects connections from nodes that joined meanwhile, until it knows them. If all members that
// it knows have left, no other message reaches it.
void MembershipCheck::send_members(const MembershipView& view, MembershipCheckEffects& effects) {
  const std::string list = encode(MemberList{self_.generation, node_infos(view.catalog())});
  for (const broker::NodeDefinition& member : view.controller().peers())
    if (view.controller().detector().is_unreachable(member.id))
      effects.calls.push_back({++last_call_, address_of(member), list, kTimeout_ms});
}

void MembershipCheck::on_result(const RpcResult& result, const MembershipView& view, MembershipCheckEffects& effects) {
  const auto found = pending_calls_.find(result.call);
  if (found == pending_calls_.end()) return;
  const PendingCall about = std::move(found->second);
  pending_calls_.erase(found);
  FormationMessage message;
  const auto* response = result.ok && decode(result.text, message) ? std::get_if<FormationResponse>(&message) : nullptr;
  if (about.is_seed && response == nullptr) return on_seed_failure(about.name, result.text, effects);
  if (about.is_seed) return on_seed_response(about.name, *response, view, effects);
  if (response != nullptr && response->name == about.name && response->membership == MemberState::removed)
    effects.removed_by.push_back(about.name);
}

void MembershipCheck::on_seed_failure(const std::string& seed, const std::string& why,
                                      MembershipCheckEffects& effects) {
  seeds_elsewhere_.erase(seed);
  if (std::ranges::find(logged_seeds_, seed) != logged_seeds_.end()) return;
  logged_seeds_.push_back(seed);
  effects.log.push_back(
      {fmt::format("formation: seed node {} is not a member of this node's cluster and does not answer: {}", seed, why),
       LogLevel::warning});
}

void MembershipCheck::on_seed_response(const std::string& seed, const FormationResponse& response,
                                       const MembershipView& view, MembershipCheckEffects& effects) {
  if (const std::string why = wrong_responder_text(seed, response); !why.empty())
    return on_seed_failure(seed, why, effects);
  const bool was_elsewhere = seeds_elsewhere_.erase(seed) != 0;
  if (response.is_forming) return;  // it is about to join
  const bool is_elsewhere = response.membership == MemberState::other_cluster;
  if (is_elsewhere && view.is_unused_founder()) {
    // If both founders are unused, the first by name stays.
    if (response.is_unused_founder && self_.name < response.name) return;
    effects.has_found_cluster = true;
    effects.log.push_back({fmt::format("formation: seed node {} already belongs to a cluster; this node is discarding "
                                       "its own unused cluster and joining that one",
                                       seed),
                           LogLevel::warning});
    return;
  }
  if (!is_elsewhere) {
    std::erase(seeds_, seed);
    return;
  }
  if (response.is_unused_founder) return;  // it is about to join
  // The seed was removed and reset, or has yet to join. It is the node that is outside, and it reports that itself.
  if (response.is_only_member && view.is_clustered()) return;
  seeds_elsewhere_.insert(seed);
  if (was_elsewhere) return;
  effects.log.push_back(
      {fmt::format("formation: this node is not in the cluster of seed node {}, but in a different cluster ({}). To "
                   "move it to the seed node's cluster, which deletes its data, run 'warrenctl -n {} join_cluster {}'",
                   seed, names_of(view.controller().peers(), self_.name), self_.name, seed),
       LogLevel::warning});
}

}  // namespace warren::cluster
