#include "tools/ctl/migrate/survey.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "manage/protocol/plugins.hpp"

namespace warren::ctl {
namespace {

// In the order in which they depend on each other.
constexpr std::string_view kDefinitionLists[] = {
    "users",    "vhosts",    "permissions", "topic_permissions", "global_parameters", "parameters",
    "policies", "exchanges", "queues",      "bindings"};

std::string identity_of(const JsonMap& definition) {
  std::string identity;
  for (const char* field :
       {"vhost", "name", "user", "exchange", "component", "source", "destination", "destination_type", "routing_key"})
    identity.append(text_of(definition, field)).push_back('\0');
  return definition.contains("source") ? identity + to_json(map_of(definition, "arguments")) : identity;
}

template <class IsRemoved>
std::size_t remove_from(JsonMap& definitions, std::string_view list, const IsRemoved& is_removed) {
  JsonList kept;
  const JsonList& all = list_of(definitions, list);
  for (std::size_t index = 0; index < all.size(); ++index)
    if (!is_removed(fields_of(all[index]), index)) kept.push_back(all[index]);
  const std::size_t removed = all.size() - kept.size();
  if (removed != 0) definitions[list] = std::move(kept);
  return removed;
}

bool has_setting(const JsonMap& queue, const std::string& key) {
  return map_of(queue, "arguments").contains("x-" + key) || map_of(queue, "effective_policy_definition").contains(key);
}

std::string_view declared_type(const JsonMap& queue) {
  for (const std::string_view type : {text_of(map_of(queue, "arguments"), "x-queue-type"), text_of(queue, "type")})
    if (type == "quorum" || type == "stream" || type == "classic") return type;
  return "classic";
}

// Adds one finding for all objects that match.
template <class Matches>
void find_objects(const JsonList& objects, const Matches& matches, Finding finding, std::vector<Finding>& findings) {
  constexpr std::size_t kNamedMax = 20;
  std::size_t count = 0;
  for (const JsonValue& value : objects)
    if (const JsonMap& one = fields_of(value); matches(one) && ++count <= kNamedMax)
      finding.text +=
          fmt::format("{} '{}' in '{}'", count == 1 ? ":" : ",", text_of(one, "name"), text_of(one, "vhost"));
  if (count > kNamedMax) finding.text += fmt::format(" and {} more", count - kNamedMax);
  if (count != 0) findings.push_back(std::move(finding));
}

void examine_queues(const Survey& survey, std::vector<Finding>& findings) {
  const auto find = [&](const auto& matches, Finding finding) {
    find_objects(
        survey.queues, [&](const JsonMap& one) { return !is_skipped_queue(one) && matches(one); }, std::move(finding),
        findings);
  };
  find_objects(survey.queues, is_skipped_queue,
               {"Exclusive and server-named queues are skipped",
                "Their clients declare them again. Let them empty these queues first."},
               findings);
  find(
      [](const JsonMap& one) {
        return declared_type(one) != "stream" &&
               (has_setting(one, "max-length") || has_setting(one, "max-length-bytes"));
      },
      {"A queue with a length limit takes old messages only while it has no newer ones",
       "Move its consumers before its publishers."});
  find(
      [](const JsonMap& one) { return has_setting(one, "message-ttl"); },
      {"The time to live of a moved message starts again", "Where that matters, let the queue run empty on RabbitMQ."});
  const bool has_default_limit = text_of(survey.overview, "rabbitmq_version") >= "4";
  find(
      [&](const JsonMap& one) {
        return has_setting(one, "delivery-limit") || (has_default_limit && declared_type(one) == "quorum");
      },
      {"Delivery counts start again, and each broken connection counts as a delivery on RabbitMQ",
       "If the limit is low, give the queue a dead-letter exchange."});
  find([](const JsonMap& one) { return declared_type(one) == "stream"; },
       {"Copied streams get new offsets and times, and stored offsets of consumers are not copied",
        "The header x-source-offset has the former offset."});
  find([](const JsonMap& one) { return flag_of(one, "auto_delete"); },
       {"RabbitMQ deletes an auto-delete queue when its last consumer leaves",
        "Keep one consumer there until the publishers have moved and the queue is empty; else its messages are lost."});
}

void examine_permissions(const Survey& survey, std::vector<Finding>& findings) {
  const std::string_view user = text_of(survey.user, "name");
  std::set<std::string_view> vhosts;
  for (const JsonValue& queue : list_of(survey.definitions, "queues"))
    vhosts.insert(text_of(fields_of(queue), "vhost"));
  // A link declares each queue to compare it, which needs configure, and write for a dead-letter exchange.
  for (const JsonValue& value : list_of(survey.definitions, "permissions")) {
    const JsonMap& one = fields_of(value);
    const auto is_full = [&one](std::string_view kind) {
      return text_of(one, kind) == ".*" || text_of(one, kind) == "^.*$";
    };
    if (text_of(one, "user") == user && is_full("configure") && is_full("write") && is_full("read"))
      vhosts.erase(text_of(one, "vhost"));
  }
  for (const std::string_view vhost : vhosts)
    findings.push_back({fmt::format("User '{}' does not have all permissions in vhost '{}'", user, vhost),
                        fmt::format("rabbitmqctl set_permissions -p '{}' '{}' '.*' '.*' '.*'", vhost, user), true});
}

// `missing`: the definitions that will be copied to RabbitMQ.
void examine_returning_policies(const JsonMap& missing, std::vector<Finding>& findings) {
  for (const std::string_view key : {"max-delayed-messages", "partitions"}) {
    // Operator policies are parameters.
    const auto has_key = [key](const JsonMap& one) {
      return map_of(one, "definition").contains(key) || map_of(map_of(one, "value"), "definition").contains(key);
    };
    for (const std::string_view list : {"policies", "parameters"})
      find_objects(list_of(missing, list), has_key,
                   {fmt::format("RabbitMQ refuses a policy with the key {}", key),
                    "Define a policy of that name without this key on RabbitMQ.", true},
                   findings);
  }
}

}  // namespace

const JsonMap& fields_of(const JsonValue& value) {
  static const JsonMap kNone;
  return value.is_object() ? value.get_object() : kNone;
}

bool is_skipped_queue(const JsonMap& queue) {
  return flag_of(queue, "exclusive") || text_of(queue, "name").starts_with("amq.");
}

JsonMap missing_definitions(const JsonMap& wanted, const JsonMap& present) {
  JsonMap missing;
  for (const std::string_view list : kDefinitionLists) {
    std::set<std::string> known;
    for (const JsonValue& one : list_of(present, list)) known.insert(identity_of(fields_of(one)));
    JsonList& absent = missing[list].emplace_array();
    for (const JsonValue& one : list_of(wanted, list))
      if (!known.contains(identity_of(fields_of(one))) && (list != "queues" || !is_skipped_queue(fields_of(one))))
        absent.push_back(one);
  }
  return missing;
}

std::size_t remove_links(JsonMap& definitions) {
  return remove_from(definitions, "parameters", [](const JsonMap& one, std::size_t) {
    return text_of(one, "component") == "shovel" || text_of(one, "component") == "federation-upstream";
  });
}

void remove_link_objects(JsonMap& definitions) {
  std::set<std::string> removed;
  const auto key_of = [](std::string_view kind, const JsonMap& one, std::string_view field) {
    return fmt::format("{}{}{}{}{}", kind, '\0', text_of(one, "vhost"), '\0', text_of(one, field));
  };
  for (const std::string_view kind : {"queue", "exchange"})
    remove_from(definitions, std::string(kind) + 's', [&](const JsonMap& one, std::size_t) {
      const std::string purpose(text_of(map_of(one, "arguments"), "x-internal-purpose"));
      const bool is_internal = purpose == "federation" || purpose == "shovel";
      if (is_internal) removed.insert(key_of(kind, one, "name"));
      return is_internal;
    });
  remove_from(definitions, "bindings", [&](const JsonMap& one, std::size_t) {
    return removed.contains(key_of("exchange", one, "source")) ||
           removed.contains(key_of(text_of(one, "destination_type"), one, "destination"));
  });
}

void remove_refused(JsonMap& definitions, const JsonList& refused) {
  std::set<std::pair<std::string_view, std::size_t>> places;
  for (const JsonValue& row : refused)
    places.emplace(text_of(fields_of(row), "list"), integer_of(fields_of(row), "index").value_or(0));
  for (const std::string_view list : kDefinitionLists)
    remove_from(definitions, list, [&](const JsonMap&, std::size_t index) { return places.contains({list, index}); });
}

void complete_definitions(Survey& survey) {
  survey.definitions = missing_definitions(survey.definitions, {});
  std::map<std::string, std::string_view> types;
  for (const JsonValue& queue : survey.queues) types[identity_of(fields_of(queue))] = declared_type(fields_of(queue));
  std::set<std::string_view> with_default;
  for (const JsonValue& vhost : list_of(survey.definitions, "vhosts"))
    for (const JsonMap* place : {&fields_of(vhost), &map_of(fields_of(vhost), "metadata")})
      if (const auto type = text_of(*place, "default_queue_type"); type == "quorum" || type == "stream")
        with_default.insert(text_of(fields_of(vhost), "name"));
  for (JsonValue& queue : survey.definitions["queues"].get_array()) {
    const std::string_view type = types[identity_of(fields_of(queue))];
    if (!queue.is_object() || type.empty() ||
        (type == "classic" && !with_default.contains(text_of(fields_of(queue), "vhost"))))
      continue;
    JsonMap arguments = map_of(fields_of(queue), "arguments");
    arguments["x-queue-type"] = type;
    queue.get_object()["arguments"] = std::move(arguments);
  }
  const auto is_upstream = [](const JsonValue& one) {
    return text_of(fields_of(one), "component") == "federation-upstream";
  };
  if (std::ranges::any_of(list_of(survey.definitions, "parameters"), is_upstream))
    survey.definitions["global_parameters"].get_array().emplace_back(
        JsonMap{{"name", "cluster_name"}, {"value", text_of(survey.overview, "cluster_name")}});
}

JsonMap in_oldest_format(JsonMap definition) {
  if (!definition.contains("password_hash") || !definition["tags"].is_array()) return definition;
  std::vector<std::string> tags;
  for (const JsonValue& tag : list_of(definition, "tags")) tags.emplace_back(tag.get_string());
  definition["tags"] = fmt::to_string(fmt::join(tags, ","));
  return definition;
}

std::vector<Finding> conflicts_of(const Survey& survey, const JsonMap& present) {
  std::map<std::string, const JsonMap*> here;
  for (const JsonValue& queue : list_of(present, "queues")) here[identity_of(fields_of(queue))] = &fields_of(queue);
  const auto differs = [&here](const JsonMap& one) {
    const auto found = here.find(identity_of(one));
    return !is_skipped_queue(one) && found != here.end() &&
           (declared_type(one) != declared_type(*found->second) ||
            flag_of(one, "auto_delete") != flag_of(*found->second, "auto_delete") ||
            flag_of(one, "durable") != flag_of(*found->second, "durable"));
  };
  std::vector<Finding> findings;
  find_objects(
      survey.queues, differs,
      {"Warren has a queue of this name with another type or lifetime", "Empty and delete one of the two first.", true},
      findings);
  return findings;
}

std::vector<Finding> findings_of_return(const Survey& survey, const JsonMap& present) {
  std::vector<Finding> findings = conflicts_of(survey, present);
  std::set<std::string_view> types;
  for (const JsonValue& type : list_of(survey.overview, "exchange_types"))
    types.insert(text_of(fields_of(type), "name"));
  find_objects(
      list_of(present, "exchanges"), [&types](const JsonMap& one) { return !types.contains(text_of(one, "type")); },
      {"RabbitMQ lacks the type of an exchange", "Enable the plugin of that type there.", true}, findings);
  if (text_of(survey.overview, "product_name") != "Warren")
    examine_returning_policies(missing_definitions(present, survey.definitions), findings);
  findings.push_back({"Moved messages get the default exchange, and shovels and upstreams are not copied",
                      "The headers x-original-exchange and x-original-routing-key have the former route."});
  return findings;
}

std::vector<Finding> findings_of(const Survey& survey, const JsonMap& present) {
  std::vector<Finding> findings = conflicts_of(survey, present);
  examine_permissions(survey, findings);
  examine_queues(survey, findings);
  find_objects(
      list_of(survey.definitions, "exchanges"),
      [](const JsonMap& one) { return text_of(one, "type") == "x-delayed-message"; },
      {"A delayed exchange gives up its messages only when they are due",
       "Wait with --finish until the longest delay has passed."},
      findings);
  if (JsonMap parameters{{"parameters", list_of(survey.definitions, "parameters")}};
      const std::size_t links = remove_links(parameters))
    findings.push_back({fmt::format("Shovels and federation upstreams ({}) stay on RabbitMQ until --finish", links),
                        "Stop RabbitMQ right after it. Correct URIs that name its hosts, and copy the certificates "
                        "that they name. A URI without a host gets all permissions here."});
  std::set<std::string_view> plugins;
  for (const JsonValue& node : survey.nodes)
    for (const JsonValue& plugin : list_of(fields_of(node), "enabled_plugins"))
      if (plugin.is_string()) plugins.insert(plugin.get_string());
  for (const std::string_view plugin : manage::kBuiltInPlugins) plugins.erase(plugin);
  if (!plugins.empty())
    findings.push_back({fmt::format("Warren does not have these plugins: {}", fmt::join(plugins, ", ")),
                        "Clients and logins that need them must change, or stay on RabbitMQ."});
  return findings;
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

std::vector<std::string> amqp_addresses(const JsonMap& overview, const std::string& host, bool prefers_tls) {
  std::set<std::string> found[2];  // without and with TLS
  for (const JsonValue& value : list_of(overview, "listeners")) {
    const JsonMap& listener = fields_of(value);
    const bool has_tls = text_of(listener, "protocol") == "amqp/ssl";
    if (!has_tls && text_of(listener, "protocol") != "amqp") continue;
    const auto host_of = [](std::string_view node) { return std::string(node.substr(node.find('@') + 1)); };
    std::string name = host_of(text_of(listener, "node"));
    if (name == host_of(text_of(overview, "node"))) name = host.find(':') == host.npos ? host : '[' + host + ']';
    found[has_tls].insert(
        fmt::format("{}://{}:{}", has_tls ? "amqps" : "amqp", name, integer_of(listener, "port").value_or(0)));
  }
  // A password that was given for TLS is never sent without it.
  const std::set<std::string>& chosen = found[prefers_tls || found[0].empty()];
  return {chosen.begin(), chosen.end()};
}

}  // namespace warren::ctl
