// Decides how a new node gets into its cluster: it joins one, bootstraps one, or waits for seed nodes. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.hpp"
#include "cluster/membership/formation_messages.hpp"
#include "cluster/membership/founder_vote.hpp"

namespace warren::cluster {

struct FormationSettings {
  FormationResponse self;  // with the vote of an earlier process, if there was one (Formation::vote)
  // As configured: "NAME@HOST" with or without ":PORT", or "HOST:PORT". If empty, the node forms a cluster with the
  // nodes on the same host that have the same cluster name; the one that started first bootstraps it.
  std::vector<std::string> seeds;
};

struct FormationDecision {
  enum class Action : std::uint8_t { wait, bootstrap, join, fail };
  Action action = Action::wait;
  std::string seed = {};  // to join
  // The cluster has a member with this node's name that has run before: its last incarnation. Zero: there is none.
  std::uint64_t lost_incarnation = 0;
  std::string error = {};  // error message, if the action is `fail`
  // Send make_request() to these, and report each result with on_response() or on_failure().
  std::vector<std::string> seeds_to_query = {};
};

class Formation {
 public:
  // Nodes on the same host that start at the same time have found each other by then.
  static constexpr Instant kLocalDiscovery_ms = 250;
  // Half of the seeds may bootstrap a cluster only after this time, so that the other half can answer first.
  static constexpr Instant kHalfQuorumAfter_ms = 3000;
  static constexpr Instant kPollInterval_ms = 100;
  static constexpr Instant kRetryInterval_ms = 250;
  // An answer expires after this time.
  static constexpr Instant kResponseValidFor_ms = 3000;
  // Each seed delays its ballot by this time for every reachable seed that precedes it in the list.
  static constexpr Instant kBallotStagger_ms = 1000;

  Formation(FormationSettings settings, Instant now);

  // For a node without seeds: the names of the other nodes on this host with the same cluster name.
  void set_local_nodes(const std::vector<std::string>& names);
  void on_response(const std::string& seed, const FormationResponse& answer, Instant now);
  void on_failure(const std::string& seed, std::string why, Instant now);
  // The operator lets this node bootstrap a cluster without the missing seeds.
  void force_bootstrap() { bootstrap_forced_ = true; }
  // Call it after every input, and at least every kPollInterval_ms.
  FormationDecision decide(Instant now);

  // The vote of this node, if it is a seed. It must be durable before the node sends anything that depends on it.
  std::optional<FormationResponse> vote() const;

  FormationRequest make_request() const;
  FormationResponse on_request(const FormationRequest& request);

  // Describes the missing nodes, as the end of a sentence ("waits for ...").
  std::string describe_missing(Instant now) const;
  // Seeds without a valid answer, by their names in the configuration.
  std::vector<std::string> missing_seeds(Instant now) const;

 private:
  struct Peer {
    bool has_pending_request = false;  // a request is pending
    bool was_queried = false;          // at least one request has finished
    Instant next_request_at = 0;
    Instant responded_at = kNever;
    std::optional<FormationResponse> response;
    std::string error = "no answer yet";  // error of the last request; empty: the answer was valid
  };

  bool is_present(const Peer& peer, Instant now) const;
  std::vector<std::string> start_due_requests(Instant now);
  bool is_oldest_local_node(Instant now) const;
  void run_vote(Instant now);
  bool can_vote(const std::set<std::string>& there, Instant now) const;
  Instant ballot_delay(const std::set<std::string>& there) const;
  std::set<std::string> present_seeds(Instant now) const;
  void on_own_address(const std::string& seed);
  void start_voting(const std::string& self);
  std::string check_response(const std::string& seed, const FormationResponse& answer) const;

  const FormationResponse self_;
  const Instant started_at_;
  std::vector<std::string> seeds_;  // sorted; node names without ports
  std::string seeds_text_;
  std::map<std::string, Peer> peers_;
  std::optional<FounderVote> founder_vote_;  // only if this node is one of the seeds
  int consecutive_ballots_ = 0;              // consecutive ballots of this node, at most kBallotBackoffMax
  Instant next_ballot_at_ = 0;
  Instant ballot_ends_at_ = kNever;
  Instant quorum_since_ = kNever;  // since when a quorum of seeds is present
  std::string configuration_error_;
  bool bootstrap_forced_ = false;
};

// Returns the configured text that identifies a seed: a node name loses its port.
std::string seed_name(std::string_view configured);

}  // namespace warren::cluster
