#include "tools/ctl/migrate/survey.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl {
namespace {

// Applications declare their queues without a type. With another default, that would contradict the migrated queue.
void name_default_type(const Survey& survey, JsonMap& vhost) {
  std::string type = survey.is_warren() ? "" : "classic";
  for (const JsonMap& place : {survey.overview, vhost, map_of(vhost, "metadata")})
    if (const std::string_view named = text_of(place, "default_queue_type"); !named.empty() && named != "undefined")
      type = named;
  if (type.empty()) return;
  vhost["default_queue_type"] = type;
  if (JsonValue* metadata = vhost.if_contains("metadata"); metadata != nullptr && metadata->is_object())
    metadata->get_object()["default_queue_type"] = type;
}

}  // namespace

std::string Survey::migration_name() const {
  for (const JsonValue& one : list_of(definitions, "global_parameters"))
    if (text_of(fields_of(one), "name") == "internal_cluster_id") return std::string(text_of(fields_of(one), "value"));
  return "rabbitmq";
}

bool is_unavailable_queue(const JsonMap& queue) {
  constexpr std::string_view kStates[] = {"down",        "minority", "crashed",  "stopped",    "terminated",
                                          "unreachable", "degraded", "electing", "unavailable"};
  return std::ranges::count(kStates, text_of(queue, "state")) != 0;
}

std::vector<std::string> down_nodes(const JsonList& nodes) {
  std::vector<std::string> names;
  for (const JsonValue& value : nodes)
    if (const JsonMap& node = fields_of(value); node.contains("running") && !flag_of(node, "running"))
      names.emplace_back(text_of(node, "name"));
  return names;
}

bool is_direct_connection(const JsonMap& connection) { return text_of(connection, "name").starts_with('<'); }

bool lacks_details(const JsonMap& connection) {
  return !is_direct_connection(connection) && text_of(connection, "protocol").empty() &&
         text_of(connection, "user_provided_name").empty();
}

void complete_queue_policies(Survey& survey) {
  using PolicyName = std::pair<std::string_view, std::string_view>;  // with the vhost first
  const auto name_of = [](const JsonMap& one, std::string_view field) {
    return PolicyName(text_of(one, "vhost"), text_of(one, field));
  };
  std::map<PolicyName, JsonMap> policies;
  std::map<PolicyName, JsonMap> operator_policies;
  for (const JsonValue& one : list_of(survey.definitions, "policies"))
    policies[name_of(fields_of(one), "name")] = map_of(fields_of(one), "definition");
  for (const JsonValue& one : list_of(survey.definitions, "parameters"))
    if (text_of(fields_of(one), "component") == "operator_policy")
      operator_policies[name_of(fields_of(one), "name")] = map_of(map_of(fields_of(one), "value"), "definition");
  for (JsonValue& value : survey.queues) {
    JsonMap* queue = value.if_object();
    if (queue == nullptr || queue->contains("effective_policy_definition")) continue;
    // The findings depend on which keys are set, so it does not matter which policy's limit is the lower one.
    JsonMap keys = policies[name_of(*queue, "policy")];
    for (const auto& [key, setting] : operator_policies[name_of(*queue, "operator_policy")]) keys[key] = setting;
    (*queue)["effective_policy_definition"] = std::move(keys);
  }
}

void complete_definitions(Survey& survey) {
  survey.definitions = missing_definitions(survey.definitions, {});
  std::map<std::string, std::string_view> types;
  for (const JsonValue& queue : survey.queues) types[identity_of(fields_of(queue))] = declared_type(fields_of(queue));
  // Also the classic type is named, because the vhost or the node of Warren may have another default.
  for (JsonValue& queue : survey.definitions["queues"].get_array()) {
    if (!queue.is_object()) continue;
    const std::string_view listed = types[identity_of(fields_of(queue))];
    JsonMap arguments = map_of(fields_of(queue), "arguments");
    arguments["x-queue-type"] = listed.empty() ? declared_type(fields_of(queue)) : listed;
    queue.get_object()["arguments"] = std::move(arguments);
  }
  for (JsonValue& vhost : survey.definitions["vhosts"].get_array())
    if (vhost.is_object()) name_default_type(survey, vhost.get_object());
  const auto is_upstream = [](const JsonValue& one) {
    return text_of(fields_of(one), "component") == "federation-upstream";
  };
  if (std::ranges::any_of(list_of(survey.definitions, "parameters"), is_upstream))
    survey.definitions["global_parameters"].get_array().emplace_back(
        JsonMap{{"name", "cluster_name"}, {"value", text_of(survey.overview, "cluster_name")}});
}

std::string without_html_escapes(std::string_view text) {
  static constexpr std::pair<std::string_view, char> kEscapes[] = {
      {"&lt;", '<'}, {"&gt;", '>'}, {"&amp;", '&'}, {"&quot;", '"'}, {"&#39;", '\''}};
  std::string plain;
  while (!text.empty()) {
    const auto* found = std::ranges::find_if(kEscapes, [text](const auto& one) { return text.starts_with(one.first); });
    const bool is_escape = found != std::end(kEscapes);
    plain += is_escape ? found->second : text.front();
    text.remove_prefix(is_escape ? found->first.size() : 1);
  }
  return plain;
}

std::vector<Listener> listeners_of(const JsonMap& overview, std::string_view protocol, const std::string& host) {
  const auto host_of = [](std::string_view node) { return std::string(node.substr(node.find('@') + 1)); };
  std::vector<Listener> found;
  for (const JsonValue& value : list_of(overview, "listeners")) {
    const JsonMap& listener = fields_of(value);
    if (text_of(listener, "protocol") != protocol) continue;
    const std::string node(text_of(listener, "node"));
    found.push_back({node, host_of(node) == host_of(text_of(overview, "node")) ? host : host_of(node),
                     static_cast<std::uint16_t>(integer_of(listener, "port").value_or(0))});
  }
  return found;
}

std::vector<std::string> amqp_addresses(const JsonMap& overview, const std::string& host, bool prefers_tls) {
  // A password that was given for TLS is never sent without it.
  const bool has_tls = prefers_tls || listeners_of(overview, "amqp", host).empty();
  std::set<std::string> addresses;
  for (const Listener& one : listeners_of(overview, has_tls ? "amqp/ssl" : "amqp", host)) {
    const std::string name = one.host.find(':') == std::string::npos ? one.host : '[' + one.host + ']';
    addresses.insert(fmt::format("{}://{}:{}", has_tls ? "amqps" : "amqp", name, one.port));
  }
  return {addresses.begin(), addresses.end()};
}

}  // namespace warren::ctl
