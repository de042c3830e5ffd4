// Answers the requests of the node that backs up the cluster, on a thread of its own.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "server/backup/backup_part.hpp"

namespace warren::server {

// Answers the requests of a cluster backup. Serves one backup at a time, and drops a backup that is abandoned.
// Requires: the node outlives it.
class PartServer {
 public:
  using Reply = std::function<void(std::string response)>;

  explicit PartServer(BackupNode& node) : node_(node) {}
  ~PartServer() { stop(); }

  // Whether an RPC is for this class.
  static bool accepts(std::string_view request);
  // Queues a request. Request and reply are encoded as shard::BackupMessage. `reply` is called on the server's thread,
  // unless the server stops first. Callable from any thread.
  void post(std::string request, Reply reply);
  // Ends the backup and the thread. Requires: BackupNode::is_cancelled, or no step runs.
  void stop();

 private:
  struct Call {
    std::string request;
    Reply reply;
  };

  void serve();
  // Waits for the next queued request. Returns nullopt after stop().
  std::optional<Call> next_call();
  shard::BackupResponse answer(std::string_view bytes);

  BackupNode& node_;
  // The state of the current backup. Only thread_ uses these four members.
  std::unique_ptr<BackupPart> part_;
  NodeId writer_;
  std::uint64_t attempt_ = 0;
  BackupNode::Clock::time_point abandoned_at_;

  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Call> calls_;  // the queued requests; bounded by the number of open RPCs
  bool is_stopped_ = false;
  std::thread thread_;  // runs serve(); started by the first post()
};

}  // namespace warren::server
