// Decides how a new node gets into its cluster: it joins one, bootstraps one, or waits for seed nodes. No I/O.
//
// Only the first seed bootstraps a cluster, so that a partition cannot lead to two (decision 35).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.hpp"
#include "cluster/membership/formation_messages.hpp"
#include "cluster/peer_error.hpp"

namespace warren::cluster {

// Where the names of the other nodes come from.
enum class SeedSource : std::uint8_t {
  local,  // the nodes on this host with the same cluster name; the one that started first bootstraps
  list,   // a list that never changes
  dns,    // the addresses of a host name, which grow in number while nodes start
};

struct FormationSettings {
  FormationResponse self;
  SeedSource source = SeedSource::list;
};

struct FormationDecision {
  enum class Action : std::uint8_t { wait, bootstrap, join, fail };
  Action action = Action::wait;
  std::string seed = {};  // to join
  // The cluster has a member with this node's name that has run before: its last incarnation. Zero: there is none.
  std::uint64_t lost_incarnation = 0;
  std::string error = {};  // error message, if the action is `fail`
  // Ask these for their cluster, and report each result with on_response() or on_failure().
  std::vector<std::string> seeds_to_query = {};
  bool is_provisional = false;  // bootstrap: a node that has not answered may have a cluster already
};

class Formation {
 public:
  // Nodes on the same host that start at the same time have found each other by then.
  static constexpr Instant kLocalDiscovery_ms = 250;
  // Without most other seeds the first one bootstraps only after this time, so that their cluster can answer first.
  static constexpr Instant kAloneAfter_ms = 3000;
  static constexpr Instant kPollInterval_ms = 100;
  static constexpr Instant kRetryInterval_ms = 250;
  // An answer expires after this time.
  static constexpr Instant kResponseValidFor_ms = 3000;

  Formation(FormationSettings settings, Instant now);

  // The seeds in their order: "NAME@HOST" with or without ":PORT", or "HOST:PORT". Local nodes: the other ones.
  void set_seeds(const std::vector<std::string>& seeds, Instant now);
  void on_response(const std::string& seed, const FormationResponse& answer, Instant now);
  void on_failure(const std::string& seed, PeerError why, Instant now);
  // The operator lets this node bootstrap a cluster without the missing seeds.
  void force_bootstrap() { bootstrap_forced_ = true; }
  // Call it after every input, and at least every kPollInterval_ms.
  FormationDecision decide(Instant now);

  // A seed has answered as a member of a cluster.
  bool has_found_cluster() const { return has_found_cluster_; }
  // The answer to a node that asks for this node's cluster.
  const FormationResponse& response() const { return self_; }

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
    bool has_other_secret = false;        // the last request failed because the cluster secrets differ
  };

  bool is_present(const Peer& peer, Instant now) const;
  std::vector<std::string> start_due_requests(Instant now);
  bool is_oldest_local_node(Instant now) const;
  bool is_founder(Instant now) const;
  bool has_waited(Instant now) const;
  // A present seed that names another first seed; null: none does.
  const std::string* find_dissenter(Instant now) const;
  void on_own_address(const std::string& seed);

  FormationResponse self_;
  const SeedSource source_;
  Instant seeds_since_;              // the last change of the seeds; for local nodes, the start
  std::set<std::string> seeds_;      // node names without ports
  std::set<std::string> own_seeds_;  // the name of this node, and addresses at which it has answered itself
  std::map<std::string, Peer> peers_;
  std::string configuration_error_;
  bool has_found_cluster_ = false;  // a seed has answered as a member, so this node must not bootstrap another one
  bool bootstrap_forced_ = false;
};

// Returns the configured text that identifies a seed: a node name loses its port.
std::string seed_name(std::string_view configured);
// Returns an error text if the seed names a node, and the response comes from another one; otherwise it is empty. While
// a seed does not run, any node of its host may have its port.
std::string wrong_responder_text(std::string_view seed, const FormationResponse& response);

// The seeds of a pod of a StatefulSet, such as "rabbit@mq-2.nodes": its siblings from the ordinal `first` on, at least
// `count` and up to itself. Empty if the first label of its host does not end with such an ordinal.
std::vector<std::string> stateful_set_seeds(std::string_view node, std::uint32_t first, std::uint32_t count);

}  // namespace warren::cluster
