#include "cluster/membership/formation.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "cluster/peer_protocol.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::cluster {
namespace {

constexpr std::string_view kNoResponse = "no answer";

std::string join_names(const std::vector<std::string>& texts) {
  std::string text;
  for (const std::string& one : texts) (text += text.empty() ? "" : ", ") += one;
  return text;
}

bool is_node_name(std::string_view seed) { return seed.find('@') != std::string_view::npos; }

}  // namespace

std::string seed_name(std::string_view configured) {
  return std::string(is_node_name(configured) ? configured.substr(0, configured.rfind(':')) : configured);
}

std::string wrong_responder_text(std::string_view seed, const FormationResponse& response) {
  if (!is_node_name(seed) || seed_name(seed) == response.name) return {};
  return fmt::format("its address belongs to node {}", response.name);
}

std::vector<std::string> stateful_set_seeds(std::string_view node, std::uint32_t first, std::uint32_t count) {
  const std::size_t at = node.find('@');
  if (at == std::string_view::npos) return {};
  const std::size_t end = std::min(node.find('.', at), node.size());
  const std::size_t dash = node.rfind('-', end - 1);
  if (dash == std::string_view::npos || dash < at) return {};
  std::uint32_t own = 0;
  const auto parsed = std::from_chars(node.data() + dash + 1, node.data() + end, own);
  if (parsed.ec != std::errc() || parsed.ptr != node.data() + end || own < first) return {};
  const std::size_t size = std::min(std::max<std::size_t>(std::size_t{own} - first + 1, count), limits::kMembersMax);
  std::vector<std::string> seeds;
  for (std::size_t offset = 0; offset < size; ++offset)
    seeds.push_back(fmt::format("{}{}{}", node.substr(0, dash + 1), first + offset, node.substr(end)));
  return seeds;
}

Formation::Formation(FormationSettings settings, Instant now)
    : self_(std::move(settings.self)), source_(settings.source), seeds_since_(now), own_seeds_{self_.name} {
  self_.is_forming = true;
}

// ---- inputs ----

void Formation::set_seeds(const std::vector<std::string>& seeds, Instant now) {
  std::set<std::string> names;
  for (const std::string& seed : seeds) names.insert(seed_name(seed));
  if (names == seeds_) return;
  seeds_ = std::move(names);
  std::erase_if(peers_, [&](const auto& held) { return !seeds_.contains(held.first); });
  for (const std::string& seed : seeds_)
    if (!own_seeds_.contains(seed)) peers_[seed];
  if (source_ == SeedSource::local) return;
  seeds_since_ = now;
  self_.seeds = join_names({seeds_.begin(), seeds_.end()});
  self_.first_seed = seeds.empty() ? std::string() : seed_name(seeds.front());
}

void Formation::on_response(const std::string& seed, const FormationResponse& answer, Instant now) {
  const auto found = peers_.find(seed);
  if (found == peers_.end()) return;
  if (answer.incarnation == self_.incarnation && answer.incarnation != 0) {
    // A node that is listed under its own name is not this seed too. They share a host, and the port of the seed is
    // unknown until it has started, so the request went to the default one.
    const bool is_other_node = is_node_name(seed) && seeds_.contains(self_.name);
    return is_other_node ? on_failure(seed, {"it has not started, or its port is missing from the seed list"}, now)
                         : on_own_address(seed);
  }
  Peer& peer = found->second;
  peer.has_pending_request = false;
  peer.was_queried = true;
  peer.error = wrong_responder_text(seed, answer);
  peer.has_other_secret = false;
  peer.next_request_at = now + kPollInterval_ms;
  peer.responded_at = now;
  peer.response = answer;
  has_found_cluster_ |= peer.error.empty() && !answer.is_forming;
}

void Formation::on_failure(const std::string& seed, PeerError why, Instant now) {
  const auto found = peers_.find(seed);
  if (found == peers_.end()) return;
  found->second.has_pending_request = false;
  found->second.was_queried = true;
  found->second.next_request_at = now + kRetryInterval_ms;
  found->second.error = why.text.empty() ? std::string(kNoResponse) : std::move(why.text);
  found->second.has_other_secret = why.kind == PeerError::Kind::secrets_differ;
}

// The seed's address is this node's own.
void Formation::on_own_address(const std::string& seed) {
  peers_.erase(seed);
  if (is_node_name(seed))
    configuration_error_ = fmt::format(
        "the configuration lists this node as {}, but its name is {}: start it with --name {}", seed, self_.name, seed);
  else
    own_seeds_.insert(seed);
}

