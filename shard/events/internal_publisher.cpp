#include "shard/events/internal_publisher.hpp"

#include <utility>

#include "broker/queue/dead_letter.hpp"

namespace warren::shard {

void InternalPublisher::publish(const broker::Exchange& exchange, broker::MessageRef message) {
  const VhostId vhost = exchange.definition.vhost;
  Publish publish{exchange.definition.id, std::move(message)};
  if (broker::ResumableRoute route; !lines_.contains(vhost) && try_publish(publish, route)) return;
  if (waiting_bytes_.must_give_way(vhost, bytes_max_)) return;
  waiting_bytes_.add(vhost, publish.message->footprint_bytes());
  lines_[vhost].waiting.push_back(std::move(publish));
}

void InternalPublisher::publish_waiting() {
  auto next = lines_.upper_bound(last_turn_);
  if (next == lines_.end()) next = lines_.begin();
  last_turn_ = next->first;
  Line& line = next->second;
  while (!line.waiting.empty() && try_publish(line.waiting.front(), line.route))
    waiting_bytes_.remove(last_turn_, line.waiting.pop_front().message->footprint_bytes());
  if (line.waiting.empty()) lines_.erase(next);
}

bool InternalPublisher::try_publish(const Publish& publish, broker::ResumableRoute& route) {
  constexpr std::uint64_t kUnitsPerCopy = 50;
  const broker::Exchange* exchange = catalog_.exchange(publish.exchange);
  if (exchange == nullptr) return true;
  if (work_.spent()) return false;
  const broker::MessageRef& message = publish.message;
  const auto queues = route.find(router_, *exchange, message, broker::last_routing_keys(*message), rng_, work_);
  if (!queues) return false;
  work_.spend(message->properties().size() + (queues->size() + 1) * kUnitsPerCopy);
  for (const QueueRef& queue : *queues) queue_commands_.push_back({queue, broker::Enqueue{message, {}, {}, 0}});
  for (const ExchangeId history : router_.history_exchanges()) history_messages_.push_back({history, message});
  return true;
}

}  // namespace warren::shard
