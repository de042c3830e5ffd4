// The objects of the HTTP API (management.md 1.7), as columns of the operations that list them.
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

// Values that listings have as JSON text: an object, or any value.
JsonValue parsed_json(const JsonValue& text);
JsonValue parsed_value(const JsonValue& text);
// Commands print a tuple.
JsonValue protocol_name(const JsonValue& version);
// All connections come over the network.
JsonValue connection_type(const JsonValue& name);
// The name that the client gives its connection; null: none.
JsonValue provided_name(const JsonValue& client_properties);
// Null for an empty text.
JsonValue text_or_null(const JsonValue& text);

inline constexpr ApiField kVhostFields[] = {{"name", "name"},
                                            {"description", "description"},
                                            {"tags", "tags"},
                                            {"default_queue_type", "default_queue_type"},
                                            {"metadata.description", "description"},
                                            {"metadata.tags", "tags"},
                                            {"tracing", "tracing"},
                                            {"cluster_state", "cluster_state"},
                                            {"messages", "messages"},
                                            {"messages_ready", "messages_ready"},
                                            {"messages_unacknowledged", "messages_unacknowledged"},
                                            {"recv_oct", "recv_oct"},
                                            {"send_oct", "send_oct"},
                                            {"message_stats", "message_stats"}};

inline constexpr ApiField kParameterFields[] = {
    {"vhost", "vhost"}, {"component", "component"}, {"name", "name"}, {"value", "value", parsed_value}};

inline constexpr ApiField kGlobalParameterFields[] = {{"name", "name"}, {"value", "value", parsed_value}};

inline constexpr ApiField kUserLimitFields[] = {{"user", "user"}, {"value", "limits", parsed_json}};

inline constexpr ApiField kUserFields[] = {{"name", "user"},
                                           {"password_hash", "password_hash"},
                                           {"hashing_algorithm", "hashing_algorithm"},
                                           {"tags", "tags"},
                                           {"limits", "limits"}};

inline constexpr ApiField kPermissionFields[] = {
    {"user", "user"}, {"vhost", "vhost"}, {"configure", "configure"}, {"write", "write"}, {"read", "read"}};

inline constexpr ApiField kTopicPermissionFields[] = {
    {"user", "user"}, {"vhost", "vhost"}, {"exchange", "exchange"}, {"write", "write"}, {"read", "read"}};

inline constexpr ApiField kPolicyFields[] = {{"vhost", "vhost"},       {"name", "name"},
                                             {"pattern", "pattern"},   {"apply-to", "apply-to"},
                                             {"priority", "priority"}, {"definition", "definition", parsed_json}};

inline constexpr ApiField kVhostLimitFields[] = {{"vhost", "vhost"}, {"value", "limits", parsed_json}};

inline constexpr ApiField kExchangeFields[] = {
    {"name", "name"},       {"vhost", "vhost"},         {"type", "type"},
    {"durable", "durable"}, {"internal", "internal"},   {"auto_delete", "auto_delete"},
    {"policy", "policy"},   {"arguments", "arguments"}, {"message_stats", "message_stats"}};

inline constexpr ApiField kBindingFields[] = {
    {"source", "source_name"},           {"vhost", "vhost"},
    {"destination", "destination_name"}, {"destination_type", "destination_kind"},
    {"routing_key", "routing_key"},      {"arguments", "arguments"},
    {"properties_key", "properties_key"}};

inline constexpr ApiField kQueueFields[] = {{"name", "name"},
                                            {"vhost", "vhost"},
                                            {"type", "type"},
                                            {"durable", "durable"},
                                            {"auto_delete", "auto_delete"},
                                            {"exclusive", "exclusive"},
                                            {"arguments", "arguments"},
                                            {"node", "node"},
                                            {"state", "state"},
                                            {"policy", "policy"},
                                            {"operator_policy", "operator_policy"},
                                            {"effective_policy_definition", "effective_policy_definition"},
                                            {"messages", "messages"},
                                            {"messages_ready", "messages_ready"},
                                            {"messages_unacknowledged", "messages_unacknowledged"},
                                            {"message_bytes", "message_bytes"},
                                            {"message_bytes_unacknowledged", "message_bytes_unacknowledged"},
                                            {"messages_persistent", "messages_persistent"},
                                            {"messages_ram", "messages_ram"},
                                            {"messages_ready_ram", "messages_ready_ram"},
                                            {"messages_unacknowledged_ram", "messages_unacknowledged_ram"},
                                            {"head_message_timestamp", "head_message_timestamp"},
                                            {"message_bytes_ready", "message_bytes_ready"},
                                            {"consumers", "consumers"},
                                            {"consumer_capacity", "consumer_capacity"},
                                            {"consumer_utilisation", "consumer_utilisation"},
                                            {"memory", "memory"},
                                            {"slave_nodes", "slave_nodes", nullptr, true},
                                            {"synchronised_slave_nodes", "synchronised_slave_nodes", nullptr, true},
                                            {"message_stats", "message_stats"}};

