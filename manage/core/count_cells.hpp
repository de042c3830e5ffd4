// Counters as cells of listings, with the names of the HTTP API. The first value is the present one; samples may
// follow. Then each cell is a list of them instead of a number.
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

// `get`: returns the counter in one of the values.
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

// A number of messages that has samples, and that vhosts and the overview show as the sum of their queues.
struct DepthCounter {
  std::string_view name;
  std::uint64_t (*get)(const broker::QueueDepth&);
};
inline constexpr DepthCounter kDepthCounters[] = {
    {"messages", messages_of}, {"messages_ready", ready_of}, {"messages_unacknowledged", unacked_of}};

// `message_stats` of queues; of channels and vhosts; and of exchanges.
JsonMap queue_counts(const std::vector<broker::MessageCounts>& values);
JsonMap client_counts(const std::vector<broker::MessageCounts>& values);
JsonMap exchange_counts(const std::vector<broker::MessageCounts>& values);
// Adds a cell for each of kDepthCounters.
void add_depth(JsonMap& cells, const std::vector<broker::QueueDepth>& values);

// ---- of a shard ----

// The counters of its clients, and the reads and writes of its queues. Also "received_confirm" and "routed".
JsonMap shard_counts(const std::vector<broker::MessageCounts>& clients,
                     const std::vector<broker::QueueHostCounts>& queues);
JsonMap churn_counts(const std::vector<broker::ChurnCounts>& clients,
                     const std::vector<broker::QueueHostCounts>& queues);
// By strategy ("disabled", "at_most_once", "at_least_once") and reason ("rejected", "expired", "maxlen",
// "delivery_limit"), and "confirmed".
JsonMap dead_letter_counts(const broker::QueueHostCounts& queues);
// {"counts":[...],"bytes":N}: a count for each of MessageSizes::kLimits_bytes, then one for larger messages.
JsonMap size_counts(const broker::MessageSizes& sizes);

// ---- sums ----

// Adds numbers, also those in lists and objects. Texts and flags are replaced. Requires: both have the same shape, or
// `sum` is null.
void add_cells(JsonValue& sum, const JsonValue& more);

// When a queue or a channel was last used. Both are 0 where no history is kept.
struct LastUse {
  broker::StatsInterval last = 0;
  broker::StatsInterval now = 0;
};
// The end of the last use, as "2026-01-31T09:05:00.000+00:00". None until a whole interval has passed without use.
std::optional<std::string> idle_since(const LastUse& use);

}  // namespace warren::manage
