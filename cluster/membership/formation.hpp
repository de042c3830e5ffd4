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
  std::string seed = {};  // for `join`: the seed whose cluster to join
  // If the cluster already has a member with this node's name that has run before: that member's last incarnation.
  // Otherwise zero.
  std::uint64_t lost_incarnation = 0;
  std::string error = {};  // error message, if the action is `fail`
  // The driver must ask these seeds for their cluster, and report each result with on_response() or on_failure().
  std::vector<std::string> seeds_to_query = {};
  bool is_provisional = false;  // for `bootstrap`: a seed that has not answered may already have a cluster
};

class Formation {
 public:
  // The time allowed for nodes that start together on the same host to discover each other.
  static constexpr Instant kLocalDiscovery_ms = 250;
  // If most seeds have not answered, the first seed waits this long before it bootstraps a cluster, so that an existing
  // cluster has a chance to answer.
  static constexpr Instant kAloneAfter_ms = 3000;
  static constexpr Instant kPollInterval_ms = 100;
  static constexpr Instant kRetryInterval_ms = 250;
  // A seed counts as missing again when its last response is this old.
  static constexpr Instant kResponseValidFor_ms = 3000;

  Formation(FormationSettings settings, Instant now);

  // Sets the seeds, in configured order: "NAME@HOST" with or without ":PORT", or "HOST:PORT". With SeedSource::local,
  // pass the other nodes on this host.
  void set_seeds(const std::vector<std::string>& seeds, Instant now);
  void on_response(const std::string& seed, const FormationResponse& answer, Instant now);
  void on_failure(const std::string& seed, PeerError why, Instant now);
  // The operator lets this node bootstrap a cluster without the missing seeds.
  void force_bootstrap() { bootstrap_forced_ = true; }
  // Returns what this node should do now. Call it after every input, and at least every kPollInterval_ms.
  FormationDecision decide(Instant now);

  // Whether a seed has answered as a member of a cluster.
  bool has_found_cluster() const { return has_found_cluster_; }
  // This node's response to a FormationRequest, which asks which cluster it belongs to.
  const FormationResponse& response() const { return self_; }

  // Describes the missing nodes, as the end of a sentence ("waits for ...").
  std::string describe_missing(Instant now) const;
  // Seeds without a valid answer, by their names in the configuration.
  std::vector<std::string> missing_seeds(Instant now) const;

 private:
  struct Peer {
    bool has_pending_request = false;  // a request to this seed is unanswered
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
  // Returns a responding seed whose configuration names a different first seed than this node's, or null.
  const std::string* find_dissenter(Instant now) const;
  void on_own_address(const std::string& seed);

  FormationResponse self_;
  const SeedSource source_;
  Instant seeds_since_;              // when the seed list last changed; for SeedSource::local, the start time
  std::set<std::string> seeds_;      // the seeds' node names, without ports
  std::set<std::string> own_seeds_;  // this node's name, and the seed addresses that turned out to be its own
  std::map<std::string, Peer> peers_;
  std::string configuration_error_;
  // A seed has answered as a cluster member, so this node must not bootstrap a cluster.
  bool has_found_cluster_ = false;
  bool bootstrap_forced_ = false;
};

// Returns the name that identifies a configured seed. The port is removed from a node name.
std::string seed_name(std::string_view configured);
// Returns an error message if `seed` is a node name and a different node responded; otherwise an empty string. While a
// seed is not running, any other node on its host may be using its port.
std::string wrong_responder_text(std::string_view seed, const FormationResponse& response);

// Derives the seed list from the name of a node in a Kubernetes StatefulSet, such as "rabbit@mq-2.nodes". The list
// contains the pods from ordinal `first` up to this pod, and at least `count` pods. It is empty if the first label of
// the host name does not end with an ordinal of at least `first`.
std::vector<std::string> stateful_set_seeds(std::string_view node, std::uint32_t first, std::uint32_t count);

}  // namespace warren::cluster
