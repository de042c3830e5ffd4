#include "cluster/membership/formation.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace warren::cluster {
namespace {

constexpr Instant kBallotTimeout_ms = 2000;
constexpr int kBallotBackoffMax = 8;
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

Formation::Formation(FormationSettings settings, Instant now) : self_(std::move(settings.self)), started_at_(now) {
  for (const std::string& seed : settings.seeds) seeds_.push_back(seed_name(seed));
  std::ranges::sort(seeds_);
  seeds_.erase(std::unique(seeds_.begin(), seeds_.end()), seeds_.end());
  seeds_text_ = join_names(seeds_);
  for (const std::string& seed : seeds_)
    if (seed != self_.name) peers_[seed];
  if (std::ranges::binary_search(seeds_, self_.name)) start_voting(self_.name);
}

// A vote of an earlier process counts if it was on the same seeds.
void Formation::start_voting(const std::string& self) {
  founder_vote_.emplace(seeds_, self, self_.seeds == seeds_text_ ? self_.acceptor : AcceptorState{});
}

std::optional<FormationResponse> Formation::vote() const {
  if (!founder_vote_ || !founder_vote_->acceptor().promised) return std::nullopt;
  return FormationResponse{.seeds = seeds_text_, .acceptor = founder_vote_->acceptor()};
}

void Formation::set_local_nodes(const std::vector<std::string>& names) {
  std::erase_if(peers_, [&](const auto& held) { return std::ranges::find(names, held.first) == names.end(); });
  for (const std::string& name : names) peers_[name];
}

// ---- inputs ----

void Formation::on_response(const std::string& seed, const FormationResponse& answer, Instant now) {
  const auto found = peers_.find(seed);
  if (found == peers_.end()) return;
  if (answer.incarnation == self_.incarnation && answer.incarnation != 0) return on_own_address(seed);
  Peer& peer = found->second;
  peer.has_pending_request = false;
  peer.was_queried = true;
  peer.error = check_response(seed, answer);
  peer.next_request_at = now + (founder_vote_ && founder_vote_->is_proposing() ? 0 : kPollInterval_ms);
  peer.responded_at = now;
  peer.response = answer;
  if (founder_vote_ && peer.error.empty()) founder_vote_->on_response(seed, answer.acceptor);
}

void Formation::on_failure(const std::string& seed, std::string why, Instant now) {
  const auto found = peers_.find(seed);
  if (found == peers_.end()) return;
  found->second.has_pending_request = false;
  found->second.was_queried = true;
  found->second.next_request_at = now + kRetryInterval_ms;
  found->second.error = why.empty() ? std::string(kNoResponse) : std::move(why);
}

// The seed's address is this node's own.
void Formation::on_own_address(const std::string& seed) {
  peers_.erase(seed);
  if (is_node_name(seed))
    configuration_error_ = fmt::format(
        "the configuration lists this node as {}, but its name is {}: start it with --name {}", seed, self_.name, seed);
  else if (!founder_vote_)
    start_voting(seed);
}

std::string Formation::check_response(const std::string& seed, const FormationResponse& answer) const {
  if (is_node_name(seed) && answer.name != seed) return fmt::format("node {} answers there", answer.name);
  if (answer.is_forming && answer.seeds != seeds_text_) return "its configuration lists other nodes";
  return {};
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
  if (seeds_.empty() && is_oldest_local_node(now)) return {What::bootstrap};
  if (founder_vote_) run_vote(now);
  if (founder_vote_ && !founder_vote_->chosen_founder().empty() &&
      founder_vote_->chosen_founder() == founder_vote_->self())
    return {What::bootstrap};
  return {What::wait, {}, 0, {}, start_due_requests(now)};
}

// All nodes on one host see the same peers, so they agree on which one started first.
bool Formation::is_oldest_local_node(Instant now) const {
  if (now < started_at_ + kLocalDiscovery_ms) return false;
  return std::ranges::all_of(peers_, [&](const auto& held) {
    const Peer& peer = held.second;
    return is_present(peer, now) &&
           std::pair(self_.started_at, self_.name) < std::pair(peer.response->started_at, peer.response->name);
  });
}

std::set<std::string> Formation::present_seeds(Instant now) const {
  std::set<std::string> there;
  if (founder_vote_) there.insert(founder_vote_->self());
  for (const auto& [seed, peer] : peers_)
    if (is_present(peer, now)) there.insert(seed);
  return there;
}

void Formation::run_vote(Instant now) {
  const std::set<std::string> there = present_seeds(now);
  if (!can_vote(there, now)) {
    quorum_since_ = kNever;
    return;
  }
  if (quorum_since_ == kNever) quorum_since_ = now;
  if (founder_vote_->is_proposing() && now < ballot_ends_at_) return;
  founder_vote_->abort_ballot();
  const Instant turn = this->ballot_delay(there);
  if (now < std::max(quorum_since_, next_ballot_at_) + turn) return;
  founder_vote_->start_ballot();
  ballot_ends_at_ = now + kBallotTimeout_ms;
  // Repeated ballots of a node that is not the accepted founder would only disturb the founder's: back off.
  consecutive_ballots_ = turn == 0 ? 1 : std::min(consecutive_ballots_ + 1, kBallotBackoffMax);
  next_ballot_at_ = now + kBallotStagger_ms * consecutive_ballots_;
  for (auto& [seed, peer] : peers_) peer.next_request_at = now;
}

// Waits until every seed was asked once, so that an existing cluster is found before a new one is bootstrapped.
bool Formation::can_vote(const std::set<std::string>& there, Instant now) const {
  if (!founder_vote_->is_quorum(there)) return false;
  if (there.size() * 2 == seeds_.size()) return now >= started_at_ + kHalfQuorumAfter_ms;
  return now >= started_at_ + kBallotStagger_ms ||
         std::ranges::all_of(peers_, [](const auto& held) { return held.second.was_queried; });
}

// Staggers the seeds, because simultaneous ballots abort each other. An accepted founder goes first: it may already
// have been chosen.
Instant Formation::ballot_delay(const std::set<std::string>& there) const {
  const std::string& self = founder_vote_->self();
  std::set<std::string> accepted{founder_vote_->accepted_founder()};
  for (const std::string& seed : there)
    if (seed != self) accepted.insert(peers_.at(seed).response->acceptor.founder);
  if (accepted.contains(self)) return 0;
  const bool other = std::ranges::any_of(accepted, [&](const std::string& founder) { return there.contains(founder); });
  return kBallotStagger_ms * (std::distance(there.begin(), there.find(self)) + (other ? 2 : 0));
}

// ---- messages ----

FormationRequest Formation::make_request() const {
  return {seeds_text_, founder_vote_ && founder_vote_->is_proposing() ? founder_vote_->request() : PaxosRequest(),
          self_.name};
}

FormationResponse Formation::on_request(const FormationRequest& request) {
  FormationResponse answer = self_;
  answer.is_forming = true;
  answer.seeds = seeds_text_;
  answer.acceptor = {};
  if (founder_vote_)
    answer.acceptor = founder_vote_->on_request(request.seeds == seeds_text_ ? request.paxos : PaxosRequest());
  return answer;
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
  if (seeds_.empty()) return names.empty() ? "the node that started first, which bootstraps the cluster" : names;
  if (!founder_vote_)
    return "a member of a cluster to join: " + (names.empty() ? "the other nodes are new, too" : names);
  if (names.empty()) return "the vote on the node that bootstraps the cluster";
  const bool enough = founder_vote_->is_quorum(present_seeds(now));
  if (enough && !founder_vote_->chosen_founder().empty())
    return fmt::format("{}, which bootstraps the cluster: {}", founder_vote_->chosen_founder(), names);
  return fmt::format("{}; {} of {} seed nodes are reachable", names, present_seeds(now).size(), seeds_.size());
}

}  // namespace warren::cluster
