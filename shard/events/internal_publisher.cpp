#include "shard/events/internal_publisher.hpp"

#include <string_view>

#include "amqp/properties.hpp"

namespace warren::shard {

void InternalPublisher::publish(const broker::Exchange& exchange, std::span<const std::string> keys,
                                const broker::MessageRef& message) {
  amqp::PropertiesView properties;
  amqp::scan_properties(message->properties(), properties);
  const std::vector<std::string_view> more_keys(keys.begin() + 1, keys.end());
  for (const QueueRef& queue : router_.route(exchange, keys.front(), {more_keys, &properties}, rng_))
    queue_commands_.push_back({queue, broker::Enqueue{message, {}, {}, 0}});
  for (const ExchangeId history : router_.history_exchanges()) history_messages_.push_back({history, message});
}

}  // namespace warren::shard
