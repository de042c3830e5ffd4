#include "broker/session/provisional_routes.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "broker/queue/delayed/delay_headers.hpp"
#include "broker/session/context.hpp"

namespace warren::broker::session {
namespace {

// Cost of routing a message again, and of each of its queues, in units of WorkBudget.
constexpr std::uint64_t kRouteUnits = 50;
constexpr std::uint64_t kTargetUnits = 20;

bool are_routes_final(const SessionContext& context) {
  return !context.catalog.cluster_state().must_await(Activity::drop, context.now.instant_ms);
}

}  // namespace

std::vector<QueueRef> ProvisionalRoute::reach(std::span<const QueueRef> queues, const Catalog& catalog) {
  std::vector<QueueRef> added;
  const auto known = static_cast<std::ptrdiff_t>(reached.size());
  for (const QueueRef& ref : queues) {
    const QueueDefinition* queue = catalog.queue(ref.id);
    const QueueId id = queue == nullptr ? ref.id : queue->whole_id();
    if (std::binary_search(reached.begin(), reached.begin() + known, id)) continue;
    reached.push_back(id);
    added.push_back(ref);
  }
  if (!added.empty()) std::ranges::sort(reached);
  routed_in = catalog.version();
  return added;
}

void enqueue_added(const Rerouted& rerouted, std::uint64_t sequence, SessionContext& context) {
  const ProvisionalRoute& route = rerouted.route;
  const auto send = [&](const QueueRef& ref) {
    const QueueDefinition* queue = context.catalog.queue(ref.id);
    // A delayed exchange routes by the header BCC later, which other queues must not see.
    const bool needs_keys = queue != nullptr && queue->is_delayed() && !route.extra_keys.empty();
    context.work.spend(kTargetUnits + copy_units(*route.message));
    context.queue_commands.push_back(
        {ref, Enqueue{.message = needs_keys ? with_blind_keys(*route.message, route.extra_keys) : route.message,
                      .publisher = route.publisher,
                      .channel = route.channel,
                      .sequence = sequence,
                      .needs_wal = route.needs_wal,
                      .route = context.catalog.route_basis(context.now.instant_ms)}});
  };
  std::ranges::for_each(rerouted.added.queues, send);
  if (sequence == 0) std::ranges::for_each(rerouted.added.unavailable, send);  // the shard records the loss
}

void ProvisionalRoutes::add(ProvisionalRoute route) {
  route.counted_bytes = sizeof(ProvisionalRoute) + route.message->footprint_bytes() + route.vhost.size() +
                        route.reached.size() * sizeof(QueueId);
  for (const std::string& key : route.extra_keys) route.counted_bytes += sizeof(std::string) + key.size();
  route.counts_as_withheld = route.sequence != 0;
  bytes_counting(route) += route.counted_bytes;
  routes_.push_back(std::move(route));
}

bool ProvisionalRoutes::has_work(const SessionContext& context) const {
  return checked_ < routes_.size() || has_changed(context) || are_routes_final(context);
}

bool ProvisionalRoutes::has_changed(const SessionContext& context) const {
  return version_ != context.catalog.version() || withholds_ != withholds_confirms(context.catalog.cluster_state());
}

std::optional<std::span<const QueueRef>> ProvisionalRoutes::search(ProvisionalRoute& route, bool may_resume,
                                                                   SessionContext& context) {
  if (may_resume && search_.walk != nullptr && search_.route == &route)
    return context.router.resume(*search_.walk, context.rng, context.work);
  const VhostDefinition* vhost = context.catalog.find_vhost(route.vhost);
  const bool has_vhost = vhost != nullptr && vhost->id == route.vhost_id;
  const Exchange* exchange = has_vhost ? context.catalog.find_exchange(vhost->id, route.message->exchange()) : nullptr;
  search_ = {};
  if (exchange == nullptr) return std::span<const QueueRef>();
  search_.route = &route;
  search_.exchange = exchange->definition.id;
  amqp::scan_properties(route.message->properties(), search_.properties);
  const std::vector<std::string_view> keys(route.extra_keys.begin(), route.extra_keys.end());
  const auto queues = context.router.route(*exchange, route.message->routing_key(),
                                           {keys, &search_.properties, &route.choices}, context.rng, context.work);
  if (!queues) search_.walk = context.router.take_interrupted();
  return queues;
}

void ProvisionalRoutes::count_routed(const ProvisionalRoute& route, bool is_final, SessionContext& context) const {
  if (context.catalog.exchange(search_.exchange) == nullptr) return;
  Tracked<MessageCounts>& counts = context.counts.exchange(search_.exchange, context.catalog);
  counts.enter(context.counts.interval(), context.counts.exchange_retention());
  counts.now.routed += added_.queues.size();
  if (is_final && route.reached.empty())
    ++(route.is_mandatory ? counts.now.return_unroutable : counts.now.drop_unroutable);
}

// Messages are routed again before their routes are final too, so that later publishes to a new queue rarely pass them.
std::optional<Rerouted> ProvisionalRoutes::next(SessionContext& context) {
  const Catalog& catalog = context.catalog;
  const bool is_final = are_routes_final(context);
  const bool starts_over = has_changed(context);
  version_ = catalog.version();
  withholds_ = withholds_confirms(catalog.cluster_state());
  if (starts_over || is_final) checked_ = 0;
  const bool may_resume = std::exchange(is_settling_, is_final) == is_final && (is_final || !starts_over);
  ProvisionalRoute& route = routes_[checked_];
  context.work.spend(kRouteUnits);
  const auto may_confirm = [&] { return route.sequence != 0 && !route.reached.empty() && !withholds_; };
  if (!is_final && route.routed_in == version_ && !may_confirm()) {
    ++checked_;
    return std::nullopt;
  }
  const std::optional<std::span<const QueueRef>> queues = search(route, may_resume, context);
  if (!queues) return std::nullopt;
  search_.walk.reset();
  const bool was_unplaced = route.reached.empty();
  resolve_targets(catalog, route.publisher.node, route.reach(*queues, catalog), added_);
  if (search_.exchange) count_routed(route, is_final, context);
  if (!is_final) {
    ++checked_;
    const bool releases_confirm = may_confirm();
    const std::uint64_t sequence = releases_confirm ? std::exchange(route.sequence, 0) : route.sequence;
    return Rerouted{route, added_, was_unplaced, false, sequence, releases_confirm};
  }
  if (search_.exchange)
    for (const ExchangeId exchange : context.router.history_exchanges())
      context.history.push_back({exchange, route.message, route.publisher});
  bytes_counting(route) -= route.counted_bytes;
  settled_ = std::move(route);
  routes_.pop_front();
  return Rerouted{settled_, added_, was_unplaced, true, settled_.sequence, true};
}

void ProvisionalRoutes::check_invariants(const SessionContext& context) const {
  if (is_due(context) || withholds_confirms(context.catalog.cluster_state())) return;
  for (const ProvisionalRoute& route : routes_)
    WARREN_CHECK(route.sequence == 0 || route.reached.empty(), "a confirm is withheld only while later ones would be");
}

}  // namespace warren::broker::session
