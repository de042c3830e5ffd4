#include "shard/status/alarms.hpp"

#include <fmt/core.h>

#include "broker/session/context.hpp"
#include "cluster/controller/status/alarm_text.hpp"
#include "shard/shard_io.hpp"

namespace warren::shard {

using namespace broker::session;

void Alarms::check(const ResourceUsage& usage, std::uint64_t memory_high_watermark_bytes,
                   std::uint64_t disk_free_limit_bytes) {
  causes.memory = usage.memory_used_bytes > memory_high_watermark_bytes || memory_high_watermark_bytes == 0;
  causes.disk_space = usage.disk_free_bytes < disk_free_limit_bytes;
  causes.descriptors = usage.descriptors_short;
  memory_ = {usage.memory_used_bytes, memory_high_watermark_bytes};
  free_disk_ = {usage.disk_free_bytes, disk_free_limit_bytes};
}

std::string Alarms::describe(std::string_view alarm) const {
  constexpr std::uint64_t kMegabyte = 1'000'000;
  if (alarm == "memory")
    return fmt::format("memory alarm raised: {} MB are in use, and the high watermark is {} MB",
                       memory_.bytes / kMegabyte, memory_.limit_bytes / kMegabyte);
  if (alarm == "disk")
    return fmt::format("disk alarm raised: {} MB are free, and the limit is {} MB", free_disk_.bytes / kMegabyte,
                       free_disk_.limit_bytes / kMegabyte);
  return fmt::format("{} alarm raised", alarm);
}

Alarms::Change Alarms::update(std::string_view node) {
  const bool has_disk_failed = causes.wal || causes.store || causes.node_disk;
  const auto own = static_cast<std::uint8_t>(
      (causes.memory ? kMemoryAlarm : kNoAlarm) | (causes.disk_space ? kDiskAlarm : kNoAlarm) |
      (has_disk_failed ? kDiskFailureAlarm : kNoAlarm) | (causes.descriptors ? kDescriptorAlarm : kNoAlarm));
  const auto blocking = static_cast<std::uint8_t>((own | peers_) & kBlockingAlarms);
  const std::uint8_t changed = std::exchange(own_, own) ^ own;
  Change change{changed != 0, {}, cluster::alarm_log_lines(node, changed, own)};
  for (const std::string& alarm : cluster::alarm_names(changed & own))
    change.faults.push_back(fault_line(LastingFault::alarm_raised, describe(alarm), LogLevel::warning));
  raised_ += change.faults.size();
  for (const bool set : {true, false})
    for (std::string& type : cluster::alarm_names(changed & (set ? own : ~own)))
      change.events.emplace_back(cluster::AlarmChange{std::move(type), set});
  for (std::string& line : cluster::alarm_cleared_lines(std::exchange(blocking_, blocking), blocking))
    change.log.push_back(std::move(line));
  return change;
}

}  // namespace warren::shard
