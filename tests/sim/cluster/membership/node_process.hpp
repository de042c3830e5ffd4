// The parts of a simulated node beside its shard, in the mix of membership changes: the files that name it, and the
// state machines of cluster/membership that server/ drives in a real process.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cluster/membership/cluster_search.hpp"
#include "cluster/membership/formation_service.hpp"
#include "cluster/membership/membership_check.hpp"
#include "cluster/membership/membership_operations.hpp"

namespace warren::sim::multi_node {

struct NodeProcess {
  // ---- on disk ----

  std::optional<cluster::StoredIdentity> identity;
  // Its former cluster may still list it: an operator has deleted the data, or reset the node by force or after a fork.
  bool was_wiped = false;

  // ---- the current process ----

  std::uint64_t number = 0;  // 0: it does not run
  std::optional<cluster::ClusterSearch> search;
  std::optional<cluster::MembershipOperations> operations;
  std::optional<cluster::MembershipCheck> check;
  std::optional<cluster::FormationService> service;
  bool was_removed = false;  // it ended, because its cluster has removed the node

  bool is_busy = false;  // an operator changes this node

  void end() {
    number = 0;
    search.reset();
    operations.reset();
    check.reset();
    service.reset();
  }
};

// The reply to an operator; none: the connection was lost.
using CommandReply = std::optional<cluster::MembershipReply>;

// Returns the error, or an empty text.
inline std::string error_of(const CommandReply& reply) {
  if (!reply) return "connection lost";
  if (const auto* error = std::get_if<cluster::MembershipFailure>(&*reply)) return error->message;
  return {};
}

struct PendingCommand {
  std::size_t node = 0;
  std::int64_t since = 0;
  bool may_wait = false;  // start_app waits for the cluster
  std::function<void(const CommandReply&)> on_reply;
};

struct PendingRpc {
  std::size_t from = 0;
  std::uint64_t process = 0;
  std::uint64_t call = 0;
  std::function<void(const cluster::RpcResult&)> on_result;
};

}  // namespace warren::sim::multi_node
