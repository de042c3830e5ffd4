// The metrics of queues.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

using broker::MessageCounts;

template <auto Member>
double queue_count(const QueueListing& queue) {
  return queue.traffic == nullptr ? 0 : counter_in(&queue.traffic->counts, Member);
}

template <auto Member>
double queue_stat(const QueueListing& queue) {
  return static_cast<double>(queue.stats->*Member);
}

double queue_messages(const QueueListing& queue) {
  return static_cast<double>(queue.stats->ready + queue.stats->unacked);
}

}  // namespace

std::span<const Metric> queue_column_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"queue_coarse_metrics", "queue_messages_ready", gauge, "Messages that are ready for delivery", object,
       queue_stat<&broker::QueueStats::ready>},
      {"queue_coarse_metrics", "queue_messages_unacked", gauge, "Messages that were delivered and not acknowledged yet",
       object, queue_stat<&broker::QueueStats::unacked>},
      {"queue_coarse_metrics", "queue_messages", gauge, "Ready and unacknowledged messages", object, queue_messages},
      {"queue_consumer_count", "queue_consumers", gauge, "Consumers of the queue", object,
       queue_stat<&broker::QueueStats::consumers>},
      {"queue_metrics", "queue_consumers", gauge, "Consumers of the queue", object,
       queue_stat<&broker::QueueStats::consumers>},
      {"queue_metrics", "queue_process_memory_bytes", gauge, "Memory of the queue and its messages", object,
       queue_stat<&broker::QueueStats::footprint_bytes>},
      {"queue_metrics", "queue_messages_ready_bytes", gauge, "Size of the bodies that are ready for delivery", object,
       queue_stat<&broker::QueueStats::ready_body_bytes>},
      {"queue_metrics", "queue_disk_reads_total", counter, "Messages of the queue read from disk", object,
       queue_count<&MessageCounts::disk_reads>, queue_host_counter<&broker::QueueHostCounts::disk_reads>},
      {"queue_metrics", "queue_disk_writes_total", counter, "Messages of the queue written to disk", object,
       queue_count<&MessageCounts::disk_writes>, queue_host_counter<&broker::QueueHostCounts::disk_writes>},
  };
  return kRows;
}

std::span<const Metric> queue_traffic_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"queue_delivery_metrics", "queue_get_ack_total", counter,
       "Messages fetched with basic.get, with acknowledgement", object, queue_count<&MessageCounts::get>,
       message_counter<&MessageCounts::get>},
      {"queue_delivery_metrics", "queue_get_total", counter, "Messages fetched with basic.get, without acknowledgement",
       object, queue_count<&MessageCounts::get_no_ack>, message_counter<&MessageCounts::get_no_ack>},
      {"queue_delivery_metrics", "queue_messages_delivered_ack_total", counter,
       "Messages sent to consumers that acknowledge", object, queue_count<&MessageCounts::deliver>,
       message_counter<&MessageCounts::deliver>},
      {"queue_delivery_metrics", "queue_messages_delivered_total", counter,
       "Messages sent to consumers that do not acknowledge", object, queue_count<&MessageCounts::deliver_no_ack>,
       message_counter<&MessageCounts::deliver_no_ack>},
      {"queue_delivery_metrics", "queue_messages_redelivered_total", counter, "Messages sent to clients again", object,
       queue_count<&MessageCounts::redeliver>, message_counter<&MessageCounts::redeliver>},
      {"queue_delivery_metrics", "queue_messages_acked_total", counter, "Messages acknowledged by clients", object,
       queue_count<&MessageCounts::ack>, message_counter<&MessageCounts::ack>},
      {"queue_delivery_metrics", "queue_get_empty_total", counter, "Calls of basic.get for an empty queue", object,
       queue_count<&MessageCounts::get_empty>, message_counter<&MessageCounts::get_empty>},
      {"channel_queue_exchange_metrics", "queue_messages_published_total", counter, "Messages sent to the queue",
       object, queue_count<&MessageCounts::publish>, message_counter<&MessageCounts::routed>},
  };
  return kRows;
}

}  // namespace warren::manage
