#include "broker/exchange/router.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/delayed/delay_headers.hpp"

namespace warren::broker {
namespace {

// Up to this length, a linear search is faster than a map.
constexpr std::size_t kLinearSearchMax = 16;
// An interrupted walk removes duplicate queues beyond this number.
constexpr std::size_t kDuplicatesMax = 65536;

// The catalog may change before the walk continues. The walk may still have the ids of an earlier route.
void remember_exchanges(RouteWalk& walk) {
  walk.exchange_ids.clear();
  for (const Exchange* exchange : walk.exchanges)
    walk.exchange_ids.push_back(exchange == nullptr ? ExchangeId() : exchange->definition.id);
}

}  // namespace

std::optional<std::span<const QueueRef>> Router::route(const Exchange& exchange, std::string_view routing_key,
                                                       const RoutingExtras& extras, Rng& rng, WorkBudget& work) {
  const std::optional<std::span<const QueueRef>> queues = find_queues(exchange, routing_key, extras, rng, work);
  return queues ? choose_partitions(*queues, routing_key, extras.properties) : queues;
}

std::span<const QueueRef> Router::choose_partitions(std::span<const QueueRef> queues, std::string_view routing_key,
                                                    const amqp::PropertiesView* properties) {
  has_partitions_ = false;
  const std::set<QueueId>& partitioned = catalog_.partitioned_queues();
  if (partitioned.empty()) [[likely]]
    return queues;
  std::optional<Slot> of_header;
  for (std::size_t i = 0; i < queues.size(); ++i) {
    if (!partitioned.contains(queues[i].id)) continue;
    if (!std::exchange(has_partitions_, true)) {
      partitions_.assign(queues.begin(), queues.end());
      of_header = header_slot(properties);
    }
    const QueueDefinition& queue = *catalog_.queue(queues[i].id);
    const std::optional<Slot> slot = message_slot(queue.name, routing_key, of_header);
    partitions_[i] = (slot ? choose_partition(catalog_, queue, slot, 0) : keyless_.choose(queue)).ref;
  }
  return has_partitions_ ? partitions_ : queues;
}

std::optional<std::span<const QueueRef>> Router::find_queues(const Exchange& exchange, std::string_view routing_key,
                                                             const RoutingExtras& extras, Rng& rng, WorkBudget& work) {
  const bool one_key = extras.more_keys.empty();
  is_cacheable_ = one_key;
  if (exchange.is_default() && one_key) {
    // A lookup by name is as fast as the cache, and new queues do not invalidate it.
    const QueueDefinition* queue = catalog_.find_queue(exchange.definition.vhost, routing_key);
    return queue == nullptr ? std::span<const QueueRef>() : std::span(&queue->ref, 1);
  }
  if (one_key && extras.choices == nullptr)
    if (const auto cached = find_cached(exchange, routing_key)) return *cached;
  begin_walk(exchange, routing_key, extras);
  if (!continue_walk(rng, work)) return {};
  return finish_walk();
}

std::optional<std::span<const QueueRef>> Router::find_cached(const Exchange& exchange, std::string_view routing_key) {
  const RouteDependence own = exchange.type->dependence();
  if (own == RouteDependence::message) return {};
  cache_.set_version(catalog_.routes_version());
  if (own == RouteDependence::none)
    if (const auto cached = cache_.find_any_key(exchange.definition.id)) return cached;
  return cache_.find(exchange.definition.id, routing_key);
}

void Router::begin_walk(const Exchange& start, std::string_view routing_key, const RoutingExtras& extras) {
  walk_.keys.assign(1, routing_key);
  walk_.keys.insert(walk_.keys.end(), extras.more_keys.begin(), extras.more_keys.end());
  walk_.properties = extras.properties;
  walk_.choices = extras.choices;
  walk_.start = start.definition.id;
  walk_.routes_version = catalog_.routes_version();
  walk_.catalog_instance = walk_.routes_version.instance;
  walk_.dependence = RouteDependence::none;
  walk_.queues.clear();
  walk_.exchanges.clear();
  walk_.visited_count = walk_.distinct_queues = 0;
  walk_.exchange_set.clear();
  walk_.any_matched = false;
  walk_.progress.restart();
  walk_.history_exchanges.clear();
  add_exchange(start);
}

bool Router::continue_walk(Rng& rng, WorkBudget& work) {
  const RoutingInput input(walk_.keys, walk_.properties, local_node_, rng);
  while (walk_.visited_count < walk_.exchanges.size()) {
    const Exchange* exchange = walk_.exchanges[walk_.visited_count];
    if (exchange != nullptr && !visit_exchange(*exchange, input, work)) return false;
    walk_.progress.restart();
    if (++walk_.visited_count < walk_.exchanges.size() && work.spent()) return false;
  }
  return true;
}

std::span<const QueueRef> Router::finish_walk() {
  sort_queues();
  const std::string_view key = walk_.keys.front();
  const bool current = walk_.routes_version == catalog_.routes_version();
  is_cacheable_ =
      walk_.keys.size() == 1 && walk_.dependence != RouteDependence::message && current && walk_.choices == nullptr;
  if (!is_cacheable_) return walk_.queues;
  cache_.set_version(walk_.routes_version);
  if (walk_.dependence == RouteDependence::none) {
    if (!cache_.find_any_key(walk_.start)) cache_.put_any_key(walk_.start, walk_.queues);
  } else if (!cache_.find(walk_.start, key)) {
    cache_.put(walk_.start, key, walk_.queues);
  }
  return walk_.queues;
}

std::unique_ptr<RouteWalk> Router::take_interrupted() {
  remember_exchanges(walk_);
  return std::make_unique<RouteWalk>(std::exchange(walk_, RouteWalk()));
}

std::optional<std::span<const QueueRef>> Router::resume(RouteWalk& walk, Rng& rng, WorkBudget& work) {
  std::swap(walk_, walk);
  walk_.exchanges.clear();
  for (const ExchangeId id : walk_.exchange_ids) walk_.exchanges.push_back(catalog_.exchange(id));
  // A replaced catalog has other exchange objects under the same ids.
  const std::uint64_t instance = catalog_.routes_version().instance;
  if (std::exchange(walk_.catalog_instance, instance) != instance) walk_.progress.restart();
  if (this->continue_walk(rng, work)) return choose_partitions(finish_walk(), walk_.keys.front(), walk_.properties);
  if (walk_.queues.size() > walk_.distinct_queues * 2 + kDuplicatesMax) {
    sort_queues();
    walk_.distinct_queues = walk_.queues.size();
  }
  remember_exchanges(walk_);
  std::swap(walk_, walk);
  return {};
}

bool Router::visit_exchange(const Exchange& exchange, const RoutingInput& input, WorkBudget& work) {
  constexpr std::uint64_t kWorkPerMatch = 2;
  const bool notes_choice = walk_.choices != nullptr && !exchange.is_default() && exchange.type->chooses_one();
  if (notes_choice && std::ranges::count(*walk_.choices, exchange.definition.id) != 0) return true;
  const std::size_t queues_before = walk_.queues.size();
  walk_.matched_exchanges.clear();
  bool done = true;
  if (exchange.is_default()) {
    find_queues_by_name(exchange.definition.vhost, input.keys());
  } else if (exchange.delayed_queue != nullptr && requested_delay_ms(input.properties()) != 0) {
    walk_.dependence = RouteDependence::message;
    walk_.queues.push_back(exchange.delayed_queue->definition.ref);
  } else {
    walk_.dependence = std::max(walk_.dependence, exchange.type->dependence());
    RouteSink sink(walk_.queues, walk_.matched_exchanges, work);
    done = exchange.type->route_part(input, sink, walk_.progress);
    if (sink.is_in_history()) walk_.history_exchanges.push_back(exchange.definition.id);
  }
  const std::size_t matches = walk_.matched_exchanges.size() + walk_.queues.size() - queues_before;
  work.spend(input.keys().size() + matches * kWorkPerMatch);
  for (const Exchange* next : walk_.matched_exchanges) add_exchange(*next);
  walk_.any_matched |= matches != 0;
  if (!done) return false;
  if (notes_choice && walk_.any_matched) walk_.choices->push_back(exchange.definition.id);
  const std::string* name = std::exchange(walk_.any_matched, false) ? nullptr : catalog_.alternate_of(exchange);
  if (name == nullptr) return true;
  if (const Exchange* alternate = catalog_.find_exchange(exchange.definition.vhost, *name)) add_exchange(*alternate);
  return true;
}

void Router::find_queues_by_name(VhostId vhost, std::span<const std::string_view> names) {
  // A new queue does not change the revision of cached routes.
  walk_.dependence = RouteDependence::message;
  for (std::string_view name : names)
    if (const QueueDefinition* queue = catalog_.find_queue(vhost, name)) walk_.queues.push_back(queue->ref);
}

void Router::add_exchange(const Exchange& exchange) {
  if (has_exchange(exchange)) return;
  walk_.exchanges.push_back(&exchange);
  if (walk_.exchanges.size() < kLinearSearchMax) return;
  if (walk_.exchange_set.empty())
    for (const Exchange* passed : walk_.exchanges)
      if (passed != nullptr) walk_.exchange_set.insert(passed->definition.id, true);
  walk_.exchange_set.insert(exchange.definition.id, true);
}

bool Router::has_exchange(const Exchange& exchange) {
  if (!walk_.exchange_set.empty()) return walk_.exchange_set.contains(exchange.definition.id);
  return std::ranges::find(walk_.exchanges, &exchange) != walk_.exchanges.end();
}

void Router::sort_queues() {
  std::vector<QueueRef>& queues = walk_.queues;
  const auto out_of_order = [](const QueueRef& a, const QueueRef& b) { return a >= b; };
  // Bindings created in the order of their queues yield sorted queues.
  if (std::ranges::adjacent_find(queues, out_of_order) == queues.end()) return;
  std::ranges::sort(queues);
  const auto duplicates = std::ranges::unique(queues);
  queues.erase(duplicates.begin(), duplicates.end());
}

}  // namespace warren::broker
