// Converts counters to listing cells, named as in the HTTP API. The first value is the current one. If samples follow
// it, each cell is a list of numbers instead of a single number.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "broker/counts/counts.hpp"
#include "broker/counts/history.hpp"

namespace warren::manage {

// Returns a counter's cell: a number if `values` has one element, otherwise a list of numbers. `get` extracts the
// counter from one element.
template <class Values, class Get>
JsonValue counter_cell(const std::vector<Values>& values, const Get& get) {
  if (values.size() == 1) return get(values.front());
  WorkBudget::spend_from_all(2 * values.size());
  JsonList list;
  list.reserve(values.size());
  for (const Values& one : values) list.emplace_back(get(one));
  return list;
}

inline std::uint64_t ready_of(const broker::QueueDepth& depth) { return depth.ready; }
inline std::uint64_t unacked_of(const broker::QueueDepth& depth) { return depth.unacked; }
inline std::uint64_t messages_of(const broker::QueueDepth& depth) { return depth.ready + depth.unacked; }

// A sampled message count of a queue. Vhosts and the overview show the sum over their queues.
struct DepthCounter {
  std::string_view name;
  std::uint64_t (*get)(const broker::QueueDepth&);
};
inline constexpr DepthCounter kDepthCounters[] = {
    {"messages", messages_of}, {"messages_ready", ready_of}, {"messages_unacknowledged", unacked_of}};

// Return the `message_stats` object: for a queue, for a channel or vhost, and for an exchange.
JsonMap queue_counts(const std::vector<broker::MessageCounts>& values);
JsonMap client_counts(const std::vector<broker::MessageCounts>& values);
JsonMap exchange_counts(const std::vector<broker::MessageCounts>& values);
// Adds a cell for each of kDepthCounters.
void add_depth(JsonMap& cells, const std::vector<broker::QueueDepth>& values);

// ---- counters of a shard ----

// Returns a shard's client counters and its queues' read and write counters, plus "received_confirm" and "routed".
JsonMap shard_counts(const std::vector<broker::MessageCounts>& clients,
                     const std::vector<broker::QueueHostCounts>& queues);
JsonMap churn_counts(const std::vector<broker::ChurnCounts>& clients,
                     const std::vector<broker::QueueHostCounts>& queues);
// Returns dead letter counts by strategy ("disabled", "at_most_once", "at_least_once") and reason ("rejected",
// "expired", "maxlen", "delivery_limit"), and "confirmed".
JsonMap dead_letter_counts(const broker::QueueHostCounts& queues);
// Returns {"counts":[...],"bytes":N}: a count for each of MessageSizes::kLimits_bytes, then one for larger messages.
JsonMap size_counts(const broker::MessageSizes& sizes);

// ---- sums ----

// Adds the numbers in `more` to `sum`, recursing into lists and objects. Strings and booleans are replaced. Requires:
// both values have the same shape, or `sum` is null.
void add_cells(JsonValue& sum, const JsonValue& more);

// When a queue or channel was last used. Both fields are 0 if no history is kept.
struct LastUse {
  broker::StatsInterval last = 0;
  broker::StatsInterval now = 0;
};
// Returns when the last use ended, as "2026-01-31T09:05:00.000+00:00", or nullopt until a whole interval has passed
// without use.
std::optional<std::string> idle_since(const LastUse& use);

}  // namespace warren::manage
