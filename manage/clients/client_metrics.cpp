// The metrics of connections, channels and consumers.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

using broker::MessageCounts;

template <auto Member>
double socket_total(const NodeStats& node) {
  return static_cast<double>(node.traffic.sockets.*Member);
}

template <auto Member>
double channel_count(const ChannelListing& channel) {
  return counter_in(channel.channel.counts.get(), Member);
}

template <auto Member>
double connection_count(const SessionListing& connection) {
  return static_cast<double>(connection.session.session_state().sockets.now.*Member);
}

double publishers(const ChannelListing& channel) { return channel_count<&MessageCounts::publish>(channel) > 0 ? 1 : 0; }

constexpr MetricSource kOneQueue =
    metric_source<QueueListing>([](const QueueListing& one) { return one.definition.is_hidden() ? 0 : 1; });
constexpr MetricSource kOneConnection = metric_source<SessionListing>([](const SessionListing&) { return 1; });
constexpr MetricSource kChannels =
    metric_source<SessionListing>([](const SessionListing& one) { return one.session.channels(); });
constexpr MetricSource kConsumers =
    metric_source<ChannelListing>([](const ChannelListing& one) { return one.channel.consumer_count(); });

}  // namespace

std::span<const Metric> object_count_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "connections", gauge, "Open connections", none, kOneConnection},
      {"", "channels", gauge, "Open channels", none, kChannels},
      {"", "consumers", gauge, "Consumers connected to this node", none, kConsumers},
      {"", "queues", gauge, "Queues owned by this node", none, kOneQueue},
      {"", "global_publishers", gauge, "Channels that have published", protocol, publishers},
      {"", "global_consumers", gauge, "Consumers connected to this node", protocol, kConsumers},
  };
  return kRows;
}

std::span<const Metric> churn_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"connection_churn_metrics", "connections_opened_total", counter, "Connections opened", none,
       churn_counter<&broker::ChurnCounts::connection_created>},
      {"connection_churn_metrics", "connections_closed_total", counter, "Connections closed", none,
       churn_counter<&broker::ChurnCounts::connection_closed>},
      {"connection_churn_metrics", "channels_opened_total", counter, "Channels opened", none,
       churn_counter<&broker::ChurnCounts::channel_created>},
      {"connection_churn_metrics", "channels_closed_total", counter, "Channels closed", none,
       churn_counter<&broker::ChurnCounts::channel_closed>},
      {"connection_churn_metrics", "queues_declared_total", counter, "Queue declarations, including redeclarations",
       none, churn_counter<&broker::ChurnCounts::queue_declared>},
      {"connection_churn_metrics", "queues_created_total", counter, "Queues created", none,
       churn_counter<&broker::ChurnCounts::queue_created>},
      {"connection_churn_metrics", "queues_deleted_total", counter, "Queues deleted", none,
       queue_host_counter<&broker::QueueHostCounts::deleted>},
  };
  return kRows;
}

std::span<const Metric> connection_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"connection_coarse_metrics", "connection_incoming_bytes_total", counter, "Bytes received from the client",
       object, connection_count<&broker::SocketCounts::recv_oct>, socket_total<&broker::SocketCounts::recv_oct>},
      {"connection_coarse_metrics", "connection_outgoing_bytes_total", counter, "Bytes sent to the client", object,
       connection_count<&broker::SocketCounts::send_oct>, socket_total<&broker::SocketCounts::send_oct>},
      {"connection_metrics", "connection_incoming_packets_total", counter, "Reads from the socket", object,
       connection_count<&broker::SocketCounts::recv_cnt>, socket_total<&broker::SocketCounts::recv_cnt>},
      {"connection_metrics", "connection_outgoing_packets_total", counter, "Writes to the socket", object,
       connection_count<&broker::SocketCounts::send_cnt>, socket_total<&broker::SocketCounts::send_cnt>},
      {"connection_metrics", "connection_channels", gauge, "Channels on the connection", object, kChannels},
  };
  return kRows;
}

