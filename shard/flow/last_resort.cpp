#include "shard/flow/last_resort.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace warren::shard {
namespace {

// A connection that holds less is ordinary, and only the limits on connections bound the sum of those.
constexpr std::uint64_t kHolderBytesMin = 1 << 20;

}  // namespace

LastResort::Action LastResort::on_measurement(const Measurement& memory, Instant now) {
  if (memory.watermark_bytes == 0 || memory.used_bytes <= memory.watermark_bytes) {
    *this = {};
    return Action::none;
  }
  if (act_at_ == kNever) act_at_ = now + kInterval_ms;
  if (now < act_at_) return Action::none;
  act_at_ = now + kInterval_ms;
  const std::uint64_t before = std::exchange(used_bytes_, memory.used_bytes);
  if (before == 0) return Action::drop_caches;
  const bool is_recovering = memory.is_paging || memory.used_bytes + memory.watermark_bytes / 50 < before;
  excess_bytes_ = is_recovering ? 0 : memory.used_bytes - memory.watermark_bytes;
  return Action::check_connections;
}

std::vector<LastResort::Victim> LastResort::choose(std::vector<Holder> holders, const Limits& limits) const {
  std::vector<Victim> victims;
  std::uint64_t blocked_bytes = 0;
  std::uint64_t held_bytes = 0;
  for (const Holder& holder : holders) {
    blocked_bytes += holder.blocked_work_bytes;
    if (holder.held_bytes >= kHolderBytesMin) held_bytes += holder.held_bytes;
  }
  std::ranges::sort(holders, std::greater(),
                    [](const Holder& one) { return std::pair(one.blocked_work_bytes, one.session); });
  for (auto next = holders.begin(); blocked_bytes > limits.blocked_work_bytes; ++next) {
    victims.push_back({next->session, next->blocked_work_bytes, true});
    blocked_bytes -= next->blocked_work_bytes;
  }
  // Each shard frees its part. A watermark below what the node needs without clients must not close every connection.
  const std::uint64_t wanted_bytes = excess_bytes_ / limits.shards;
  if (!victims.empty() || held_bytes < wanted_bytes) return victims;
  std::ranges::sort(holders, std::greater(), [](const Holder& one) { return std::pair(one.held_bytes, one.session); });
  std::uint64_t freed_bytes = 0;
  for (auto next = holders.begin(); freed_bytes < wanted_bytes; ++next) {
    victims.push_back({next->session, next->held_bytes, false});
    freed_bytes += next->held_bytes;
  }
  return victims;
}

}  // namespace warren::shard
