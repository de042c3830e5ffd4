// The columns of the listings whose rows the long lists of the HTTP API read too. Their values are in manage/listings.
#pragma once

#include "manage/protocol/operation.hpp"

namespace warren::manage {

// In the row of one exclusive queue: its connection.
inline constexpr std::string_view kOwnerDetails = "owner_pid_details";

// The field is left out if the cell is an empty text.
constexpr ColumnSpec unless_empty(const char* name) {
  return unless_null({name, name, [](const JsonValue& cell) { return cell == JsonValue("") ? JsonValue() : cell; }});
}

// clang-format off
inline const ColumnSpecs kQueueColumns = {
    "name", "durable", "auto_delete", "arguments", "policy", "operator_policy", "effective_policy_definition",
    command_only("pid"), command_only("owner_pid"), "exclusive",
    "messages_ready", "messages_unacknowledged", "messages",
    "messages_ready_ram", "messages_unacknowledged_ram", "messages_ram", "messages_persistent",
    "message_bytes", "message_bytes_ready", "message_bytes_unacknowledged", "head_message_timestamp",
    command_only("disk_reads"), command_only("disk_writes"), "message_stats",
    "consumers", "consumer_utilisation", "consumer_capacity", "memory", "state", "type",
    api_only(unless_null("idle_since")), api_only("reductions"), api_only("garbage_collection"),
    api_only("recoverable_slaves"), api_only("storage_version"), "messages_paged_out",
    "message_bytes_paged_out", "message_bytes_ram", "message_bytes_persistent",
    unless_empty("leader"), unless_empty("members"), unless_empty("online"),
    unless_null("messages_dlx"), unless_null("delivery_limit"),
    unless_null("first_offset"), unless_null("committed_offset"), unless_null("segments"), unless_null("readers"),
    command_only("slave_pids"), command_only("synchronised_slave_pids"),
    unless_null("partitions"), unless_null("slave_nodes"), unless_null("synchronised_slave_nodes"), "vhost", "node"};

inline const ColumnSpecs kBindingColumns = {
    {"source_name", "source"}, command_only("source_kind"),
    {"destination_name", "destination"}, {"destination_kind", "destination_type"},
    "routing_key", "arguments", "vhost", "properties_key"};

inline const ColumnSpecs kConsumerColumns = {
    {"queue_name", "queue.name"}, command_only("channel_pid"), "consumer_tag", "ack_required", "prefetch_count",
    "active", "activity_status", "exclusive", "consumer_timeout", "arguments", {"vhost", "queue.vhost"},
    {"channel_name", "channel_details.name"}, {"channel_number", "channel_details.number"},
    {"peer_host", "channel_details.peer_host"}, {"peer_port", "channel_details.peer_port"},
    {"connection_name", "channel_details.connection_name"}, {"user", "channel_details.user"},
    {"node", "channel_details.node"}};
// clang-format on

}  // namespace warren::manage