std::span<const Metric> channel_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"channel_metrics", "channel_consumers", gauge, "Consumers on the channel", object, kConsumers},
      {"channel_metrics", "channel_messages_unacked", gauge, "Messages delivered but not yet acknowledged", object,
       metric_source<ChannelListing>([](const ChannelListing& one) { return one.channel.unacked.size(); })},
      {"channel_metrics", "channel_messages_unconfirmed", gauge, "Messages published but not yet confirmed", object,
       metric_source<ChannelListing>([](const ChannelListing& one) { return one.channel.unconfirmed.open(); })},
      {"channel_metrics", "channel_messages_uncommitted", gauge, "Messages published in an uncommitted transaction",
       object,
       metric_source<ChannelListing>([](const ChannelListing& one) { return uncommitted_publishes(one.channel); })},
      {"channel_metrics", "channel_acks_uncommitted", gauge, "Acknowledgements in an uncommitted transaction", object,
       metric_source<ChannelListing>([](const ChannelListing& one) { return uncommitted_acks(one.channel); })},
      {"channel_metrics", "consumer_prefetch", gauge, "Prefetch limit for each new consumer", object,
       metric_source<ChannelListing>([](const ChannelListing& one) { return one.channel.prefetch; })},
      {"channel_metrics", "channel_prefetch", gauge, "Prefetch limit for the whole channel", object,
       metric_source<ChannelListing>([](const ChannelListing& one) { return one.channel.shared_prefetch.limit; })},
      {"channel_exchange_metrics", "channel_messages_published_total", counter, "Messages received from the publisher",
       object, channel_count<&MessageCounts::publish>, message_counter<&MessageCounts::publish>},
      {"channel_exchange_metrics", "channel_messages_confirmed_total", counter, "Messages confirmed to the publisher",
       object, channel_count<&MessageCounts::confirm>, message_counter<&MessageCounts::confirm>},
      {"channel_exchange_metrics", "channel_messages_unroutable_returned_total", counter,
       "Unroutable messages returned to publishers", object, channel_count<&MessageCounts::return_unroutable>,
       message_counter<&MessageCounts::return_unroutable>},
      {"channel_exchange_metrics", "channel_messages_unroutable_dropped_total", counter, "Unroutable messages dropped",
       object, channel_count<&MessageCounts::drop_unroutable>, message_counter<&MessageCounts::drop_unroutable>},
      {"channel_queue_metrics", "channel_get_ack_total", counter,
       "Messages fetched with basic.get in manual acknowledgement mode", object, channel_count<&MessageCounts::get>,
       message_counter<&MessageCounts::get>},
      {"channel_queue_metrics", "channel_get_total", counter,
       "Messages fetched with basic.get in automatic acknowledgement mode", object,
       channel_count<&MessageCounts::get_no_ack>, message_counter<&MessageCounts::get_no_ack>},
      {"channel_queue_metrics", "channel_messages_delivered_ack_total", counter,
       "Messages delivered to consumers in manual acknowledgement mode", object, channel_count<&MessageCounts::deliver>,
       message_counter<&MessageCounts::deliver>},
      {"channel_queue_metrics", "channel_messages_delivered_total", counter,
       "Messages delivered to consumers in automatic acknowledgement mode", object,
       channel_count<&MessageCounts::deliver_no_ack>, message_counter<&MessageCounts::deliver_no_ack>},
      {"channel_queue_metrics", "channel_messages_redelivered_total", counter, "Messages redelivered to clients",
       object, channel_count<&MessageCounts::redeliver>, message_counter<&MessageCounts::redeliver>},
      {"channel_queue_metrics", "channel_messages_acked_total", counter, "Messages acknowledged by clients", object,
       channel_count<&MessageCounts::ack>, message_counter<&MessageCounts::ack>},
      {"channel_queue_metrics", "channel_get_empty_total", counter, "Calls to basic.get that found the queue empty",
       object, channel_count<&MessageCounts::get_empty>, message_counter<&MessageCounts::get_empty>},
  };
  return kRows;
}

}  // namespace warren::manage
