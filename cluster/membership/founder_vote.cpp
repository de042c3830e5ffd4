#include "cluster/membership/founder_vote.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"

namespace warren::cluster {

FounderVote::FounderVote(std::vector<std::string> seeds, std::string self, AcceptorState acceptor)
    : seeds_(std::move(seeds)),
      self_(std::move(self)),
      acceptor_(std::move(acceptor)),
      highest_round_(acceptor_.promised.round) {
  WARREN_CHECK(std::ranges::binary_search(seeds_, self_), "only a seed votes");
}

const AcceptorState& FounderVote::on_request(const PaxosRequest& request) {
  highest_round_ = std::max(highest_round_, request.ballot.round);
  if (!request.ballot || request.ballot < acceptor_.promised) return acceptor_;
  acceptor_.promised = request.ballot;
  if (request.founder.empty()) return acceptor_;
  acceptor_.accepted = request.ballot;
  acceptor_.founder = request.founder;
  return acceptor_;
}

void FounderVote::start_ballot() {
  ballot_ = {highest_round_ + 1, self_};
  proposed_founder_.clear();
  highest_accepted_ = {};
  highest_accepted_founder_.clear();
  granted_by_.clear();
  on_response(self_, on_request(request()));
}

void FounderVote::on_response(const std::string& seed, const AcceptorState& vote) {
  highest_round_ = std::max(highest_round_, vote.promised.round);
  if (!ballot_ || !std::ranges::binary_search(seeds_, seed)) return;
  if (vote.promised > ballot_) return abort_ballot();
  const bool collects = proposed_founder_.empty();
  if ((collects ? vote.promised : vote.accepted) != ballot_) return;
  granted_by_.insert(seed);
  if (collects) record_promise(vote);
  if (!is_quorum(granted_by_)) return;
  granted_by_.clear();
  if (!collects) {
    chosen_founder_ = proposed_founder_;
    return abort_ballot();
  }
  // Paxos: an earlier ballot may have chosen the founder with the highest accepted ballot, so propose that one.
  proposed_founder_ = highest_accepted_founder_.empty() ? self_ : highest_accepted_founder_;
  on_response(self_, this->on_request(request()));
}

void FounderVote::record_promise(const AcceptorState& vote) {
  if (vote.accepted <= highest_accepted_) return;
  highest_accepted_ = vote.accepted;
  highest_accepted_founder_ = vote.founder;
}

bool FounderVote::is_quorum(const std::set<std::string>& present) const {
  if (present.size() * 2 == seeds_.size()) return present.contains(seeds_.front());
  return present.size() * 2 > seeds_.size();
}

}  // namespace warren::cluster
