#include "manage/core/metric_objects.hpp"

namespace warren::manage {
namespace {

template <class Numbers>
void add_each(Numbers& sums, const Numbers& more) {
  for (std::size_t i = 0; i < sums.size(); ++i) sums[i] += more[i];
}

constexpr std::uint64_t broker::ChurnCounts::*kChurn[] = {
    &broker::ChurnCounts::connection_created, &broker::ChurnCounts::connection_closed,
    &broker::ChurnCounts::channel_created,    &broker::ChurnCounts::channel_closed,
    &broker::ChurnCounts::queue_declared,     &broker::ChurnCounts::queue_created,
    &broker::ChurnCounts::queue_deleted,      &broker::ChurnCounts::logins_accepted,
    &broker::ChurnCounts::logins_refused,     &broker::ChurnCounts::closed_for_limit};

constexpr std::uint64_t broker::QueueHostCounts::*kQueues[] = {
    &broker::QueueHostCounts::dead_confirmed, &broker::QueueHostCounts::disk_reads,
    &broker::QueueHostCounts::disk_writes,    &broker::QueueHostCounts::deleted,
    &broker::QueueHostCounts::duplicates,     &broker::QueueHostCounts::evicted_keys};

}  // namespace

TrafficCounts& TrafficCounts::operator+=(const TrafficCounts& more) {
  messages += more.messages;
  sockets += more.sockets;
  for (const auto counter : kChurn) churn.*counter += more.churn.*counter;
  add_each(sizes.counts, more.sizes.counts);
  sizes.total_bytes += more.sizes.total_bytes;
  for (std::size_t i = 0; i < queues.dead.size(); ++i) add_each(queues.dead[i], more.queues.dead[i]);
  for (const auto counter : kQueues) queues.*counter += more.queues.*counter;
  divergent_messages += more.divergent_messages;
  removals += more.removals;
  damage += more.damage;
  return *this;
}

}  // namespace warren::manage