// ---- decisions ----

bool Formation::is_present(const Peer& peer, Instant now) const {
  return peer.error.empty() && peer.response && now < peer.responded_at + kResponseValidFor_ms;
}

std::vector<std::string> Formation::start_due_requests(Instant now) {
  std::vector<std::string> asked;
  for (auto& [seed, peer] : peers_)
    if (!peer.has_pending_request && now >= peer.next_request_at) {
      peer.has_pending_request = true;
      asked.push_back(seed);
    }
  return asked;
}

FormationDecision Formation::decide(Instant now) {
  using What = FormationDecision::Action;
  if (!configuration_error_.empty()) return {What::fail, {}, 0, configuration_error_};
  for (const auto& [seed, peer] : peers_)
    if (is_present(peer, now) && !peer.response->is_forming) return {What::join, seed, peer.response->lost_incarnation};
  if (bootstrap_forced_) return {What::bootstrap};
  if (source_ == SeedSource::local && is_oldest_local_node(now)) return {What::bootstrap};
  if (source_ != SeedSource::local && is_founder(now))
    return {.action = What::bootstrap, .is_provisional = source_ == SeedSource::dns || !missing_seeds(now).empty()};
  return {What::wait, {}, 0, {}, start_due_requests(now)};
}

// All nodes on one host see the same peers, so they agree on which one started first.
bool Formation::is_oldest_local_node(Instant now) const {
  if (now < seeds_since_ + kLocalDiscovery_ms) return false;
  return std::ranges::all_of(peers_, [&](const auto& held) {
    const Peer& peer = held.second;
    return is_present(peer, now) &&
           std::pair(self_.started_at, self_.name) < std::pair(peer.response->started_at, peer.response->name);
  });
}

const std::string* Formation::find_dissenter(Instant now) const {
  for (const auto& [seed, peer] : peers_)
    if (is_present(peer, now) && peer.response->first_seed != self_.first_seed) return &seed;
  return nullptr;
}

// If the nodes list the same seeds in different orders, the first by name bootstraps when all of them know that.
bool Formation::is_founder(Instant now) const {
  if (seeds_.empty() || has_found_cluster_) return false;
  if (find_dissenter(now) == nullptr) return own_seeds_.contains(self_.first_seed) && has_waited(now);
  return own_seeds_.contains(*seeds_.begin()) && std::ranges::all_of(peers_, [&](const auto& held) {
           return is_present(held.second, now) && held.second.response->seeds == self_.seeds;
         });
}

// Every seed is asked first, so that an existing cluster is found. One with another secret runs, and may have one.
bool Formation::has_waited(Instant now) const {
  if (!std::ranges::all_of(peers_, [](const auto& held) { return held.second.was_queried; })) return false;
  const bool has_majority = missing_seeds(now).size() * 2 < seeds_.size();
  if (has_majority && source_ == SeedSource::list) return true;
  const auto has_other_secret = [](const auto& held) { return held.second.has_other_secret; };
  return now >= seeds_since_ + kAloneAfter_ms && (has_majority || std::ranges::none_of(peers_, has_other_secret));
}

// ---- to operators ----

std::vector<std::string> Formation::missing_seeds(Instant now) const {
  std::vector<std::string> names;
  for (const auto& [seed, peer] : peers_)
    if (!is_present(peer, now)) names.push_back(seed);
  return names;
}

std::string Formation::describe_missing(Instant now) const {
  std::vector<std::string> errors;
  for (const std::string& seed : missing_seeds(now)) {
    const std::string& error = peers_.at(seed).error;
    errors.push_back(fmt::format("{} ({})", seed, error.empty() ? kNoResponse : error));
  }
  const std::string names = join_names(errors);
  if (source_ == SeedSource::local)
    return names.empty() ? "the node that started first, which bootstraps the cluster" : names;
  if (seeds_.empty()) return "cluster_formation.dns.hostname to resolve to an address";
  const std::string missing = names.empty() ? "" : "; missing: " + names;
  if (has_found_cluster_) return "a cluster member to add this node" + missing;
  if (const std::string* other = find_dissenter(now))
    return fmt::format("all nodes to list the same first seed node: {} lists a different one{}", *other, missing);
  if (own_seeds_.contains(self_.first_seed)) return names.empty() ? "the addresses of more nodes" : names;
  return fmt::format("{}, which bootstraps the cluster, or any existing cluster member{}", self_.first_seed, missing);
}

}  // namespace warren::cluster
