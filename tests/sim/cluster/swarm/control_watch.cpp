#include "tests/sim/cluster/swarm/control_watch.hpp"

#include <algorithm>
#include <utility>

#include "broker/queue/control_arguments.hpp"

namespace warren::sim::multi_node::swarm {
namespace {

// An idle queue saves up one second's worth, or one message.
double saved_max(double rate) { return std::max(rate, 1.0); }

}  // namespace

ControlWatch::Sample ControlWatch::sample_of(const broker::QueueDefinition& queue, const broker::Catalog& catalog,
                                             const shard::QueueHost& host) const {
  Sample sample{queue.ref, sim_.now, queue.is_paused(), broker::delivery_rate_of(queue)};
  if (const broker::QueueDefinition* first = catalog.queue(queue.partitioning->first); first != nullptr && sample.rate)
    *sample.rate /= first->partitioning->count;
  sample.allowance = saved_max(sample.rate.value_or(0));
  const broker::QueueStats stats = host.queue(queue.ref.id).stats();
  sample.unacked = static_cast<std::int64_t>(stats.unacked - stats.unconfirmed_dead);
  if (const broker::QueueTraffic* traffic = host.traffic(queue.ref.id)) {
    const broker::MessageCounts& counts = traffic->counts.now;
    sample.deliveries_to_ack = static_cast<std::int64_t>(counts.deliver + counts.get);
    sample.deliveries = sample.deliveries_to_ack + static_cast<std::int64_t>(counts.deliver_no_ack + counts.get_no_ack);
    sample.acks = static_cast<std::int64_t>(counts.ack);
  }
  return sample;
}

// A step in which the controls have changed is not judged, because it may have delivered before or after the change.
void ControlWatch::compare(const Sample& last, Sample& next, const std::string& name) {
  const std::int64_t delivered = next.deliveries - last.deliveries;
  if (last.ref != next.ref || delivered < 0) return;
  if (last.is_paused && next.is_paused && delivered != 0)
    return sim_.fail("a paused queue delivers nothing", "{} has delivered {} messages", name, delivered);
  if (!next.rate || last.rate != next.rate) return;
  // A delivery that returns may never have reached its client, and then does not count.
  const std::int64_t returned =
      last.unacked + (next.deliveries_to_ack - last.deliveries_to_ack) - (next.acks - last.acks) - next.unacked;
  const double elapsed_s = static_cast<double>(next.at - last.at) / kSecond;
  // The queue's clock counts whole milliseconds.
  const double rounding = *next.rate / 1000 + 1e-6;
  next.allowance = std::min(last.allowance + elapsed_s * *next.rate, saved_max(*next.rate)) +
                   static_cast<double>(std::max<std::int64_t>(returned, 0) - delivered);
  if (next.allowance < -rounding)
    sim_.fail("a queue keeps its rate limit", "{} is {:.2f} messages ahead of {} per second", name, -next.allowance,
              *next.rate);
}

void ControlWatch::observe(const Member& member, ShardIndex index) {
  const shard::Shard& shard = *member.threads[index].shard;
  std::map<QueueId, Sample>& samples = samples_[{member.index, index}];
  const std::map<QueueId, Sample> former = std::exchange(samples, {});
  shard.queues().for_each([&](QueueId id) {
    const broker::QueueDefinition* queue = shard.catalog().queue(id);
    if (queue == nullptr || !shard.queues().has(id) || !(queue->is_paused() || broker::delivery_rate_of(*queue)))
      return;
    Sample& next = samples[id] = sample_of(*queue, shard.catalog(), shard.queues());
    if (const auto last = former.find(id); last != former.end()) compare(last->second, next, queue->name);
  });
}

void ControlWatch::on_process_end(const Member& member) {
  std::erase_if(samples_, [&](const auto& entry) { return std::get<0>(entry.first) == member.index; });
}

}  // namespace warren::sim::multi_node::swarm
