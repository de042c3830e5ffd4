// Finds the queues for a message by exchange and routing key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/properties.hpp"
#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/rng.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/exchange_type.hpp"
#include "broker/exchange/keyless_routes.hpp"
#include "broker/exchange/route_cache.hpp"

namespace warren::broker {

// Routing input besides the routing key. Most messages have none.
struct RoutingExtras {
  std::span<const std::string_view> more_keys = {};  // from the headers CC and BCC, in this order
  const amqp::PropertiesView* properties = nullptr;  // null: the message has none
  // For a message that may be routed again: the exchanges that have chosen one binding for it. The router skips these,
  // and adds the others that choose. Null: the message is routed once.
  std::vector<ExchangeId>* choices = nullptr;
};

// A search for a route through several exchanges. Between two steps it keeps only their ids, because exchanges may be
// deleted.
struct RouteWalk {
  // Requires: the keys' text, the properties and the choices outlive the walk.
  std::vector<std::string_view> keys;
  const amqp::PropertiesView* properties = nullptr;
  std::vector<ExchangeId>* choices = nullptr;

  ExchangeId start;
  CatalogVersion routes_version;       // version of the catalog's routes at the start
  std::uint64_t catalog_instance = 0;  // catalog instance in which the current exchange was last visited
  RouteDependence dependence = RouteDependence::none;
  std::vector<QueueRef> queues;                    // found so far
  std::vector<const Exchange*> exchanges;          // exchanges in the order of their visits; null: deleted since
  std::vector<ExchangeId> exchange_ids;            // the ids of `exchanges` while the walk is interrupted
  std::size_t visited_count = 0;                   // exchanges that are done
  FlatMap<ExchangeId, bool> exchange_set;          // the ids of `exchanges` as a map, once there are many
  std::vector<const Exchange*> matched_exchanges;  // exchanges to which the current one routes the message
  bool any_matched = false;                        // the current exchange found matches in an earlier step
  RouteProgress progress;                          // in the current exchange
  std::vector<ExchangeId> history_exchanges;
  std::size_t distinct_queues = 0;  // number of queues after duplicates were last removed
};

// Routes messages by one catalog and caches routes. Requires: the catalog outlives the router.
class Router {
 public:
  // `here` is this node, for exchange types that prefer local queues.
  explicit Router(const Catalog& catalog, NodeId here = {}, KeylessRoutes::SpareCapacity spare_capacity = {})
      : catalog_(catalog), local_node_(here), keyless_(catalog, std::move(spare_capacity)) {}

  // Must be called at the start of a step of the shard.
  void begin_step() { keyless_.begin_step(); }

  // Returns the queues for a message that is published to the exchange, each once, in the order of their ids (oldest
  // first); for a partitioned queue, its partition. Valid until the next call or the next change of the catalog. A
  // cached route allocates no memory. Requires: the exchange belongs to the catalog.
  //
  // Returns nothing if the budget is spent before the end. take_interrupted() then returns the walk, and resume()
  // continues it in a later step. The walk refers to the keys and properties that were passed here.
  std::optional<std::span<const QueueRef>> route(const Exchange& exchange, std::string_view routing_key,
                                                 const RoutingExtras& extras, Rng& rng, WorkBudget& work);
  std::unique_ptr<RouteWalk> take_interrupted();
  // Returns nothing if the budget is spent again. The caller keeps the walk.
  std::optional<std::span<const QueueRef>> resume(RouteWalk& walk, Rng& rng, WorkBudget& work);

  // Whether the last route depends only on exchange and routing key while the catalog is unchanged.
  bool last_is_cacheable() const { return is_cacheable_ && !has_partitions_; }

  // The exchanges on the last route that store the message for later bindings; none if the route is cacheable. Valid
  // until the next call.
  std::span<const ExchangeId> history_exchanges() const {
    return is_cacheable_ ? std::span<const ExchangeId>() : std::span<const ExchangeId>(walk_.history_exchanges);
  }

 private:
  std::optional<std::span<const QueueRef>> find_queues(const Exchange& exchange, std::string_view routing_key,
                                                       const RoutingExtras& extras, Rng& rng, WorkBudget& work);
  // Replaces each partitioned queue by the partition of the message.
  std::span<const QueueRef> choose_partitions(std::span<const QueueRef> queues, std::string_view routing_key,
                                              const amqp::PropertiesView* properties);
  std::optional<std::span<const QueueRef>> find_cached(const Exchange& exchange, std::string_view routing_key);
  void begin_walk(const Exchange& start, std::string_view routing_key, const RoutingExtras& extras);
  // Returns false if the budget is spent before the end.
  bool continue_walk(Rng& rng, WorkBudget& work);
  std::span<const QueueRef> finish_walk();
  bool visit_exchange(const Exchange& exchange, const RoutingInput& input, WorkBudget& work);
  void find_queues_by_name(VhostId vhost, std::span<const std::string_view> names);
  // Adds the exchange to the ones to visit, once.
  void add_exchange(const Exchange& exchange);
  bool has_exchange(const Exchange& exchange);
  // Sorts the queues by id and removes duplicates.
  void sort_queues();

  const Catalog& catalog_;
  NodeId local_node_;
  RouteCache cache_;
  bool is_cacheable_ = false;
  RouteWalk walk_;                    // the current or last search
  bool has_partitions_ = false;       // the last route includes a partitioned queue
  std::vector<QueueRef> partitions_;  // the last route with partitions chosen, if has_partitions_
  KeylessRoutes keyless_;
};

}  // namespace warren::broker
