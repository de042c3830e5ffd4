// The parts of a running node that backups use, and helpers with which backup threads wait for them.
#pragma once

#include <atomic>
#include <boost/asio/post.hpp>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "persist/cut_directory.hpp"
#include "persist/store/file_store.hpp"
#include "persist/wal/writer.hpp"
#include "server/disk/disk_thread.hpp"

namespace warren::server {

class ShardThread;

// The parts of a running node that a backup uses. Requires: the referenced objects outlive the threads of the backups.
struct BackupNode {
  using Clock = std::chrono::steady_clock;

  std::string data_dir;
  NodeId self;
  std::string name;
  persist::Directory& wal_directory;
  persist::FileStore& store;
  DiskThread& store_thread;  // the thread that commits to the store
  const std::vector<std::unique_ptr<ShardThread>>& shards;
  std::atomic<bool> is_cancelled = false;  // the node is stopping, so other threads may never answer
  std::atomic<bool> is_store_held = false;

  // Waits for the future's value. Returns nullopt at the deadline, or when the node stops.
  template <class Value>
  std::optional<Value> await(std::future<Value> future, Clock::time_point deadline) const {
    constexpr std::chrono::milliseconds kCheckInterval{20};
    while (future.wait_for(kCheckInterval) != std::future_status::ready)
      if (is_cancelled || Clock::now() >= deadline) return std::nullopt;
    try {
      return future.get();
    } catch (const std::future_error&) {
      // A connection or thread that closes drops its handlers.
      return std::nullopt;
    }
  }
};

// The definitions and the registry at one instant, as records for a store.
struct CapturedDefinitions {
  std::vector<broker::DefinitionWrite> catalog;
  std::vector<broker::DefinitionWrite> registry;
};

// Returns the current definitions and registry, blocking until the first shard has read them. Returns nullopt if that
// shard does not respond.
std::optional<CapturedDefinitions> capture_definitions(const BackupNode& node);

// Runs `work` on the context's thread. `work` must own what it uses, because the caller may stop waiting first.
template <class Context, class Work>
auto run_on(Context& context, Work work) {
  const auto promise = std::make_shared<std::promise<decltype(work())>>();
  auto future = promise->get_future();
  boost::asio::post(context, [promise, work = std::move(work)] { promise->set_value(work()); });
  return future;
}

// Freezes the node's store. At first the store commits nothing, so no WAL segment is recycled either. After resume(),
// only the existing message bodies stay pinned, until this object is destroyed.
class StoreHold {
 public:
  // Returns once the running commit has ended and its result is queued to the shards ahead of anything posted later.
  // The error is a clause that says that another backup holds the store, or that the commit takes too long.
  static Result<std::unique_ptr<StoreHold>, std::string> take(BackupNode& node);
  ~StoreHold();

  void resume() { paused_.reset(); }

 private:
  explicit StoreHold(BackupNode& node) : node_(node) {}

  BackupNode& node_;
  std::optional<std::promise<void>> paused_{std::in_place};  // destroying this wakes the store's thread
};

}  // namespace warren::server
