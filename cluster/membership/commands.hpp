// Commands with which operators change the members of a cluster, and their errors.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::cluster {

// Joins the cluster of `member`. Destroys the node's former data.
struct JoinCluster {
  std::string member;
  broker::NodeKind kind = broker::NodeKind::disc;
  // Accept the loss of messages that exist only on this node. If false and there may be such messages, the command
  // fails with MembershipErrorKind::would_lose.
  bool accept_loss = false;
};
struct Reset {
  bool force = false;
  bool accept_loss = false;
};
struct ForgetNode {
  std::string member;
  bool offline = false;
  bool accept_loss = false;
};
struct ChangeNodeType {
  broker::NodeKind kind = broker::NodeKind::disc;
  bool accept_loss = false;
};

struct StartApp {};
struct StopApp {};

using MembershipCommand = std::variant<JoinCluster, Reset, ChangeNodeType, ForgetNode, StartApp, StopApp>;

// Why a membership command failed. Scripts depend on these names, most of which are RabbitMQ's.
enum class MembershipErrorKind : std::uint8_t {
  failed,  // any other failure; MembershipFailure::message gives the reason
  busy,    // another change is running
  app_running,
  with_itself,
  node_unreachable,
  clustering_only_disc_node,
  resetting_only_disc_node,
  no_running_cluster_nodes,
  not_clustered,
  no_online_cluster_nodes,
  not_a_cluster_node,
  still_running,
  offline_node_no_offline_flag,
  online_node_offline_flag,
  removing_node_from_offline_node,
  would_lose,
};

struct QueueName {
  std::string vhost;
  std::string name;
};

struct MembershipFailure {
  MembershipErrorKind kind = MembershipErrorKind::failed;
  std::string message;
  std::string node = {};               // the node that the message names; empty: none
  std::vector<QueueName> queues = {};  // for `would_lose`: the durable queues that exist only on `node`
};

// The result of a membership command. A string means success, with a message for the operator.
using MembershipReply = std::variant<Done, std::string, MembershipFailure>;

// Returns the error with RabbitMQ's text. Requires: `kind` is neither `failed` nor `would_lose`.
MembershipFailure membership_error(MembershipErrorKind kind, std::string_view node = {});
MembershipFailure queues_would_be_lost(std::string_view node, std::vector<QueueName> queues);
// The error name that scripts see; empty for `failed`.
std::string_view name_of(MembershipErrorKind kind);

}  // namespace warren::cluster
