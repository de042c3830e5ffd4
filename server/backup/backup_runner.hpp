// Runs the command `backup` on a thread of its own, and this node's part in the backups of other nodes (decision 49).
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "cluster/controller/identity.hpp"
#include "manage/core/node_command.hpp"
#include "server/backup/cluster_access.hpp"

namespace warren::server {

class NodeDisk;
class ResourceMonitor;

// Runs this node's backups. Requires: the constructor's references outlive this. Except for stop() and back_up(), it is
// used on the thread of the first shard.
class BackupRunner {
 public:
  BackupRunner(std::string data_dir, const cluster::NodeIdentity& identity, NodeDisk& disk,
               const std::vector<std::unique_ptr<ShardThread>>& shards, NodeAdmin& admin, PeerNetwork& peers,
               const ResourceMonitor& resources);
  ~BackupRunner();

  // Starts a backup, and calls `answer` once, on any thread. Only one backup runs at a time.
  void start(manage::WriteBackup request, std::function<void(manage::NodeReply)> answer);
  // Backs up the cluster on the calling thread. Returns an error message, or an empty string on success.
  std::string back_up(const std::string& directory);
  // Handles a backup request from another node. Returns false if the RPC is not about a backup.
  bool on_rpc(std::uint64_t rpc_id, const std::string& request) { return cluster_.on_rpc(rpc_id, request); }
  // Fails running and later backups, and releases the store, so that the shards can stop.
  void stop();

 private:
  // Writes the requested backup, and returns the answer for the operator.
  Result<JsonMap, persist::IoError> write(const manage::WriteBackup& request);

  BackupNode node_;
  PartServer own_part_{node_};
  const ClusterAccess cluster_;
  const ResourceMonitor& resources_;
  std::atomic<bool> is_running_ = false;
  std::thread thread_;
};

}  // namespace warren::server
