// The metrics of all messages since the start of the node.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

using broker::DeathReason;
using broker::MessageCounts;

template <auto Member>
double by_queue_type(const QueueTypeStats& type) {
  return static_cast<double>(type.messages.*Member);
}

double delivered_by_type(const QueueTypeStats& type) { return static_cast<double>(type.messages.deliver_get()); }

template <broker::DeathReason Reason>
double dead_letters(const DeadLetterStats& stats) {
  return static_cast<double>(stats.dead[static_cast<std::size_t>(Reason)]);
}

}  // namespace

std::span<const Metric> message_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "global_messages_received_total", counter, "Messages received from publishers", protocol,
       message_counter<&MessageCounts::publish>},
      {"", "global_messages_received_confirm_total", counter, "Messages received on channels in confirm mode", protocol,
       message_counter<&MessageCounts::publish_confirming>},
      {"", "global_messages_routed_total", counter, "Messages routed to queues, counted once per queue", protocol,
       message_counter<&MessageCounts::routed>},
      {"", "global_messages_unroutable_dropped_total", counter, "Unroutable messages dropped", protocol,
       message_counter<&MessageCounts::drop_unroutable>},
      {"", "global_messages_unroutable_returned_total", counter, "Unroutable messages returned to publishers", protocol,
       message_counter<&MessageCounts::return_unroutable>},
      {"", "global_messages_confirmed_total", counter, "Messages confirmed to their publishers", protocol,
       message_counter<&MessageCounts::confirm>},
      {"", "global_messages_delivered_total", counter, "Messages delivered to clients", always, delivered_by_type},
      {"", "global_messages_delivered_consume_manual_ack_total", counter,
       "Messages delivered to consumers in manual acknowledgement mode", always,
       by_queue_type<&MessageCounts::deliver>},
      {"", "global_messages_delivered_consume_auto_ack_total", counter,
       "Messages delivered to consumers in automatic acknowledgement mode", always,
       by_queue_type<&MessageCounts::deliver_no_ack>},
      {"", "global_messages_delivered_get_manual_ack_total", counter,
       "Messages fetched with basic.get in manual acknowledgement mode", always, by_queue_type<&MessageCounts::get>},
      {"", "global_messages_delivered_get_auto_ack_total", counter,
       "Messages fetched with basic.get in automatic acknowledgement mode", always,
       by_queue_type<&MessageCounts::get_no_ack>},
      {"", "global_messages_get_empty_total", counter, "Calls to basic.get that found the queue empty", always,
       by_queue_type<&MessageCounts::get_empty>},
      {"", "global_messages_redelivered_total", counter, "Messages redelivered to clients", always,
       by_queue_type<&MessageCounts::redeliver>},
      {"", "global_messages_acknowledged_total", counter, "Messages acknowledged by clients", always,
       by_queue_type<&MessageCounts::ack>},
      {"", "global_messages_dead_lettered_expired_total", counter, "Messages that exceeded their time to live", always,
       dead_letters<DeathReason::expired>},
      {"", "global_messages_dead_lettered_rejected_total", counter, "Messages that clients rejected", always,
       dead_letters<DeathReason::rejected>},
      {"", "global_messages_dead_lettered_maxlen_total", counter,
       "Messages dropped because their queue exceeded its length limit", always, dead_letters<DeathReason::maxlen>},
      {"", "global_messages_dead_lettered_delivery_limit_total", counter, "Messages that exceeded their delivery limit",
       always, dead_letters<DeathReason::delivery_limit>},
      {"", "global_messages_dead_lettered_confirmed_total", counter, "Dead letters that their target queues confirmed",
       always, metric_source<DeadLetterStats>([](const DeadLetterStats& one) { return one.confirmed; })},
      {"", "message_size_bytes", histogram, "Body sizes of published messages", protocol,
       SizeHistogram([](const NodeStats& node) -> const broker::MessageSizes& { return node.traffic.sizes; })},
  };
  return kRows;
}

std::span<const Metric> removal_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "messages_removed_total", counter, "Messages removed without being acknowledged by a consumer", always,
       metric_source<RemovalStats>([](const RemovalStats& removed) { return removed.messages; })},
      {"", "divergent_messages", gauge,
       "Messages from the losing side of a network partition that have not been republished yet", none,
       metric_source<NodeStats>([](const NodeStats& node) { return node.traffic.divergent_messages; })},
  };
  return kRows;
}

}  // namespace warren::manage
