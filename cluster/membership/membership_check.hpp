// Warns the operator when the cluster has no majority, or when a configured seed node belongs to a different cluster.
// Detects that the cluster has removed this node, and sends the member list to unreachable members. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log_line.hpp"
#include "cluster/membership/formation_messages.hpp"
#include "cluster/membership/majority_watch.hpp"
#include "cluster/membership/membership_io.hpp"
#include "cluster/membership/membership_view.hpp"

namespace warren::cluster {

struct MembershipCheckEffects {
  LogLines log;
  std::vector<RpcCall> calls;           // RPCs to send; the driver passes each result to on_result()
  std::vector<std::string> removed_by;  // nodes that say that the cluster has removed this node
  // A seed belongs to a cluster that this node should join instead of the one it founded provisionally.
  bool has_found_cluster = false;
};

class MembershipCheck {
 public:
  // The driver calls step() at this interval.
  static constexpr Instant kInterval_ms = 200;

  // `seeds`: the seed nodes as written in the configuration.
  MembershipCheck(NodeIdentity self, std::vector<std::string> seeds);

  // Replaces the seeds; call it when DNS returns different addresses.
  void set_seeds(std::vector<std::string> seeds);
  // Runs the periodic checks. `is_boot_forced` means that a ForcedBoot is about to end the wait for a majority, so a
  // missing majority is not reported as an error.
  void step(const MembershipView& view, Instant now, MembershipCheckEffects& effects, bool is_boot_forced = false);
  void on_result(const RpcResult& result, const MembershipView& view, MembershipCheckEffects& effects);
  // Whether the majority has been unreachable for longer than a forced recovery takes.
  bool has_lost_majority(Instant now) const { return majority_.is_lost(now); }
  // Returns the seeds that were in another cluster at their last response, and have not become members since.
  std::vector<std::string> seeds_elsewhere(const MembershipView& view) const;

 private:
  struct PendingCall {
    std::string name;
    bool is_seed = false;
  };

  void report_majority(const MembershipView& view, const std::string& no_majority, Instant now,
                       MembershipCheckEffects& effects);
  void query_seeds(const MembershipView& view, MembershipCheckEffects& effects);
  void query(PendingCall about, std::string to, MembershipCheckEffects& effects);
  void send_members(const MembershipView& view, MembershipCheckEffects& effects);
  void on_seed_failure(const std::string& seed, const std::string& why, MembershipCheckEffects& effects);
  void on_seed_response(const std::string& seed, const FormationResponse& response, const MembershipView& view,
                        MembershipCheckEffects& effects);

  const NodeIdentity self_;
  std::vector<std::string> seeds_;         // the seeds that are not known to be in this node's cluster
  std::vector<std::string> logged_seeds_;  // unreachable seeds that were logged
  std::set<std::string> seeds_elsewhere_;  // the subset of `seeds_` that belongs to another cluster
  std::map<std::uint64_t, PendingCall> pending_calls_;
  std::uint64_t last_call_ = 0;
  unsigned steps_ = 0;
  unsigned steps_without_leader_ = 0;  // consecutive steps without a Raft leader
  MajorityWatch majority_;
};

}  // namespace warren::cluster
