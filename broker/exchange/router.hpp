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
  std::span<const std::string_view> more_keys = {};  // further routing keys, from the CC header and then from BCC
  const amqp::PropertiesView* properties = nullptr;  // the message's properties, or null if it has none
  // The exchanges that have already chosen a single binding for this message (ExchangeType::chooses_one()). The router
  // skips them, and appends each further exchange that chooses. Null if the message will not be routed again.
  std::vector<ExchangeId>* choices = nullptr;
};

// The state of a search for a route through several exchanges. While interrupted, the search remembers the exchanges
// only by id, because they may be deleted.
struct RouteWalk {
  // The message's routing keys. Requires: their text, `properties` and `choices` outlive the walk.
  std::vector<std::string_view> keys;
  const amqp::PropertiesView* properties = nullptr;
  std::vector<ExchangeId>* choices = nullptr;

  ExchangeId start;
  CatalogVersion routes_version;       // the catalog's routes_version() when the walk began
  std::uint64_t catalog_instance = 0;  // catalog instance in which the current exchange was last visited
  RouteDependence dependence = RouteDependence::none;
  std::vector<QueueRef> queues;  // the target queues found so far
  // The exchanges reached so far, in visiting order. An entry is null if its exchange has been deleted since.
  std::vector<const Exchange*> exchanges;
  std::vector<ExchangeId> exchange_ids;            // the ids of `exchanges` while the walk is interrupted
  std::size_t visited_count = 0;                   // how many of `exchanges` have been fully visited
  FlatMap<ExchangeId, bool> exchange_set;          // the ids of `exchanges`, for fast lookup once there are many
  std::vector<const Exchange*> matched_exchanges;  // exchanges to which the current exchange routes the message
  bool any_matched = false;                        // the current exchange found matches in an earlier step
  RouteProgress progress;                          // how far matching has got in the current exchange
  std::vector<ExchangeId> history_exchanges;
  std::size_t distinct_queues = 0;  // number of queues after duplicates were last removed
};

// Routes messages using one catalog's bindings, and caches the routes. Requires: the catalog outlives the router.
class Router {
 public:
  // `here` is this node, for exchange types that prefer local queues.
  explicit Router(const Catalog& catalog, NodeId here = {}, KeylessRoutes::SpareCapacity spare_capacity = {})
      : catalog_(catalog), local_node_(here), keyless_(catalog, std::move(spare_capacity)) {}

  // Lets KeylessRoutes ask the partitions for their spare capacity again. Must be called at the start of each shard
  // step.
  void begin_step() { keyless_.begin_step(); }

  // Returns the target queues of a message that is published to the exchange, without duplicates and sorted by id
  // (oldest first). A partitioned queue is replaced by the message's partition. The result is valid until the next call
  // or catalog change. A cached route allocates no memory. Requires: the exchange belongs to the catalog.
  //
  // Returns nullopt if the work budget runs out first. take_interrupted() then returns the unfinished search, and
  // resume() continues it in a later step. That search refers to the keys and properties that were passed here.
  std::optional<std::span<const QueueRef>> route(const Exchange& exchange, std::string_view routing_key,
                                                 const RoutingExtras& extras, Rng& rng, WorkBudget& work);
  std::unique_ptr<RouteWalk> take_interrupted();
  // Continues an interrupted search and returns its queues, or nullopt if the work budget runs out again. The caller
  // keeps ownership of `walk`.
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
  // Visits the remaining exchanges of walk_. Returns false if the work budget runs out first.
  bool continue_walk(Rng& rng, WorkBudget& work);
  std::span<const QueueRef> finish_walk();
  bool visit_exchange(const Exchange& exchange, const RoutingInput& input, WorkBudget& work);
  void find_queues_by_name(VhostId vhost, std::span<const std::string_view> names);
  // Adds the exchange to the list of exchanges to visit, unless it is already listed.
  void add_exchange(const Exchange& exchange);
  bool has_exchange(const Exchange& exchange);
  // Sorts the queues by id and removes duplicates.
  void sort_queues();

  const Catalog& catalog_;
  NodeId local_node_;
  RouteCache cache_;
  bool is_cacheable_ = false;
  RouteWalk walk_;                    // the current or most recent route search
  bool has_partitions_ = false;       // the last route includes a partitioned queue
  std::vector<QueueRef> partitions_;  // the last route's queues after choosing partitions; valid if has_partitions_
  KeylessRoutes keyless_;
};

}  // namespace warren::broker
