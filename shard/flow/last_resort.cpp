#include "shard/flow/last_resort.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace warren::shard {

LastResort::Action LastResort::on_measurement(const Measurement& memory, Instant now) {
  if (memory.watermark_bytes == 0 || memory.used_bytes <= memory.watermark_bytes) {
    *this = {};
    return Action::none;
  }
  if (act_at_ == kNever) act_at_ = now + kInterval_ms;
  if (now < act_at_) return Action::none;
  act_at_ = now + kInterval_ms;
  return std::exchange(has_dropped_caches_, true) ? Action::check_connections : Action::drop_caches;
}

std::vector<SessionId> LastResort::choose(std::vector<Holder> holders, std::uint64_t bytes_max) {
  std::uint64_t bytes = 0;
  for (const Holder& holder : holders) bytes += holder.blocked_work_bytes;
  std::ranges::sort(holders, std::greater(),
                    [](const Holder& one) { return std::pair(one.blocked_work_bytes, one.session); });
  std::vector<SessionId> chosen;
  for (auto next = holders.begin(); bytes > bytes_max; ++next) {
    chosen.push_back(next->session);
    bytes -= next->blocked_work_bytes;
  }
  return chosen;
}

}  // namespace warren::shard