inline constexpr ApiField kConnectionFields[] = {{"name", "name"},
                                                 {"type", "name", connection_type},
                                                 {"user_provided_name", "client_properties", provided_name, true},
                                                 {"client_properties", "client_properties"},
                                                 {"user_who_performed_action", "user"},
                                                 {"node", "node"},
                                                 {"user", "user"},
                                                 {"vhost", "vhost"},
                                                 {"protocol", "protocol", protocol_name},
                                                 {"state", "state"},
                                                 {"host", "host"},
                                                 {"port", "port"},
                                                 {"peer_host", "peer_host"},
                                                 {"peer_port", "peer_port"},
                                                 {"timeout", "timeout"},
                                                 {"frame_max", "frame_max"},
                                                 {"channel_max", "channel_max"},
                                                 {"channels", "channels"},
                                                 {"auth_mechanism", "auth_mechanism"},
                                                 {"ssl", "ssl"},
                                                 {"ssl_protocol", "ssl_protocol", text_or_null},
                                                 {"ssl_key_exchange", "ssl_key_exchange", text_or_null},
                                                 {"ssl_cipher", "ssl_cipher", text_or_null},
                                                 {"ssl_hash", "ssl_hash", text_or_null},
                                                 {"peer_cert_subject", "peer_cert_subject", text_or_null},
                                                 {"peer_cert_issuer", "peer_cert_issuer", text_or_null},
                                                 {"peer_cert_validity", "peer_cert_validity", text_or_null},
                                                 {"connected_at", "connected_at"},
                                                 {"recv_oct", "recv_oct"},
                                                 {"recv_cnt", "recv_cnt"},
                                                 {"send_oct", "send_oct"},
                                                 {"send_cnt", "send_cnt"},
                                                 {"send_pend", "send_pend"}};

inline constexpr ApiField kChannelFields[] = {{"name", "name"},
                                              {"number", "number"},
                                              {"node", "node"},
                                              {"user", "user"},
                                              {"vhost", "vhost"},
                                              {"state", "state"},
                                              {"user_who_performed_action", "user"},
                                              {"connection_details.name", "connection_name"},
                                              {"connection_details.peer_host", "peer_host"},
                                              {"connection_details.peer_port", "peer_port"},
                                              {"confirm", "confirm"},
                                              {"transactional", "transactional"},
                                              {"consumer_count", "consumer_count"},
                                              {"prefetch_count", "prefetch_count"},
                                              {"global_prefetch_count", "global_prefetch_count"},
                                              {"messages_unacknowledged", "messages_unacknowledged"},
                                              {"messages_unconfirmed", "messages_unconfirmed"},
                                              {"messages_uncommitted", "messages_uncommitted"},
                                              {"acks_uncommitted", "acks_uncommitted"},
                                              {"message_stats", "message_stats"}};

inline constexpr ApiField kConsumerFields[] = {{"queue.name", "queue_name"},
                                               {"queue.vhost", "vhost"},
                                               {"consumer_tag", "consumer_tag"},
                                               {"ack_required", "ack_required"},
                                               {"prefetch_count", "prefetch_count"},
                                               {"active", "active"},
                                               {"activity_status", "activity_status"},
                                               {"exclusive", "exclusive"},
                                               {"consumer_timeout", "consumer_timeout"},
                                               {"arguments", "arguments"},
                                               {"channel_details.name", "channel_name"},
                                               {"channel_details.number", "channel_number"},
                                               {"channel_details.peer_host", "peer_host"},
                                               {"channel_details.peer_port", "peer_port"},
                                               {"channel_details.connection_name", "connection_name"},
                                               {"channel_details.user", "user"},
                                               {"channel_details.node", "node"}};

inline constexpr ApiField kFeatureFlagFields[] = {{"name", "name"},           {"state", "state"},
                                                  {"stability", "stability"}, {"provided_by", "provided_by"},
                                                  {"desc", "desc"},           {"doc_url", "doc_url"}};

inline constexpr ApiField kDeprecatedFeatureFields[] = {{"name", "name"},
                                                        {"deprecation_phase", "deprecation_phase"},
                                                        {"provided_by", "provided_by"},
                                                        {"state", "state"},
                                                        {"desc", "desc"},
                                                        {"doc_url", "doc_url"}};

inline constexpr ApiField kAuthAttemptFields[] = {{"protocol", "protocol"},
                                                  {"auth_attempts", "auth_attempts"},
                                                  {"auth_attempts_failed", "auth_attempts_failed"},
                                                  {"auth_attempts_succeeded", "auth_attempts_succeeded"}};

}  // namespace warren::manage
