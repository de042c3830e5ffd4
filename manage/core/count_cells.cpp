#include "manage/core/count_cells.hpp"

#include <fmt/chrono.h>

#include <algorithm>
#include <iterator>
#include <string_view>

namespace warren::manage {
namespace {

using broker::ChurnCounts;
using broker::MessageCounts;
using broker::QueueHostCounts;

template <class Values>
struct NamedCounter {
  std::string_view name;
  std::uint64_t Values::*counter;
};

constexpr NamedCounter<MessageCounts> kPublisherCounters[] = {{"publish", &MessageCounts::publish},
                                                              {"confirm", &MessageCounts::confirm},
                                                              {"return_unroutable", &MessageCounts::return_unroutable},
                                                              {"drop_unroutable", &MessageCounts::drop_unroutable}};
constexpr NamedCounter<MessageCounts> kDeliveryCounters[] = {{"deliver", &MessageCounts::deliver},
                                                             {"deliver_no_ack", &MessageCounts::deliver_no_ack},
                                                             {"get", &MessageCounts::get},
                                                             {"get_no_ack", &MessageCounts::get_no_ack},
                                                             {"get_empty", &MessageCounts::get_empty},
                                                             {"redeliver", &MessageCounts::redeliver},
                                                             {"ack", &MessageCounts::ack}};
constexpr NamedCounter<MessageCounts> kExchangeCounters[] = {{"publish_in", &MessageCounts::publish},
                                                             {"publish_out", &MessageCounts::routed},
                                                             {"return_unroutable", &MessageCounts::return_unroutable},
                                                             {"drop_unroutable", &MessageCounts::drop_unroutable}};
constexpr NamedCounter<MessageCounts> kQueueCounters[] = {{"publish", &MessageCounts::publish},
                                                          {"disk_reads", &MessageCounts::disk_reads},
                                                          {"disk_writes", &MessageCounts::disk_writes}};
constexpr NamedCounter<MessageCounts> kShardCounters[] = {{"received_confirm", &MessageCounts::publish_confirming},
                                                          {"routed", &MessageCounts::routed}};
constexpr NamedCounter<QueueHostCounts> kDiskCounters[] = {{"disk_reads", &QueueHostCounts::disk_reads},
                                                           {"disk_writes", &QueueHostCounts::disk_writes}};
constexpr NamedCounter<ChurnCounts> kChurnCounters[] = {
    {"connection_created", &ChurnCounts::connection_created}, {"connection_closed", &ChurnCounts::connection_closed},
    {"channel_created", &ChurnCounts::channel_created},       {"channel_closed", &ChurnCounts::channel_closed},
    {"queue_declared", &ChurnCounts::queue_declared},         {"queue_created", &ChurnCounts::queue_created}};

template <class Values, std::size_t size>
void add_counters(JsonMap& cells, const std::vector<Values>& values, const NamedCounter<Values> (&counters)[size]) {
  for (const NamedCounter<Values>& one : counters)
    cells[one.name] = counter_cell(values, [&one](const Values& counts) { return counts.*one.counter; });
}

JsonMap delivery_counts(const std::vector<MessageCounts>& values) {
  JsonMap cells(std::size(kDeliveryCounters) + 1 + std::size(kPublisherCounters));
  add_counters(cells, values, kDeliveryCounters);
  cells["deliver_get"] = counter_cell(values, [](const MessageCounts& counts) { return counts.deliver_get(); });
  return cells;
}

}  // namespace

JsonMap queue_counts(const std::vector<MessageCounts>& values) {
  JsonMap cells = delivery_counts(values);
  add_counters(cells, values, kQueueCounters);
  return cells;
}

JsonMap client_counts(const std::vector<MessageCounts>& values) {
  JsonMap cells = delivery_counts(values);
  add_counters(cells, values, kPublisherCounters);
  return cells;
}

JsonMap exchange_counts(const std::vector<MessageCounts>& values) {
  JsonMap cells;
  add_counters(cells, values, kExchangeCounters);
  return cells;
}

void add_depth(JsonMap& cells, const std::vector<broker::QueueDepth>& values) {
  for (const DepthCounter& depth : kDepthCounters) cells[depth.name] = counter_cell(values, depth.get);
}

JsonMap shard_counts(const std::vector<MessageCounts>& clients, const std::vector<QueueHostCounts>& queues) {
  JsonMap cells = client_counts(clients);
  add_counters(cells, clients, kShardCounters);
  add_counters(cells, queues, kDiskCounters);
  return cells;
}

JsonMap churn_counts(const std::vector<ChurnCounts>& clients, const std::vector<QueueHostCounts>& queues) {
  JsonMap cells;
  add_counters(cells, clients, kChurnCounters);
  cells["queue_deleted"] = counter_cell(queues, [](const QueueHostCounts& counts) { return counts.deleted; });
  return cells;
}

JsonMap dead_letter_counts(const QueueHostCounts& queues) {
  constexpr std::string_view kStrategies[] = {"disabled", "at_most_once", "at_least_once"};
  constexpr std::string_view kReasons[] = {"rejected", "expired", "maxlen", "delivery_limit"};
  JsonMap cells;
  for (std::size_t strategy = 0; strategy < std::size(kStrategies); ++strategy) {
    JsonMap reasons;
    for (std::size_t reason = 0; reason < std::size(kReasons); ++reason)
      reasons[kReasons[reason]] = queues.dead[strategy][reason];
    cells[kStrategies[strategy]] = std::move(reasons);
  }
  cells["confirmed"] = queues.dead_confirmed;
  return cells;
}

JsonMap size_counts(const broker::MessageSizes& sizes) {
  JsonList counts;
  for (const std::uint64_t count : sizes.counts) counts.emplace_back(count);
  return {{"counts", std::move(counts)}, {"bytes", sizes.total_bytes}};
}

std::optional<std::string> idle_since(const LastUse& use) {
  if (use.last == 0 || use.now <= use.last + 1) return {};
  const auto end_s = static_cast<std::time_t>((WallSeconds{use.last} + 1) * broker::kStatsInterval_s);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.000+00:00", fmt::gmtime(end_s));
}

void add_cells(JsonValue& sum, const JsonValue& more) {
  if (const JsonMap* map = more.if_object(); map != nullptr && sum.if_object() != nullptr) {
    for (const auto& [name, value] : *map) add_cells((*sum.if_object())[name], value);
  } else if (const JsonList* list = more.if_array(); list != nullptr && sum.if_array() != nullptr) {
    JsonList& sums = *sum.if_array();
    for (std::size_t i = 0; i < std::min(sums.size(), list->size()); ++i) add_cells(sums[i], (*list)[i]);
  } else if (sum.is_number() && more.is_number()) {
    sum = integer_in(sum).value_or(0) + integer_in(more).value_or(0);
  } else {
    sum = more;
  }
}

}  // namespace warren::manage
