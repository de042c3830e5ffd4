// The columns of connections, channels and consumers.
#include <fmt/core.h>

#include <charconv>

#include "broker/session/checks/consumer_timeout.hpp"
#include "manage/listings/count_cells.hpp"
#include "manage/listings/session_rows.hpp"

namespace warren::manage {
namespace {

using broker::session::ChannelMode;
using broker::session::ClientCertificate;
using broker::session::ClientTls;
using broker::session::SessionState;

// ---- connections ----

struct Address {
  std::string_view host;
  JsonValue port;
};

// Reads one side of "127.0.0.1:41234 -> 127.0.0.1:5672". Connections in tests have other names, without addresses.
Address address_in(std::string_view name, bool of_peer) {
  constexpr std::string_view kArrow = " -> ";
  const std::size_t arrow = name.find(kArrow);
  if (arrow == std::string_view::npos) return {};
  const std::string_view end = of_peer ? name.substr(0, arrow) : name.substr(arrow + kArrow.size());
  const std::size_t colon = end.rfind(':');
  std::uint16_t port = 0;
  if (colon == std::string_view::npos ||
      std::from_chars(end.data() + colon + 1, end.data() + end.size(), port).ec != std::errc())
    return {};
  return {end.substr(0, colon), port};
}

template <class Facts>
const SessionState& session_state(const Facts& facts) {
  return facts.session.session_state();
}

template <class Facts>
JsonValue node(const Facts& facts) {
  return JsonValue(node_name(facts.catalog, session_state(facts).self.node));
}

template <class Facts>
JsonValue connection_pid(const Facts& facts) {
  const SessionRef& self = session_state(facts).self;
  return JsonValue(opaque_pid(node_name(facts.catalog, self.node), self.shard, self.id.value));
}

template <class Facts>
JsonValue user(const Facts& facts) {
  return JsonValue(session_state(facts).user);
}

template <class Facts>
JsonValue vhost(const Facts& facts) {
  return JsonValue(session_state(facts).vhost_name);
}

JsonValue state(const SessionListing& facts) {
  if (!facts.session.running()) return session_state(facts).vhost_name.empty() ? "starting" : "closing";
  if (facts.session.blocked()) return "blocked";
  return facts.has_alarm ? "blocking" : "running";
}

template <std::uint64_t broker::SocketCounts::*member>
JsonValue socket_counter(const SessionListing& facts) {
  return counter_cell(values_at(&session_state(facts).sockets, facts.samples.data_rates),
                      [](const broker::SocketCounts& counts) { return counts.*member; });
}

// Empty for a connection in plain text.
template <std::string ClientTls::*member>
JsonValue tls_text(const SessionListing& facts) {
  const ClientTls* const tls = session_state(facts).client.tls.get();
  return tls == nullptr ? JsonValue("") : JsonValue(tls->*member);
}

// Empty for a client without a certificate.
template <std::string ClientCertificate::*member>
JsonValue certificate_text(const SessionListing& facts) {
  const ClientTls* const tls = session_state(facts).client.tls.get();
  return tls == nullptr || !tls->certificate ? JsonValue("") : JsonValue((*tls->certificate).*member);
}

JsonValue client_properties(const SessionListing& facts) {
  if (session_state(facts).client_properties == nullptr) return JsonMap();
  const auto table = amqp::decode_table(*session_state(facts).client_properties);
  return table ? value_of(*table) : JsonValue(JsonMap());
}

const Column<SessionListing> kConnectionRows[] = {
    {"pid", connection_pid<SessionListing>},
    {"name", [](const SessionListing& facts) { return session_state(facts).client.name; }},
    {"node", node<SessionListing>},
    {"port", [](const SessionListing& facts) { return address_in(session_state(facts).client.name, false).port; }},
    {"host", [](const SessionListing& facts) { return address_in(session_state(facts).client.name, false).host; }},
    {"peer_port", [](const SessionListing& facts) { return address_in(session_state(facts).client.name, true).port; }},
    {"peer_host", [](const SessionListing& facts) { return address_in(session_state(facts).client.name, true).host; }},
    {"ssl", [](const SessionListing& facts) { return session_state(facts).client.tls != nullptr; }},
    {"ssl_protocol", tls_text<&ClientTls::protocol>},
    {"ssl_key_exchange", tls_text<&ClientTls::key_exchange>},
    {"ssl_cipher", tls_text<&ClientTls::cipher>},
    {"ssl_hash", tls_text<&ClientTls::hash>},
    {"peer_cert_subject", certificate_text<&ClientCertificate::subject>},
    {"peer_cert_issuer", certificate_text<&ClientCertificate::issuer>},
    {"peer_cert_validity", certificate_text<&ClientCertificate::validity>},
    {"state", state},
    {"channels", [](const SessionListing& facts) { return facts.session.channels(); }},
    {"protocol", [](const SessionListing&) { return "{0,9,1}"; }},
    {"auth_mechanism", [](const SessionListing& facts) { return session_state(facts).mechanism; }},
    {"user", user<SessionListing>},
    {"vhost", vhost<SessionListing>},
    {"timeout", [](const SessionListing& facts) { return session_state(facts).heartbeat_s; }},
    {"frame_max", [](const SessionListing& facts) { return session_state(facts).frame_max; }},
    {"channel_max", [](const SessionListing& facts) { return session_state(facts).channel_max; }},
    {"client_properties", client_properties},
    {"connected_at", [](const SessionListing& facts) { return session_state(facts).connected_at_ms; }},
    {"recv_oct", socket_counter<&broker::SocketCounts::recv_oct>},
    {"recv_cnt", [](const SessionListing& facts) { return session_state(facts).sockets.now.recv_cnt; }},
    {"send_oct", socket_counter<&broker::SocketCounts::send_oct>},
    {"send_cnt", [](const SessionListing& facts) { return session_state(facts).sockets.now.send_cnt; }},
    {"send_pend", [](const SessionListing& facts) { return session_state(facts).pending_output_bytes(); }},
};

// ---- channels ----

// For rows of channels and consumers.
template <class Facts>
JsonValue channel_pid(const Facts& facts) {
  return JsonValue(opaque_pid(node_name(facts.catalog, session_state(facts).self.node),
                              session_state(facts).self.id.value, facts.channel.ref.number));
}

template <class Facts>
JsonValue connection_name(const Facts& facts) {
  return JsonValue(session_state(facts).client.name);
}

template <class Facts>
JsonValue channel_name(const Facts& facts) {
  return JsonValue(fmt::format("{} ({})", session_state(facts).client.name, facts.channel.ref.number));
}

template <class Facts>
JsonValue peer_host(const Facts& facts) {
  return JsonValue(address_in(session_state(facts).client.name, true).host);
}

template <class Facts>
JsonValue peer_port(const Facts& facts) {
  return address_in(session_state(facts).client.name, true).port;
}

const Column<ChannelListing> kChannelRows[] = {
    {"pid", channel_pid<ChannelListing>},
    {"connection", connection_pid<ChannelListing>},
    {"connection_name", connection_name<ChannelListing>},
    {"peer_host", peer_host<ChannelListing>},
    {"peer_port", peer_port<ChannelListing>},
    {"name", channel_name<ChannelListing>},
    {"node", node<ChannelListing>},
    {"state", [](const ChannelListing& facts) { return facts.channel.closing ? "closing" : "running"; }},
    {"number", [](const ChannelListing& facts) { return facts.channel.ref.number; }},
    {"user", user<ChannelListing>},
    {"vhost", vhost<ChannelListing>},
    {"transactional", [](const ChannelListing& facts) { return facts.channel.mode == ChannelMode::transactional; }},
    {"confirm", [](const ChannelListing& facts) { return facts.channel.mode == ChannelMode::confirming; }},
    {"consumer_count", [](const ChannelListing& facts) { return facts.channel.consumers.size(); }},
    {"messages_unacknowledged", [](const ChannelListing& facts) { return facts.channel.unacked.size(); }},
    {"messages_uncommitted", [](const ChannelListing& facts) { return uncommitted_publishes(facts.channel); }},
    {"acks_uncommitted", [](const ChannelListing& facts) { return uncommitted_acks(facts.channel); }},
    {"messages_unconfirmed", [](const ChannelListing& facts) { return facts.channel.unconfirmed.open(); }},
    {"prefetch_count", [](const ChannelListing& facts) { return facts.channel.prefetch; }},
    {"global_prefetch_count", [](const ChannelListing& facts) { return facts.channel.shared_prefetch.limit; }},
    {"message_stats",
     [](const ChannelListing& facts) {
       return client_counts(values_at(facts.channel.counts.get(), facts.samples.msg_rates));
     }},
};

// ---- consumers ----

// Null if the queue was just deleted.
const broker::QueueDefinition* queue_of(const ConsumerListing& facts) {
  return facts.catalog.queue(facts.consumer.queue.id);
}

// Only the queue knows its single active consumer, so the cell stays empty (see kSingleActiveQueue).
bool has_single_active_consumer(const ConsumerListing& facts) {
  const broker::QueueDefinition* queue = queue_of(facts);
  const amqp::Value* single = queue == nullptr ? nullptr : queue->arguments.find("x-single-active-consumer");
  const bool* on = single == nullptr ? nullptr : single->get<bool>();
  return on != nullptr && *on;
}

const Column<ConsumerListing> kConsumerRows[] = {
    {"queue_name",
     [](const ConsumerListing& facts) {
       return queue_of(facts) == nullptr ? JsonValue() : JsonValue(queue_of(facts)->name);
     }},
    {"channel_pid", channel_pid<ConsumerListing>},
    {"consumer_tag", [](const ConsumerListing& facts) { return facts.consumer.tag; }},
    {"ack_required", [](const ConsumerListing& facts) { return !facts.consumer.no_ack; }},
    {"prefetch_count", [](const ConsumerListing& facts) { return facts.consumer.prefetch; }},
    {"active",
     [](const ConsumerListing& facts) { return has_single_active_consumer(facts) ? JsonValue() : JsonValue(true); }},
    {"activity_status",
     [](const ConsumerListing& facts) { return has_single_active_consumer(facts) ? JsonValue() : JsonValue("up"); }},
    {kSingleActiveQueue,
     [](const ConsumerListing& facts) {
       return has_single_active_consumer(facts) ? JsonValue(facts.consumer.queue.id.value) : JsonValue();
     }},
    {"exclusive", [](const ConsumerListing& facts) { return facts.consumer.exclusive; }},
    {"consumer_timeout",
     [](const ConsumerListing& facts) {
       return broker::session::ack_limit_ms(facts.consumer.queue.id, facts.catalog, facts.consumer_timeout_ms);
     }},
    {"arguments", [](const ConsumerListing& facts) { return value_of(facts.consumer.arguments); }},
    {"vhost", vhost<ConsumerListing>},
    {"channel_number", [](const ConsumerListing& facts) { return facts.channel.ref.number; }},
    {"peer_host", peer_host<ConsumerListing>},
    {"peer_port", peer_port<ConsumerListing>},
    {"channel_name", channel_name<ConsumerListing>},
    {"connection_name", connection_name<ConsumerListing>},
    {"user", user<ConsumerListing>},
    {"node", node<ConsumerListing>},
};

}  // namespace

std::size_t uncommitted_publishes(const broker::session::Channel& channel) {
  return channel.transaction == nullptr ? 0 : channel.transaction->publishes.size();
}

std::size_t uncommitted_acks(const broker::session::Channel& channel) {
  std::size_t tags = 0;
  if (const auto& transaction = channel.transaction)
    for (std::size_t i = 0; i < transaction->acks.size(); ++i) tags += transaction->acks[i].tags.size();
  return tags;
}

std::span<const Column<SessionListing>> connection_columns() { return kConnectionRows; }
std::span<const Column<ChannelListing>> channel_columns() { return kChannelRows; }
std::span<const Column<ConsumerListing>> consumer_columns() { return kConsumerRows; }

}  // namespace warren::manage
