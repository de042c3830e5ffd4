#include "broker/exchange/resumable_route.hpp"

#include <string_view>
#include <utility>

namespace warren::broker {

std::optional<std::span<const QueueRef>> ResumableRoute::find(Router& router, const Exchange& exchange,
                                                              const MessageRef& message, std::vector<std::string> keys,
                                                              Rng& rng, WorkBudget& work) {
  std::unique_ptr<Interrupted> earlier = std::move(interrupted_);
  if (earlier != nullptr && earlier->walk->start == exchange.definition.id && earlier->keys == keys) {
    const auto queues = router.resume(*earlier->walk, rng, work);
    if (!queues) interrupted_ = std::move(earlier);
    return queues;
  }
  amqp::PropertiesView properties;
  amqp::scan_properties(message->properties(), properties);
  const std::vector<std::string_view> more_keys(keys.begin() + 1, keys.end());
  if (const auto queues = router.route(exchange, keys.front(), {more_keys, &properties}, rng, work)) return queues;
  // A vector that is moved keeps the addresses of its elements.
  interrupted_ =
      std::make_unique<Interrupted>(Interrupted{message, properties, std::move(keys), router.take_interrupted()});
  interrupted_->walk->properties = &interrupted_->properties;
  return std::nullopt;
}

}  // namespace warren::broker
