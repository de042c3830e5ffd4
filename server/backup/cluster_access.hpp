// How the thread that backs up the cluster reaches the controller and the other nodes.
#pragma once

#include <chrono>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/backup/backup_node.hpp"
#include "server/backup/part_server.hpp"

namespace warren::server {

class NodeAdmin;
class PeerNetwork;

// The members of the cluster, as this node sees them.
struct BackupMembers {
  struct Member {
    broker::NodeDefinition node;
    bool is_reachable = false;
  };

  std::map<NodeId, Member> members;
  std::string why_outdated;  // a clause that says why other nodes may have newer data; empty if they cannot
};

// Gives the backup thread access to the cluster. All functions block, and return nullopt if the first shard does not
// respond. Requires: the references outlive it.
class ClusterAccess {
 public:
  using Requests = std::map<NodeId, shard::BackupRequest>;
  using Responses = std::map<NodeId, shard::BackupResponse>;

  ClusterAccess(BackupNode& node, PartServer& own_part, NodeAdmin& admin, PeerNetwork& peers)
      : node_(node), own_part_(own_part), admin_(admin), peers_(peers) {}

  std::optional<BackupMembers> members() const;
  std::optional<CapturedDefinitions> definitions() const { return capture_definitions(node_); }
  // Waits until this node has applied everything that was committed before the call. Returns whether it has.
  bool catch_up(std::chrono::seconds timeout) const;
  // Sends the requests in parallel. Each gets a response, which is an error if its node does not answer in time.
  // Requires: the nodes are among the members.
  Responses call(const BackupMembers& members, const Requests& requests, std::chrono::seconds timeout) const;
  // Handles a backup request from another node. Returns false for other RPCs. Must run on the first shard's thread.
  bool on_rpc(std::uint64_t rpc_id, const std::string& request) const;

 private:
  struct Answer {
    bool has_arrived = false;
    std::string bytes;  // the response, or the error message
  };

  std::future<Answer> send(const broker::NodeDefinition& to, std::string request, std::chrono::seconds timeout) const;

  BackupNode& node_;
  PartServer& own_part_;
  NodeAdmin& admin_;
  PeerNetwork& peers_;
};

}  // namespace warren::server
