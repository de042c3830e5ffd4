#include "manage/definitions/known_keys.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/exchange/types.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::manage {
namespace {

// An argument and the policy key without its "x-" share a row.
struct KeyHelp {
  std::string_view key;
  std::string_view value;  // a type, or the choices with spaces between them
  std::string_view meaning;
  std::string_view types = {};  // of a policy key; empty: those of the argument
};

using broker::kNotNeeded;

constexpr broker::QueueType kDeclaredTypes[] = {broker::QueueType::classic, broker::QueueType::quorum,
                                                broker::QueueType::stream};
constexpr std::string_view kValueTypes[] = {"integer", "number", "text", "boolean", "json"};
constexpr std::string_view kFederated = "exchange classic quorum";

// The arguments of queues have their help in their own rows (broker/queue/argument_table.cpp).
constexpr KeyHelp kKeyHelp[] = {
    {"consumer-timeout", "integer", "Closes a channel that leaves a message unacked for this many milliseconds."},
    {"target-group-size", "integer", "The number of replicas (default: 3). Missing replicas are added automatically.",
     "quorum"},
    {"ha-mode", "all exactly nodes", "Mirrors the queue to all nodes, or to those selected by ha-params.", "classic"},
    {"ha-params", "json", "The number of replicas for 'exactly', or a list of node names for 'nodes'.", "classic"},
    {"ha-sync-mode", "automatic manual", "Whether a new mirror syncs existing messages automatically.", "classic"},
    {"ha-sync-batch-size", "integer", kNotNeeded, "classic"},
    {"ha-promote-on-shutdown", "when-synced always",
     "With 'always', an unsynced mirror can be promoted when the owner shuts down.", "classic"},
    {"ha-promote-on-failure", "when-synced always",
     "With 'always', an unsynced mirror can be promoted when the owner fails.", "classic"},
    {"federation-upstream", "text", "Federates messages from this upstream.", kFederated},
    {"federation-upstream-set", "text", "Federates messages from the upstreams in this set, or from 'all'.",
     kFederated},
    {"federation-upstream-pattern", "text", "Federates messages from the upstreams whose names match this pattern.",
     kFederated},
    {"alternate-exchange", "text", "The exchange that receives messages that match no binding.", "exchange"},
    {"max-delayed-messages", "integer", "The maximum number of messages that a delayed exchange can hold.", "exchange"},
    {"delayed-type", "text", "Required: the exchange type that routes a message when it is due."},
    {"hash-header", "text", "Hashes this header instead of the routing key."},
    {"hash-property", "correlation_id message_id timestamp", "Hashes this property instead of the routing key."},
    {"recent-history-length", "integer", "The number of recent messages that a new binding receives (default: 20)."},
    {"max-hops", "integer", "Required: the maximum number of brokers that a message can pass through."},
    {"downstream-name", "text", "The downstream cluster, to which messages are never sent back."},
    {"downstream-vhost", "text", "The virtual host in the downstream cluster."},
};

JsonList words_of(std::string_view text) {
  JsonList words;
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find(' ', at), text.size());
    words.emplace_back(text.substr(at, end - at));
  }
  return words;
}

std::string_view without_prefix(std::string_view name) { return name.substr(name.starts_with("x-") ? 2 : 0); }

KeyHelp help_for(std::string_view name) {
  const std::string_view key = without_prefix(name);
  for (const broker::QueueType type : kDeclaredTypes)
    for (const broker::ArgumentSpec& argument : broker::queue_type_info(type).arguments)
      if (without_prefix(argument.name) == key) return {key, argument.help.value, argument.help.meaning};
  const KeyHelp* found = std::ranges::find(kKeyHelp, key, &KeyHelp::key);
  WARREN_CHECK(found != std::end(kKeyHelp), "every argument and policy key has a help text");
  return *found;
}

// Returns the types of the name's row, which is added if it is missing.
JsonList& types_in(JsonList& rows, std::string_view name) {
  for (JsonValue& row : rows)
    if (text_of(row.get_object(), "name") == name) return row.get_object()["types"].get_array();
  const KeyHelp help = help_for(name);
  const bool has_choices = std::ranges::count(kValueTypes, help.value) == 0;
  rows.emplace_back(JsonMap{{"name", name},
                            {"meaning", help.meaning},
                            {"value", has_choices ? "text" : help.value},
                            {"choices", words_of(has_choices ? help.value : "")},
                            {"types", JsonList()}});
  return rows.back().get_object()["types"].get_array();
}

JsonList queue_argument_rows() {
  JsonList rows;
  for (const broker::QueueType type : kDeclaredTypes) {
    for (const broker::ArgumentSpec& argument : broker::queue_type_info(type).arguments)
      types_in(rows, argument.name).emplace_back(broker::queue_type_name(type));
    types_in(rows, broker::kConsumerTimeoutArgument).emplace_back(broker::queue_type_name(type));
  }
  return rows;
}

JsonList exchange_argument_rows() {
  JsonList rows;
  for (const broker::ExchangeTypeInfo* type : broker::exchange_types()) {
    types_in(rows, broker::kAlternateExchange).emplace_back(type->name);
    for (const std::string_view argument : type->arguments) types_in(rows, argument).emplace_back(type->name);
  }
  return rows;
}

JsonList policy_key_rows(broker::PolicyKind kind) {
  JsonList arguments = queue_argument_rows();
  JsonList rows;
  for (const std::string_view key : broker::policy_keys(kind)) {
    const std::string_view types = help_for(key).types;
    const JsonList all = types.empty() ? types_in(arguments, "x-" + std::string(without_prefix(key))) : words_of(types);
    JsonList& supported = types_in(rows, key);
    for (const JsonValue& type : all)
      if (is_supported_by(broker::queue_type_named(type.get_string()), key)) supported.push_back(type);
  }
  return rows;
}

}  // namespace

JsonMap known_keys() {
  return {{"queue", queue_argument_rows()},
          {"exchange", exchange_argument_rows()},
          {"policies", policy_key_rows(broker::PolicyKind::user)},
          {"operator-policies", policy_key_rows(broker::PolicyKind::operators)}};
}

}  // namespace warren::manage
