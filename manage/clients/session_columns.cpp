// The columns of connections, channels, consumers and unacked messages.
#include <fmt/core.h>

#include <charconv>
#include <optional>

#include "broker/session/checks/consumer_timeout.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/count_cells.hpp"
#include "manage/core/erlang_cells.hpp"
#include "manage/partitioned/partition_rows.hpp"

namespace warren::manage {
namespace {

using broker::session::ChannelMode;
using broker::session::ClientCertificate;
using broker::session::ClientTls;
using broker::session::SessionState;

// ---- fields of the HTTP API that differ from their cells ----

// Commands print a tuple.
JsonValue protocol_name(const JsonValue&) { return "AMQP 0-9-1"; }

JsonValue connection_type(const JsonValue&) { return "network"; }

// The name that the client gives its connection; null: none.
JsonValue provided_name(const JsonValue& client_properties) {
  const JsonMap* const properties = client_properties.if_object();
  const JsonValue* const name = properties == nullptr ? nullptr : properties->if_contains("connection_name");
  return name == nullptr ? JsonValue() : *name;
}

JsonValue always_zero(const JsonValue&) { return 0; }

JsonValue no_garbage_collection(const JsonValue&) { return garbage_collection_cell(); }

JsonValue text_or_null(const JsonValue& text) { return text == JsonValue("") ? JsonValue() : text; }

constexpr ColumnSpec tls_column(std::string_view name) { return nullable({name, name, text_or_null}); }

// ---- connections ----

struct Address {
  std::string_view host;
  std::optional<std::uint16_t> port;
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

template <class Listing>
const SessionState& session_state(const Listing& listing) {
  return listing.session.session_state();
}

template <class Listing>
std::string_view node(const Listing& listing) {
  return node_name(listing.catalog, session_state(listing).self.node);
}

template <class Listing>
JsonValue connection_pid(const Listing& listing) {
  const SessionRef& self = session_state(listing).self;
  return JsonValue(session_pid(node_name(listing.catalog, self.node), self.id));
}

template <class Listing>
std::string_view user(const Listing& listing) {
  return session_state(listing).user();
}

// Null for a local user.
template <class Listing>
std::optional<std::string_view> auth_backend(const Listing& listing) {
  const access::PrincipalPtr& user = session_state(listing).rights.user();
  if (user == nullptr || user->is_operator() || user->is_in_catalog()) return {};
  return name_of(user->entry().authn.backend);
}

template <class Listing>
std::string_view vhost(const Listing& listing) {
  return session_state(listing).vhost_name;
}

std::string_view state(const SessionListing& listing) {
  if (!listing.session.running()) return "closing";
  if (listing.session.blocked()) return "blocked";
  return listing.has_alarm ? "blocking" : "running";
}

std::optional<std::string_view> blocked_reason(const SessionListing& listing) {
  if (!listing.session.blocked()) return {};
  return listing.session.blocked_reason();
}

template <std::uint64_t broker::SocketCounts::*member>
JsonValue socket_counter(const SessionListing& listing) {
  return counter_cell(values_at(&session_state(listing).sockets, listing.samples.data_rates),
                      [](const broker::SocketCounts& counts) { return counts.*member; });
}

// Empty for a connection in plain text.
template <std::string ClientTls::*member>
std::string_view tls_text(const SessionListing& listing) {
  const ClientTls* const tls = session_state(listing).client.tls.get();
  return tls == nullptr ? std::string_view() : tls->*member;
}

// Empty for a client without a certificate.
template <std::string ClientCertificate::*member>
std::string_view certificate_text(const SessionListing& listing) {
  const ClientTls* const tls = session_state(listing).client.tls.get();
  return tls == nullptr || !tls->certificate ? std::string_view() : (*tls->certificate).*member;
}

JsonMap client_properties(const SessionListing& listing) {
  if (session_state(listing).client_properties == nullptr) return JsonMap();
  const auto table = amqp::decode_table(*session_state(listing).client_properties);
  return table ? value_of(*table) : JsonMap();
}

constexpr Column<SessionListing> kConnectionColumns[] = {
    {command_only("pid"), connection_pid<SessionListing>},
    {"name", [](const SessionListing& listing) { return session_state(listing).client.name; }},
    {"node", node<SessionListing>},
    {"port", [](const SessionListing& listing) { return address_in(session_state(listing).client.name, false).port; }},
    {"host", [](const SessionListing& listing) { return address_in(session_state(listing).client.name, false).host; }},
    {"peer_port",
     [](const SessionListing& listing) { return address_in(session_state(listing).client.name, true).port; }},
    {"peer_host",
     [](const SessionListing& listing) { return address_in(session_state(listing).client.name, true).host; }},
    {"ssl", [](const SessionListing& listing) { return session_state(listing).client.tls != nullptr; }},
    {tls_column("ssl_protocol"), tls_text<&ClientTls::protocol>},
    {tls_column("ssl_key_exchange"), tls_text<&ClientTls::key_exchange>},
    {tls_column("ssl_cipher"), tls_text<&ClientTls::cipher>},
    {tls_column("ssl_hash"), tls_text<&ClientTls::hash>},
    {tls_column("peer_cert_subject"), certificate_text<&ClientCertificate::subject>},
    {tls_column("peer_cert_issuer"), certificate_text<&ClientCertificate::issuer>},
    {tls_column("peer_cert_validity"), certificate_text<&ClientCertificate::validity>},
    {"state", state},
    {unless_null("blocked_reason"), blocked_reason},
    {"channels", [](const SessionListing& listing) { return listing.session.channels(); }},
    {{"protocol", "protocol", protocol_name}, [](const SessionListing&) { return "{0,9,1}"; }},
    {"auth_mechanism", [](const SessionListing& listing) { return session_state(listing).mechanism; }},
    {"user", user<SessionListing>},
    {unless_null("auth_backend"), auth_backend<SessionListing>},
    {"vhost", vhost<SessionListing>},
    {"timeout", [](const SessionListing& listing) { return session_state(listing).heartbeat_s; }},
    {"frame_max", [](const SessionListing& listing) { return session_state(listing).frame_max; }},
    {"channel_max", [](const SessionListing& listing) { return session_state(listing).channel_max; }},
    {"client_properties", client_properties},
    {"connected_at", [](const SessionListing& listing) { return session_state(listing).connected_at_ms; }},
    {integer_column("recv_oct"), socket_counter<&broker::SocketCounts::recv_oct>},
    {"recv_cnt", [](const SessionListing& listing) { return session_state(listing).sockets.now.recv_cnt; }},
    {integer_column("send_oct"), socket_counter<&broker::SocketCounts::send_oct>},
    {"send_cnt", [](const SessionListing& listing) { return session_state(listing).sockets.now.send_cnt; }},
    {"send_pend", [](const SessionListing& listing) { return session_state(listing).pending_output_bytes(); }},
    // Further fields from the cells above.
    {api_only({"name", "type", connection_type}), {}},
    {api_only({"user", "user_who_performed_action"}), {}},
    {api_only(integer_column({"name", "reductions", always_zero})), {}},
    {api_only(object_column({"name", "garbage_collection", no_garbage_collection})), {}},
    {api_only(unless_null(json_column({"client_properties", "user_provided_name", provided_name}))), {}},
};

// ---- channels ----

// For rows of channels and consumers.
template <class Listing>
JsonValue channel_pid(const Listing& listing) {
  return JsonValue(opaque_pid(node_name(listing.catalog, session_state(listing).self.node),
                              session_state(listing).self.id.value, listing.channel.ref.number));
}

template <class Listing>
std::string_view connection_name(const Listing& listing) {
  return session_state(listing).client.name;
}

template <class Listing>
std::string channel_name(const Listing& listing) {
  return name_of_channel(session_state(listing), listing.channel.ref.number);
}

template <class Listing>
std::string_view peer_host(const Listing& listing) {
  return address_in(session_state(listing).client.name, true).host;
}

template <class Listing>
std::optional<std::uint64_t> peer_port(const Listing& listing) {
  return address_in(session_state(listing).client.name, true).port;
}

std::optional<std::string> channel_idle_since(const ChannelListing& listing) {
  const broker::session::Channel& channel = listing.channel;
  return idle_since({channel.counts == nullptr ? channel.opened_in : channel.counts->interval(), listing.now});
}

constexpr Column<ChannelListing> kChannelColumns[] = {
    {command_only("pid"), channel_pid<ChannelListing>},
    {command_only("connection"), connection_pid<ChannelListing>},
    {{"connection_name", "connection_details.name"}, connection_name<ChannelListing>},
    {{"peer_host", "connection_details.peer_host"}, peer_host<ChannelListing>},
    {{"peer_port", "connection_details.peer_port"}, peer_port<ChannelListing>},
    {"name", channel_name<ChannelListing>},
    {"node", node<ChannelListing>},
    {"state", [](const ChannelListing& listing) { return listing.channel.closing ? "closing" : "running"; }},
    {unless_null("idle_since"), channel_idle_since},
    {"number", [](const ChannelListing& listing) { return listing.channel.ref.number; }},
    {"user", user<ChannelListing>},
    {unless_null("auth_backend"), auth_backend<ChannelListing>},
    {"vhost", vhost<ChannelListing>},
    {"transactional", [](const ChannelListing& listing) { return listing.channel.mode == ChannelMode::transactional; }},
    {"confirm", [](const ChannelListing& listing) { return listing.channel.mode == ChannelMode::confirming; }},
    {"consumer_count", [](const ChannelListing& listing) { return listing.channel.consumer_count(); }},
    {"messages_unacknowledged", [](const ChannelListing& listing) { return listing.channel.unacked.size(); }},
    {"messages_uncommitted", [](const ChannelListing& listing) { return uncommitted_publishes(listing.channel); }},
    {"acks_uncommitted", [](const ChannelListing& listing) { return uncommitted_acks(listing.channel); }},
    {"messages_unconfirmed", [](const ChannelListing& listing) { return listing.channel.unconfirmed.open(); }},
    {"prefetch_count", [](const ChannelListing& listing) { return listing.channel.prefetch; }},
    {"global_prefetch_count", [](const ChannelListing& listing) { return listing.channel.shared_prefetch.limit; }},
    {"message_stats",
     [](const ChannelListing& listing) {
       return client_counts(values_at(listing.channel.counts.get(), listing.samples.msg_rates));
     }},
    // Further fields from the cells above.
    {api_only({"user", "user_who_performed_action"}), {}},
    {api_only(integer_column({"name", "pending_raft_commands", always_zero})), {}},
    {api_only(integer_column({"name", "reductions", always_zero})), {}},
    {api_only(object_column({"name", "garbage_collection", no_garbage_collection})), {}},
};

// ---- consumers ----

// Null if the queue was just deleted.
const broker::QueueDefinition* queue_of(const ConsumerListing& listing) {
  return listing.catalog.queue(listing.consumer.queue.id);
}

// Only the queue knows its single active consumer, so the cell stays empty (see kSingleActiveQueue).
bool has_single_active_consumer(const ConsumerListing& listing) {
  const broker::QueueDefinition* queue = queue_of(listing);
  const amqp::Value* single = queue == nullptr ? nullptr : queue->arguments.find("x-single-active-consumer");
  const bool* on = single == nullptr ? nullptr : single->get<bool>();
  return on != nullptr && *on;
}

// Null if the queue is not partitioned.
const broker::Shares* shares_of(const ConsumerListing& listing) {
  const broker::ConsumerId first = listing.consumer.first;
  return first ? &listing.channel.partitions->consumers.at(first).shares : nullptr;
}

bool is_standby(const ConsumerListing& listing) { return listing.consumer.first && shares_of(listing)->is_standby(); }

// Each request holds the rows of all its consumers, so a client must not decide how long a row is.
JsonMap consumer_arguments(const ConsumerListing& listing) {
  constexpr std::size_t kShownBytesMax = 1024;
  const std::size_t bytes = amqp::encoded_size(listing.consumer.arguments);
  if (bytes <= kShownBytesMax) return value_of(listing.consumer.arguments);
  return JsonMap{{"omitted_bytes", bytes}};
}

// Null unless the consumer reads a stream, and the stream has named its start.
std::optional<std::uint64_t> consumer_next_offset(const ConsumerListing& listing) {
  const auto& cursor = listing.consumer.stream;
  if (cursor == nullptr) return {};
  return cursor->next_offset;
}

// Null unless the broker itself keeps messages from the consumer.
std::optional<std::string> consumer_idle_reason(const ConsumerListing& listing) {
  const broker::session::Channel& channel = listing.channel;
  bool is_at_limit = listing.consumer.is_at_limit;
  if (listing.consumer.first)
    for (const broker::ConsumerId id : channel.partitions->consumers.at(listing.consumer.first).subscriptions)
      is_at_limit |= channel.consumers.find(id)->is_at_limit;
  if (!is_at_limit) return std::nullopt;
  return "its connection has too many unacknowledged messages";
}

// The name that the client has given to its connection; null if there is none.
JsonValue consumer_connection_name(const ConsumerListing& listing) {
  const std::string& name = listing.session.session_state().provided_name;
  return name.empty() ? JsonValue() : JsonValue(name);
}

constexpr Column<ConsumerListing> kConsumerColumns[] = {
    {{"queue_name", "queue.name"},
     [](const ConsumerListing& listing) {
       return queue_of(listing) == nullptr ? std::nullopt : std::optional(queue_of(listing)->name);
     }},
    {command_only("channel_pid"), channel_pid<ConsumerListing>},
    {"consumer_tag", [](const ConsumerListing& listing) { return listing.consumer.tag; }},
    {"ack_required", [](const ConsumerListing& listing) { return !listing.consumer.no_ack; }},
    {"prefetch_count", [](const ConsumerListing& listing) { return listing.consumer.prefetch; }},
    {"active",
     [](const ConsumerListing& listing) {
       return has_single_active_consumer(listing) ? std::nullopt : std::optional(!is_standby(listing));
     }},
    {"activity_status",
     [](const ConsumerListing& listing) {
       return has_single_active_consumer(listing) ? std::nullopt
                                                  : std::optional(is_standby(listing) ? "waiting" : "up");
     }},
    {"exclusive", [](const ConsumerListing& listing) { return listing.consumer.exclusive; }},
    {"consumer_timeout",
     [](const ConsumerListing& listing) {
       return broker::session::ack_limit_ms(listing.consumer.queue.id, listing.catalog, listing.consumer_timeout_ms,
                                            listing.consumer.ack_limit_ms);
     }},
    {"arguments", consumer_arguments},
    {unless_null("next_offset"), consumer_next_offset},
    {unless_null("idle_reason"), consumer_idle_reason},
    {{"vhost", "queue.vhost"}, vhost<ConsumerListing>},
    {{"channel_name", "channel_details.name"}, channel_name<ConsumerListing>},
    {{"channel_number", "channel_details.number"},
     [](const ConsumerListing& listing) { return listing.channel.ref.number; }},
    {{"peer_host", "channel_details.peer_host"}, peer_host<ConsumerListing>},
    {{"peer_port", "channel_details.peer_port"}, peer_port<ConsumerListing>},
    {{"connection_name", "channel_details.connection_name"}, connection_name<ConsumerListing>},
    {unless_null(json_column({"user_provided_name", "channel_details.user_provided_name"})), consumer_connection_name},
    {{"user", "channel_details.user"}, user<ConsumerListing>},
    {unless_null({"auth_backend", "channel_details.auth_backend"}), auth_backend<ConsumerListing>},
    {{"node", "channel_details.node"}, node<ConsumerListing>},
    {internal_column(kConsumerIdentity),
     [](const ConsumerListing& listing) {
       return listing.consumer.first ? JsonValue(std::to_string(shares_of(listing)->self())) : JsonValue();
     }},
    {internal_column(kSingleActiveQueue),
     [](const ConsumerListing& listing) {
       return has_single_active_consumer(listing) ? JsonValue(listing.consumer.queue.id.value) : JsonValue();
     }},
};

// ---- unacked messages ----

constexpr Column<UnackedListing> kUnackedColumns[] = {
    {"age_ms", [](const UnackedListing& listing) { return listing.age_ms; }},
    {"delivery_tag", [](const UnackedListing& listing) { return listing.delivery.tag; }},
    {"consumer_tag",
     [](const UnackedListing& listing) {
       const auto* consumer = listing.channel.consumers.find(listing.delivery.consumer);
       return consumer == nullptr ? std::string_view() : std::string_view(consumer->tag);
     }},
    {"channel_name", channel_name<UnackedListing>},
    {"connection_name", connection_name<UnackedListing>},
    {"user", user<UnackedListing>},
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

std::span<const Column<SessionListing>> connection_columns() { return kConnectionColumns; }
std::span<const Column<ChannelListing>> channel_columns() { return kChannelColumns; }
std::span<const Column<ConsumerListing>> consumer_columns() { return kConsumerColumns; }
std::span<const Column<UnackedListing>> unacked_columns() { return kUnackedColumns; }

ColumnSpecs connection_column_specs() { return column_specs<kConnectionColumns>(); }
ColumnSpecs channel_column_specs() { return column_specs<kChannelColumns>(); }
ColumnSpecs consumer_column_specs() { return column_specs<kConsumerColumns>(); }
ColumnSpecs unacked_column_specs() { return column_specs<kUnackedColumns>(); }

}  // namespace warren::manage
