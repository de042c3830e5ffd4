#include "broker/exchange/keyless_routes.hpp"

#include <optional>

#include "broker/catalog/assignment/partitions.hpp"

namespace warren::broker {
namespace {

// This many messages go to the same partition in its turn, which then needs fewer writes and confirms.
constexpr std::uint32_t kMessagesPerTurn = 16;

}  // namespace

const QueueDefinition& KeylessRoutes::choose(const QueueDefinition& queue) {
  Route& route = routes_[queue.ref.id.value % routes_.size()];
  if (take_local(route, queue)) return partition_at(catalog_, queue, route.partition);
  return choose_partition(catalog_, queue, std::nullopt, route.turn_messages++ / kMessagesPerTurn);
}

bool KeylessRoutes::take_local(Route& route, const QueueDefinition& queue) {
  const Partitioning& state = *queue.partitioning;
  if (!spare_capacity_ || state.slots == nullptr) return false;
  if (std::exchange(route.step, step_) != step_) {
    route.queue = queue.ref.id;
    route.asked = route.capacity = 0;
  }
  if (route.queue != queue.ref.id) return false;
  for (; route.capacity == 0 && route.asked < state.count; ++route.asked) {
    route.partition = (route.partition + 1) % state.count;
    route.capacity = spare_capacity_(state.partitions.at(route.partition));
  }
  // The partition may have been retired within this step.
  if (route.capacity == 0 || route.partition >= state.count) return false;
  --route.capacity;
  return true;
}

}  // namespace warren::broker
