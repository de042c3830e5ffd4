#include "broker/session/checks/consumer_timeout.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

#include "broker/queue/arguments.hpp"

namespace warren::broker::session {
namespace {

std::optional<std::int64_t> duration_of(const amqp::Value* value) {
  const std::optional<std::int64_t> duration_ms = value == nullptr ? std::nullopt : amqp::as_integer(*value);
  return duration_ms && *duration_ms >= 0 ? duration_ms : std::nullopt;
}

}  // namespace

std::int64_t ack_limit_ms(QueueId queue, const Catalog& catalog, std::int64_t of_node_ms,
                          std::uint32_t of_consumer_ms) {
  if (of_consumer_ms != 0) return of_consumer_ms == kNoAckLimit ? 0 : of_consumer_ms;
  const QueueDefinition* definition = catalog.queue(queue);
  const PolicyList::EffectivePolicyPtr policy = catalog.policy_of(queue);
  const auto by_argument =
      duration_of(definition == nullptr ? nullptr : definition->arguments.find(kConsumerTimeoutArgument));
  const auto by_policy = duration_of(policy == nullptr ? nullptr : policy->settings.find(kConsumerTimeoutKey));
  if (by_argument && by_policy) return std::min(*by_argument, *by_policy);
  return by_argument ? *by_argument : by_policy.value_or(of_node_ms);
}

std::int64_t AckDeadlines::limit_ms(const UnackedDelivery& delivery) {
  const QueueId queue = delivery.queue.id;
  if (delivery.ack_limit_ms != 0) return ack_limit_ms(queue, catalog_, of_node_ms_, delivery.ack_limit_ms);
  if (const std::int64_t* known = limits_ms_.find(queue)) return *known;
  return limits_ms_[queue] = ack_limit_ms(queue, catalog_, of_node_ms_);
}

std::int64_t AckDeadlines::overdue_limit_ms(const UnackedDeliveries& unacked) {
  std::int64_t overdue_ms = 0;
  unacked.for_each_unacked([&](const UnackedDelivery& delivery) {
    if (overdue_ms != 0) return;
    const std::int64_t limit = limit_ms(delivery);
    if (limit != 0 && delivery.delivered_ms <= now_ - limit) overdue_ms = limit;
  });
  return overdue_ms;
}

}  // namespace warren::broker::session
