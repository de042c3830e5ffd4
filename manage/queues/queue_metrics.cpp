// The metrics of the counters in `message_stats` of a queue, and those of deduplication. A metric that shows a column
// is defined in the row of that column, in queue_columns.cpp.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

using broker::MessageCounts;

template <auto Member>
double queue_count(const QueueListing& queue) {
  return queue.traffic == nullptr ? 0 : counter_in(&queue.traffic->counts, Member);
}

// Only a queue that deduplicates has a sample.
template <std::uint64_t (*kGet)(const broker::DeduplicationStats&)>
double deduplication_value(const QueueListing& queue) {
  const bool has_value = queue.stats != nullptr && queue.stats->deduplication;
  return has_value ? static_cast<double>(kGet(*queue.stats->deduplication)) : kNoSample;
}

double dead_letters_held(const QueueListing& queue) {
  return queue.stats == nullptr ? kNoSample : static_cast<double>(queue.stats->unconfirmed_dead);
}

double unsynchronised_mirrors(const QueueListing& queue) {
  const broker::QueueDefinition& definition = queue.definition;
  if (definition.has_members()) return 0;
  return static_cast<double>(definition.mirrors.size() - definition.in_sync.size());
}

}  // namespace

std::span<const Metric> queue_traffic_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"queue_delivery_metrics", "queue_get_ack_total", counter,
       "Messages fetched with basic.get in manual acknowledgement mode", object, queue_count<&MessageCounts::get>,
       message_counter<&MessageCounts::get>},
      {"queue_delivery_metrics", "queue_get_total", counter,
       "Messages fetched with basic.get in automatic acknowledgement mode", object,
       queue_count<&MessageCounts::get_no_ack>, message_counter<&MessageCounts::get_no_ack>},
      {"queue_delivery_metrics", "queue_messages_delivered_ack_total", counter,
       "Messages delivered to consumers in manual acknowledgement mode", object, queue_count<&MessageCounts::deliver>,
       message_counter<&MessageCounts::deliver>},
      {"queue_delivery_metrics", "queue_messages_delivered_total", counter,
       "Messages delivered to consumers in automatic acknowledgement mode", object,
       queue_count<&MessageCounts::deliver_no_ack>, message_counter<&MessageCounts::deliver_no_ack>},
      {"queue_delivery_metrics", "queue_messages_redelivered_total", counter, "Messages redelivered to clients", object,
       queue_count<&MessageCounts::redeliver>, message_counter<&MessageCounts::redeliver>},
      {"queue_delivery_metrics", "queue_messages_acked_total", counter, "Messages acknowledged by clients", object,
       queue_count<&MessageCounts::ack>, message_counter<&MessageCounts::ack>},
      {"queue_delivery_metrics", "queue_get_empty_total", counter, "Calls to basic.get that found the queue empty",
       object, queue_count<&MessageCounts::get_empty>, message_counter<&MessageCounts::get_empty>},
      {"channel_queue_exchange_metrics", "queue_messages_published_total", counter, "Messages routed to the queue",
       object, queue_count<&MessageCounts::publish>, message_counter<&MessageCounts::routed>},
      {"queue_dead_letter_metrics", "queue_dead_letters", gauge,
       "Dead letters that the queue holds until their target queues accept them", object, dead_letters_held},
      {"queue_member_metrics", "queue_mirrors_unsynchronised", gauge,
       "Mirrors of a classic queue that are not in sync, and so cannot take over", object, unsynchronised_mirrors},
      {"queue_deduplication_metrics", "queue_duplicates_dropped_total", counter, "Publishes dropped as duplicates",
       object, deduplication_value<duplicates_of>, queue_host_counter<&broker::QueueHostCounts::duplicates>},
      {"queue_deduplication_metrics", "queue_deduplication_keys", gauge, "Deduplication keys that the queue remembers",
       object, deduplication_value<keys_of>},
      {"queue_deduplication_metrics", "queue_deduplication_keys_evicted_total", counter,
       "Deduplication keys forgotten early because of the memory limit", object, deduplication_value<evicted_keys_of>,
       queue_host_counter<&broker::QueueHostCounts::evicted_keys>},
  };
  return kRows;
}

}  // namespace warren::manage
