#include "server/resources/resource_monitor.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <filesystem>
#include <utility>

#include "base/pool.hpp"
#include "server/amqp_listeners.hpp"
#include "server/clocks.hpp"
#include "server/disk/node_disk.hpp"
#include "server/log.hpp"
#include "server/resources/host_resources.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

constexpr std::uint64_t kMeasureIntervalMin_ms = 50;
constexpr std::uint64_t kMeasureIntervalMax_ms = 1000;
// Clients can fill memory at about this rate.
constexpr std::uint64_t kFillBytesPerMs = 2 << 20;

std::uint64_t live_bytes() { return static_cast<std::uint64_t>(std::max<std::int64_t>(0, pool::live_bytes())); }

std::uint64_t descriptors_used() {
  std::uint64_t count = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end; at.increment(error))
    ++count;
  return count;
}

}  // namespace

shard::ResourceLimits resource_limits(const Settings& settings) {
  const auto memory =
      static_cast<double>(settings.memory_total_bytes != 0 ? settings.memory_total_bytes : memory_total_bytes());
  return {settings.memory_watermark_absolute ? settings.memory_watermark_bytes
                                             : static_cast<std::uint64_t>(settings.memory_watermark_relative * memory),
          settings.disk_free_limit_relative > 0 ? static_cast<std::uint64_t>(settings.disk_free_limit_relative * memory)
                                                : settings.disk_free_limit_bytes};
}

ResourceMonitor::ResourceMonitor(boost::asio::io_context& context, const Settings& settings, AmqpListeners& listeners,
                                 const NodeDisk& disk, const std::vector<std::unique_ptr<ShardThread>>& threads)
    : settings_(settings),
      listeners_(listeners),
      disk_(disk),
      threads_(threads),
      timer_(context),
      total_memory_bytes_(memory_total_bytes()) {
  set_memory_limit(settings);
  set_disk_limit(settings);
}

void ResourceMonitor::set_memory_limit(const Settings& settings) {
  const bool is_fixed = settings.memory_total_bytes != 0 || settings.memory_watermark_absolute;
  memory_share_ = is_fixed ? 0 : settings.memory_watermark_relative;
  memory_limit_bytes_ = resource_limits(settings).memory_high_watermark_bytes;
}

void ResourceMonitor::set_disk_limit(const Settings& settings) {
  disk_share_ = settings.memory_total_bytes != 0 ? 0 : settings.disk_free_limit_relative;
  disk_limit_bytes_ = resource_limits(settings).disk_free_limit_bytes;
}

// Kubernetes and hypervisors can resize a running container.
void ResourceMonitor::follow_total_memory() {
  constexpr Instant kInterval_ms = 1000;
  const Instant now = read_instant();
  if (now < total_memory_due_at_) return;
  total_memory_due_at_ = now + kInterval_ms;
  const std::uint64_t total = memory_total_bytes();
  if (std::exchange(total_memory_bytes_, total) == total) return;
  const auto share_of_total = [total](double share) {
    return static_cast<std::uint64_t>(share * static_cast<double>(total));
  };
  if (const double share = memory_share_; share > 0) memory_limit_bytes_ = share_of_total(share);
  if (const double share = disk_share_; share > 0) disk_limit_bytes_ = share_of_total(share);
  log(fmt::format("memory: the node's total memory is now {} MiB; its memory high watermark is {} MiB", total >> 20,
                  memory_limit_bytes_ >> 20));
}

void ResourceMonitor::start() {
  follow_total_memory();
  // The next measurement comes before clients can have filled the memory that is left.
  const std::uint64_t used = report();
  const std::uint64_t left = std::max<std::uint64_t>(memory_limit_bytes_, used) - used;
  timer_.expires_after(
      std::chrono::milliseconds(std::clamp(left / kFillBytesPerMs, kMeasureIntervalMin_ms, kMeasureIntervalMax_ms)));
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) start();
  });
}

void ResourceMonitor::set_limits(const Settings& settings) {
  set_memory_limit(settings);
  set_disk_limit(settings);
  report();
}

Result<Done, std::string> ResourceMonitor::apply(const manage::SetSetting& wanted) {
  Settings settings = settings_;
  Result<Done, std::string> read = apply_setting(settings, wanted.name, wanted.value);
  if (!read) return read;
  if (wanted.name.starts_with("disk"))
    set_disk_limit(settings);
  else
    set_memory_limit(settings);
  boost::asio::post(timer_.get_executor(), [this] { report(); });
  return read;
}

std::uint64_t ResourceMonitor::report() {
  const std::uint64_t message_bytes = live_bytes();
  const shard::ResourceUsage resources{.memory_used_bytes = heap_.trim(message_bytes, memory_limit_bytes_),
                                       .disk_free_bytes = available_disk_bytes(),
                                       .limits = limits(),
                                       .connections = client_count(),
                                       .descriptors_short = listeners_.lacks_descriptors(),
                                       .message_bytes = message_bytes};
  for (const std::unique_ptr<ShardThread>& thread : threads_) thread->post_input(resources);
  return resources.memory_used_bytes;
}

std::uint64_t ResourceMonitor::client_count() const {
  std::uint64_t clients = 0;
  for (const std::unique_ptr<ShardThread>& thread : threads_) clients += thread->client_count();
  return clients;
}

// The store never returns space to the file system while the node runs, but reuses the space of deleted records. That
// space counts as free.
std::uint64_t ResourceMonitor::available_disk_bytes() const {
  return disk_free_bytes(settings_.data_dir) + disk_.reusable_bytes();
}

void ResourceMonitor::describe(manage::ProcessStatus& status) const {
  status.memory_used_bytes = live_bytes();
  status.memory_resident_bytes = memory_resident_bytes();
  status.memory_mapped_bytes = memory_mapped_bytes();
  status.memory_limit_bytes = memory_limit_bytes_;
  status.disk_free_limit_bytes = disk_limit_bytes_;
  status.disk_free_bytes = available_disk_bytes();
  status.descriptors_used = descriptors_used();
  status.descriptors_limit = static_cast<std::uint64_t>(std::max(0L, ::sysconf(_SC_OPEN_MAX)));
  status.connections = client_count();
}

}  // namespace warren::server
