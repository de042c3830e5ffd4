// Lets the seeds of a new cluster choose the one that bootstraps it: single-decree Paxos. No I/O.
#pragma once

#include <compare>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace warren::cluster {

// A Paxos ballot number. Round zero: no ballot.
struct Ballot {
  std::uint64_t round = 0;
  std::string proposer;

  auto operator<=>(const Ballot&) const = default;
  explicit operator bool() const { return round != 0; }

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.round);
    visit.text(2, self.proposer);
  }
};

// The acceptor state of one seed. It ignores ballots below `promised`.
struct AcceptorState {
  Ballot promised;
  Ballot accepted;
  std::string founder;  // accepted in that ballot; empty: none

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.promised);
    visit.record(2, self.accepted);
    visit.text(3, self.founder);
  }
};

// Sent by a proposer. Without a ballot it only reads the acceptor's state; without a founder it is a prepare request.
struct PaxosRequest {
  Ballot ballot;
  std::string founder;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.ballot);
    visit.text(2, self.founder);
  }
};

class FounderVote {
 public:
  // `acceptor`: the last state of the process before this one. Requires: the seeds are sorted and unique, and `self` is
  // one of them.
  FounderVote(std::vector<std::string> seeds, std::string self, AcceptorState acceptor = {});

  // Acceptor: handles a request and returns the new state.
  const AcceptorState& on_request(const PaxosRequest& request);

  // Proposer: starts a ballot. It ends when a founder is chosen or a seed has promised a higher ballot.
  void start_ballot();
  void abort_ballot() { ballot_ = {}; }
  bool is_proposing() const { return static_cast<bool>(ballot_); }
  PaxosRequest request() const { return {ballot_, proposed_founder_}; }
  // Handles a seed's response.
  void on_response(const std::string& seed, const AcceptorState& vote);

  const std::string& self() const { return self_; }
  const AcceptorState& acceptor() const { return acceptor_; }
  // The founder that this seed accepted last; empty: none.
  const std::string& accepted_founder() const { return acceptor_.founder; }
  // The chosen founder, if this seed knows it; empty: unknown.
  const std::string& chosen_founder() const { return chosen_founder_; }
  // More than half of the seeds, or exactly half if the first seed is among them. Any two quorums overlap.
  bool is_quorum(const std::set<std::string>& present) const;

 private:
  void record_promise(const AcceptorState& vote);

  const std::vector<std::string> seeds_;
  const std::string self_;
  AcceptorState acceptor_;
  std::uint64_t highest_round_ = 0;
  Ballot ballot_;                         // current ballot of this proposer, if any
  std::string proposed_founder_;          // the proposed founder; empty during the prepare phase
  Ballot highest_accepted_;               // highest accepted ballot among the promises
  std::string highest_accepted_founder_;  // the founder accepted in that ballot
  std::set<std::string> granted_by_;      // seeds that granted the current request
  std::string chosen_founder_;
};

}  // namespace warren::cluster
