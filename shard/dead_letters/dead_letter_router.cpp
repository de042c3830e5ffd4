#include "shard/dead_letters/dead_letter_router.hpp"

#include <set>
#include <string>
#include <utility>

#include "amqp/properties.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/dead_letter.hpp"
#include "broker/queue/delayed/delay_headers.hpp"

namespace warren::shard::dead_letters {
namespace {

using broker::QueueDefinition;

// Whether the other members may have continued without this node, and changed definitions that it does not know.
bool is_without_majority(const broker::Catalog& catalog) {
  std::size_t reachable = 0;
  catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { reachable += catalog.node_reachable(node.id) ? 1 : 0; });
  return 2 * reachable <= catalog.node_count();
}

// Whether the nodes that this one does not reach may be running, and are enough to change definitions.
bool may_others_continue(const broker::Catalog& catalog) {
  std::size_t others = 0;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    others += (node.running || node.may_return) && !catalog.node_reachable(node.id) ? 1 : 0;
  });
  return 2 * others >= catalog.node_count();
}

// Whether a definition is missing without which no dead letter for this target reaches a queue, whatever its keys.
bool is_undefined(const broker::Catalog& catalog, VhostId vhost, const broker::DeadLetterTarget& target) {
  const broker::Exchange* exchange = catalog.find_exchange(vhost, target.exchange);
  if (exchange == nullptr) return true;
  if (exchange->is_default()) return target.routing_key && catalog.find_queue(vhost, *target.routing_key) == nullptr;
  return exchange->outgoing.empty() && catalog.alternate_of(*exchange) == nullptr;
}

// Whether a client has published or rejected the message since it last died. Then only the queue in which it dies now
// can close a cycle, and its history need not be decoded.
bool was_last_handled_by_client(const broker::Message& message) {
  if (message.traits().recent_deaths == 0) return true;
  amqp::PropertiesView properties;
  amqp::scan_properties(message.properties(), properties);
  return amqp::find_text_in_table(properties.headers, "x-last-death-reason") == "rejected";
}

// Moves the targets at which the dead letter would close a cycle to the count of cycles.
void remove_cycles(RoutedDeadLetter& routed, const broker::Message& message, const std::string& source,
                   broker::DeathReason reason) {
  std::set<std::string> visited;
  if (reason != broker::DeathReason::rejected)
    visited = was_last_handled_by_client(message) ? std::set{source} : broker::cycle_queues(*routed.dead_letter);
  const bool is_overlong = broker::has_overlong_history(*routed.dead_letter);
  routed.cycles = std::erase_if(routed.targets, [&](const QueueDefinition* target) {
    return is_overlong || (!target->is_delayed() && visited.contains(target->name));
  });
}

}  // namespace

broker::MessageRef build_dead_letter(const Source& source, broker::DeathReason reason, const broker::Message& message,
                                     const Now& now) {
  if (source.is_delayed) return broker::make_due(message).message;
  return broker::make_dead_letter(message, source.settings->queue_name, reason, source.settings->target, now.wall_s);
}

bool needs_confirm(const Source& source, const broker::Message& message) {
  if (source.is_delayed) return true;
  return source.settings->needs_confirms && message.traits().persistent && !source.is_published_once;
}

const broker::Exchange* DeadLetterRouter::find_exchange(const Source& source) const {
  if (!source.is_delayed) return catalog_.find_exchange(source.vhost, source.settings->target.exchange);
  const QueueDefinition* queue = catalog_.queue(source.queue);
  return queue == nullptr ? nullptr : catalog_.find_exchange(source.vhost, queue->name);
}

std::optional<RoutedDeadLetter> DeadLetterRouter::route(const Source& source, broker::DeathReason reason,
                                                        const broker::Message& message,
                                                        broker::ResumableRoute& progress, const Now& now, Rng& rng,
                                                        WorkBudget& work) {
  const broker::Exchange* exchange = find_exchange(source);
  if (exchange == nullptr) return RoutedDeadLetter();
  broker::DueMessage due = source.is_delayed
                               ? broker::make_due(message)
                               : broker::DueMessage{build_dead_letter(source, reason, message, now),
                                                    broker::dead_letter_keys(message, source.settings->target)};
  RoutedDeadLetter routed{due.message};
  for (const QueueId id : due.only_to)
    if (const QueueDefinition* queue = catalog_.queue(id); queue != nullptr && queue->vhost == source.vhost)
      routed.targets.push_back(&broker::current_partition(catalog_, *queue, *routed.dead_letter));
  if (!due.only_to.empty()) return routed;
  const auto queues = progress.find(router_, *exchange, routed.dead_letter, std::move(due.keys), rng, work);
  if (!queues) return std::nullopt;
  // A route that took several steps may have queues that were deleted meanwhile.
  for (const QueueRef& ref : *queues)
    if (const QueueDefinition* queue = catalog_.queue(ref.id)) routed.targets.push_back(queue);
  for (const ExchangeId history : router_.history_exchanges()) routed.histories.push_back(history);
  if (!source.is_delayed) remove_cycles(routed, message, source.settings->queue_name, reason);
  return routed;
}

// A dead letter has no client that could publish it again, so it is also kept where a client's message is dropped: the
// other node of a pair may continue too, and declare the target or bind it for this key. When that node counts as
// ended, messages are kept only if no key has a route, or a long outage would fill the disk with them.
bool DeadLetterRouter::must_keep_unroutable(const Source& source, Instant now) const {
  if (source.orphans != nullptr) return false;
  if (source.is_delayed) return find_exchange(source) == nullptr;
  const broker::DeadLetterTarget& target = source.settings->target;
  if (target.is_mandatory || !catalog_.cluster_state().allows(broker::Activity::drop, now)) return true;
  if (!is_without_majority(catalog_)) return false;
  return may_others_continue(catalog_) || is_undefined(catalog_, source.vhost, target);
}

}  // namespace warren::shard::dead_letters
