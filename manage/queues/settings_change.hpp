// Predicts what new settings do to the messages of a queue, whether they come from a policy or from its arguments.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/settings.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// Returns the queue's settings under a policy, which may be null. A dead letter exchange that routes to no queue is
// treated as absent, because it keeps no message.
broker::QueueSettings settings_under(const broker::QueueDefinition& queue,
                                     const broker::PolicyList::EffectivePolicyPtr& policy,
                                     const broker::Catalog& catalog);

// Whether every dead letter of the queue is certain to be kept, whatever its routing key: another queue receives it, or
// it waits until some queue does. `settings`: the result of settings_under().
bool keeps_dead_letters(const broker::QueueDefinition& queue, const broker::QueueSettings& settings,
                        const broker::Catalog& catalog);
// Whether the target is the default exchange without a routing key. A message that was published directly to its queue
// would then return to that queue, and is dropped.
bool may_route_to_itself(const broker::DeadLetterTarget& target);

// A change in one queue's settings. The methods return phrases whose grammatical subject is the queue.
struct SettingsChange {
  // The old settings. Both they and `after` come from settings_under().
  broker::QueueSettings before = {};
  broker::QueueSettings after = {};
  bool is_partitioned = false;
  bool keeps_dead_letters = false;  // whether dead letters are kept after the change
  // If true, messages also count as lost if a length limit dead-letters them, or if they lose their dead letter
  // exchange.
  bool is_strict = false;

  // The ways in which the queue will drop messages that it would have kept.
  std::vector<std::string> lost_protections() const;
  // Whether the queue may lose messages that it currently holds. If not, lost_messages() is empty.
  bool may_lose_messages() const;
  // Describes the current messages that the queue will lose. `row`: the queue's row from contents_query(); null if its
  // node has not answered.
  std::vector<std::string> lost_messages(const JsonMap* row) const;
};

// Compares the settings of `queue` under `policy` with those of its new definition `next` under `next_policy`.
SettingsChange settings_change(const broker::QueueDefinition& queue,
                               const broker::PolicyList::EffectivePolicyPtr& policy,
                               const broker::QueueDefinition& next,
                               const broker::PolicyList::EffectivePolicyPtr& next_policy,
                               const broker::Catalog& catalog);

// Asks the queues of a vhost for their names, and for what SettingsChange::lost_messages() needs to know.
ShardQuery contents_query(const std::string& vhost);

// An internal column: an object that maps each delivery count to the number of messages that have it.
inline constexpr std::string_view kDeliveryCounts = "delivery_counts";
JsonValue delivery_counts_cell(const QueueListing& listing);

}  // namespace warren::manage
