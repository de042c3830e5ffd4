// Measures what this process uses of the machine, compares it with the limits, and informs the shards.
#pragma once

#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <vector>

#include "manage/core/node_command.hpp"
#include "manage/protocol/status.hpp"
#include "server/resources/heap_trimmer.hpp"
#include "server/settings/settings.hpp"
#include "shard/shard_io.hpp"

namespace warren::server {

class AmqpListeners;
class NodeDisk;
class ShardThread;

// Returns the memory watermark and the free disk limit in bytes, as the settings give them for this machine.
shard::ResourceLimits resource_limits(const Settings& settings);

// Periodically measures memory and disk use for the shards. Requires: the constructor's references outlive this object.
class ResourceMonitor {
 public:
  ResourceMonitor(boost::asio::io_context& context, const Settings& settings, AmqpListeners& listeners,
                  const NodeDisk& disk, const std::vector<std::unique_ptr<ShardThread>>& threads);

  // Reports the resource use to the shards now, and then periodically.
  void start();
  void stop() { timer_.cancel(); }
  // Applies the memory watermark and the disk limit of these settings immediately.
  void set_limits(const Settings& settings);
  // Changes the memory watermark or the disk limit at run time, by setting name. The node's settings stay unchanged.
  // Callable from any thread.
  Result<Done, std::string> apply(const manage::SetSetting& wanted);
  shard::ResourceLimits limits() const { return {memory_limit_bytes_, disk_limit_bytes_}; }
  // Fills in the resource fields of the status. Callable from any thread.
  void describe(manage::ProcessStatus& status) const;

 private:
  // set_memory_limit() and set_disk_limit() compute a limit from the settings. A limit that is a share of total memory
  // follows changes in the total.
  void set_memory_limit(const Settings& settings);
  void set_disk_limit(const Settings& settings);
  void follow_total_memory();
  // Reports the resource use to the shards, and returns the resident memory in that report.
  std::uint64_t report();
  std::uint64_t client_count() const;
  std::uint64_t available_disk_bytes() const;

  const Settings& settings_;
  AmqpListeners& listeners_;
  const NodeDisk& disk_;
  const std::vector<std::unique_ptr<ShardThread>>& threads_;
  boost::asio::steady_timer timer_;
  std::atomic<std::uint64_t> memory_limit_bytes_ = 0;
  std::atomic<std::uint64_t> disk_limit_bytes_ = 0;
  // The memory limit as a share of total memory; 0 if the limit does not depend on the measured total.
  std::atomic<double> memory_share_ = 0;
  std::atomic<double> disk_share_ = 0;
  std::uint64_t total_memory_bytes_;
  Instant total_memory_due_at_ = 0;
  HeapTrimmer heap_;
};

}  // namespace warren::server
