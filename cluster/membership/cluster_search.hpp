// How a new node gets into a cluster: it asks its seeds, joins the cluster of one of them, or founds one. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log_line.hpp"
#include "cluster/membership/formation.hpp"
#include "cluster/membership/membership_io.hpp"

namespace warren::cluster {

struct ClusterSearchSettings {
  std::string name;
  broker::NodeKind kind = broker::NodeKind::disc;
  std::uint16_t cluster_port = 0;
  SeedSource source = SeedSource::list;
  std::vector<std::string> seeds = {};  // the configured seed nodes, if `source` is `list`
  std::uint64_t incarnation = 0;        // identifies this process among all runs of the node; never zero
  std::uint64_t started_at = 0;         // when this process started, in microseconds since 1970
  std::uint64_t generation = 0;         // the generation id to use if this node founds a cluster; random, not zero
  FeatureLevel feature_level = kFeatureLevel;
};

// Effects, in the order in which the driver carries them out.
struct ClusterSearchEffects {
  LogLines log;
  std::vector<RpcCall> calls;  // RPCs to send; the driver passes each result to on_result()
  // The search is over once `identity` (success) or `error` (a message for the operator) is set. Do not call step()
  // again after that.
  std::optional<NodeIdentity> identity;
  std::string error;
};

class ClusterSearch {
 public:
  // The driver calls step() at this interval, or less often when the search takes long.
  static constexpr Instant kInterval_ms = 20;

  ClusterSearch(const ClusterSearchSettings& settings, Instant now);

  // Replaces the seeds with the nodes currently found on this host, or with the current addresses from DNS.
  void set_seeds(const std::vector<std::string>& seeds, Instant now) { formation_.set_seeds(seeds, now); }
  // Ends the wait at an operator's request (`force_boot`). A node that is waiting for its lost data joins without it;
  // any other node founds a cluster without the missing seeds.
  void force_bootstrap();
  void step(Instant now, ClusterSearchEffects& effects);
  void on_result(const RpcResult& result, Instant now, ClusterSearchEffects& effects);
  // Returns the response to another node's request.
  std::string on_request(std::string_view request) const;

  // Describes the missing nodes or data, as the end of a sentence ("waits for ...").
  std::string waits_for(Instant now) const;
  std::vector<std::string> missing_seeds(Instant now) const { return formation_.missing_seeds(now); }

 private:
  enum class CallKind : std::uint8_t { status, rejoin, join };
  struct PendingCall {
    std::string seed;
    CallKind kind = CallKind::status;
  };

  void call(const std::string& seed, CallKind kind, std::string request, ClusterSearchEffects& effects);
  void ask_to_join(const std::string& seed, ClusterSearchEffects& effects);
  void on_status(const std::string& seed, const RpcResult& result, Instant now);
  void on_rejoin_response(const std::string& seed, const std::string& text, Instant now, ClusterSearchEffects& effects);
  void on_join_response(const std::string& seed, const std::string& text, Instant now, ClusterSearchEffects& effects);
  void on_rejected(const std::string& seed, const std::string& why, Instant now, ClusterSearchEffects& effects);
  void log_status(Instant now, ClusterSearchEffects& effects);

  const ClusterSearchSettings settings_;
  Formation formation_;
  std::map<std::uint64_t, PendingCall> pending_calls_;
  std::uint64_t last_call_ = 0;
  bool is_joining_ = false;
  Instant rejected_since_ = kNever;  // when a cluster first rejected this node's request to join
  std::string needed_data_;     // why the cluster refuses this node without its former data; empty: it has not refused
  bool discards_data_ = false;  // an operator has decided that this node joins without its former data
  std::string logged_status_;
  Instant log_at_;
};

}  // namespace warren::cluster
