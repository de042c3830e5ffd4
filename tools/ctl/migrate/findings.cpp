#include "tools/ctl/migrate/findings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/text/utf8.hpp"
#include "manage/protocol/plugins.hpp"
#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl {
namespace {

bool has_setting(const JsonMap& queue, const std::string& key) {
  return map_of(queue, "arguments").contains("x-" + key) || map_of(queue, "effective_policy_definition").contains(key);
}

bool deduplicates(const JsonMap& queue) {
  const auto is_on = [&](std::string_view table) { return flag_of(map_of(queue, table), "x-message-deduplication"); };
  return is_on("arguments") || is_on("effective_policy_definition");
}

bool has_window(const JsonMap& queue) {
  const auto sets_one = [&](std::string_view table) {
    return map_of(queue, table).contains("x-cache-size") || map_of(queue, table).contains("x-cache-ttl");
  };
  return sets_one("arguments") || sets_one("effective_policy_definition");
}

// Adds one finding for all objects that match.
template <class Matches>
void find_objects(const JsonList& objects, const Matches& matches, Finding finding, Findings& findings) {
  constexpr std::size_t kNamedMax = 20;
  std::size_t count = 0;
  for (const JsonValue& value : objects) {
    const JsonMap& one = fields_of(value);
    if (!matches(one) || ++count > kNamedMax) continue;
    finding.text += fmt::format("{} '{}'", count == 1 ? ":" : ",", text_of(one, "name"));
    if (one.contains("vhost")) finding.text += fmt::format(" in '{}'", text_of(one, "vhost"));
  }
  if (count > kNamedMax) finding.text += fmt::format(" and {} more", count - kNamedMax);
  if (count != 0) findings.push_back(std::move(finding));
}

void examine_queues(const Survey& survey, Findings& findings) {
  const auto find = [&](const auto& matches, Finding finding) {
    find_objects(
        survey.queues, [&](const JsonMap& one) { return !is_skipped_queue(one) && matches(one); }, std::move(finding),
        findings);
  };
  find_objects(survey.queues, is_skipped_queue,
               {"Exclusive and server-named queues are skipped",
                "Their clients will redeclare them. Let the clients drain these queues first."},
               findings);
  find(
      [](const JsonMap& one) {
        return declared_type(one) != "stream" &&
               (has_setting(one, "max-length") || has_setting(one, "max-length-bytes"));
      },
      {"A queue with a length limit accepts migrated messages only while it holds no newer ones",
       "Move its consumers before its publishers."});
  const auto has_dead_letters = [](const JsonMap& one) { return has_setting(one, "dead-letter-exchange"); };
  find([&](const JsonMap& one) { return has_setting(one, "message-ttl") && has_dead_letters(one); },
       {"A retry queue keeps its messages on RabbitMQ, so that they return to the consumers there",
        "--finish moves the remaining messages, which resets their TTL."});
  find([](const JsonMap& one) { return has_setting(one, "expires"); },
       {"A queue with an expiry stays on both brokers while the migration runs",
        "Its expiry timer starts after --finish."});
  find([&](const JsonMap& one) { return has_setting(one, "message-ttl") && !has_dead_letters(one); },
       {"Moving a message resets its TTL", "If that matters, let consumers drain the queue on RabbitMQ."});
  const bool is_version_4 = survey.version() >= "4";
  find(
      [&](const JsonMap& one) {
        return has_setting(one, "delivery-limit") || (is_version_4 && declared_type(one) == "quorum");
      },
      {"Delivery counts are reset, and each dropped connection counts as a delivery on RabbitMQ",
       "If the delivery limit is low, give the queue a dead-letter exchange."});
  find([&](const JsonMap& one) { return is_version_4 && declared_type(one) == "quorum"; },
       {"RabbitMQ 4 quorum queues have a default delivery limit and priorities, which must be configured in Warren",
        "Before the migration, set quorum_queue.default_delivery_limit = 20 and quorum_queue.max_priority = 9 on "
        "every node."});
  find([](const JsonMap& one) { return declared_type(one) == "stream"; },
       {"Copied streams get new offsets and timestamps, and stored consumer offsets are not copied",
        "The x-source-offset header contains the original offset."});
  find(deduplicates,
       {"Deduplication keys are not copied, and Warren confirms a duplicate instead of nacking it",
        "Change publishers that rely on the nack. Until a message has moved, its duplicate is accepted."});
  find(
      [](const JsonMap& one) { return deduplicates(one) && has_window(one); },
      {"RabbitMQ ignores x-cache-size and x-cache-ttl on a queue, but Warren then also drops the duplicates of "
       "messages that were already consumed",
       "If publishers reuse a key, as recurring jobs do, remove these arguments or policy keys before the migration."});
  find([](const JsonMap& one) { return flag_of(one, "auto_delete"); },
       {"RabbitMQ deletes an auto-delete queue when its last consumer leaves",
        "Keep one consumer there until the publishers have moved and the queue is empty; otherwise its messages are "
        "lost."});
}

bool allows_everything(const JsonMap& permission, std::string_view kind) {
  return text_of(permission, kind) == ".*" || text_of(permission, kind) == "^.*$";
}

void examine_permissions(const Survey& survey, Findings& findings) {
  const std::string_view user = text_of(survey.user, "name");
  std::set<std::string_view> vhosts;
  for (const JsonValue& queue : list_of(survey.definitions, "queues"))
    vhosts.insert(text_of(fields_of(queue), "vhost"));
  // A link declares each queue to compare it, which needs configure, and write for a dead-letter exchange.
  for (const JsonValue& value : list_of(survey.definitions, "permissions")) {
    const JsonMap& one = fields_of(value);
    const auto is_full = [&one](std::string_view kind) { return allows_everything(one, kind); };
    if (text_of(one, "user") == user && is_full("configure") && is_full("write") && is_full("read"))
      vhosts.erase(text_of(one, "vhost"));
  }
  for (const std::string_view vhost : vhosts)
    findings.push_back({fmt::format("User '{}' does not have full permissions in vhost '{}'", user, vhost),
                        fmt::format("rabbitmqctl set_permissions -p '{}' '{}' '.*' '.*' '.*'", vhost, user), true});
}

void examine_exchanges(const JsonMap& definitions, Findings& findings) {
  const auto find = [&](std::string_view type, Finding finding) {
    find_objects(
        list_of(definitions, "exchanges"), [type](const JsonMap& one) { return text_of(one, "type") == type; },
        std::move(finding), findings);
  };
  find("x-delayed-message", {"Messages in a delayed exchange are moved only when they are due",
                             "--finish fails until the longest delay has passed."});
  find("x-message-deduplication", {"Warren deduplicates in queues, and does not support deduplication exchanges",
                                   "Replace each one with a fanout exchange, and set x-message-deduplication, "
                                   "x-cache-ttl and x-cache-size on its queues.",
                                   true});
  find("x-consistent-hash", {"A consistent-hash exchange keeps routing each key to the same queue only if the queues "
                             "were bound in order of weight and name",
                             "RabbitMQ does not export the binding order. If it was different, move the publishers "
                             "only when these queues are empty."});
}

void examine_plugins(const Survey& survey, Findings& findings) {
  std::set<std::string_view> plugins;
  for (const JsonValue& node : survey.nodes)
    for (const JsonValue& plugin : list_of(fields_of(node), "enabled_plugins"))
      if (plugin.is_string()) plugins.insert(plugin.get_string());
  for (const std::string_view plugin : manage::kBuiltInPlugins) plugins.erase(plugin);
  if (!plugins.empty())
    findings.push_back({fmt::format("Warren does not support these plugins: {}", fmt::join(plugins, ", ")),
                        "Clients and authentication methods that depend on them must be changed or stay on RabbitMQ."});
}

// Shovels and other plugins have direct connections.
bool is_of_client(const JsonMap& connection) {
  const std::string_view protocol = text_of(connection, "protocol");
  return lacks_details(connection) || (!protocol.empty() && !protocol.starts_with("Direct"));
}

// Returns the protocol or mechanism that the client uses and Warren lacks, or an empty string.
std::string lacking_for(const JsonMap& connection) {
  if (!is_of_client(connection) || lacks_details(connection)) return {};
  const std::string_view protocol = text_of(connection, "protocol");
  const std::string_view mechanism = text_of(connection, "auth_mechanism");
  if (!protocol.starts_with("AMQP 0-")) return fmt::format("the protocol {}", protocol);
  constexpr std::string_view kMechanisms[] = {"PLAIN", "AMQPLAIN", "EXTERNAL", "RABBIT-CR-DEMO", ""};
  return std::ranges::count(kMechanisms, mechanism) == 0 ? fmt::format("the authentication mechanism {}", mechanism)
                                                         : "";
}

// RabbitMQ does not say which backend has accepted a client, so only a Warren without any is sure to refuse it.
void examine_external_users(const Survey& survey, bool has_external_backend, Findings& findings) {
  std::map<std::string_view, bool> has_password;
  for (const JsonValue& user : list_of(survey.definitions, "users"))
    has_password[text_of(fields_of(user), "name")] = !text_of(fields_of(user), "password_hash").empty();
  const auto is_external = [&](const JsonMap& connection) {
    const auto user = has_password.find(text_of(connection, "user"));
    const bool may_use_certificate = lacks_details(connection) || text_of(connection, "auth_mechanism") == "EXTERNAL";
    return is_of_client(connection) && (user == has_password.end() || (!user->second && !may_use_certificate));
  };
  find_objects(
      survey.connections, is_external,
      {"Clients authenticate with LDAP, OAuth 2 or another backend",
       has_external_backend ? "Test one of these logins on Warren with 'warrenctl explain_login'."
                            : "Copy auth_backends and the backend settings to all Warren nodes, and restart them.",
       !has_external_backend},
      findings);
}

void examine_clients(const Survey& survey, Findings& findings) {
  std::set<std::string> lacking;
  for (const JsonValue& one : survey.connections) lacking.insert(lacking_for(fields_of(one)));
  lacking.erase("");
  for (const std::string& what : lacking)
    find_objects(
        survey.connections, [&](const JsonMap& one) { return lacking_for(one) == what; },
        {printable_text(fmt::format("Clients use {}, which Warren does not support", what)),
         "Change these clients first, or leave their vhosts on RabbitMQ.", true},
        findings);
}

void examine_availability(const Survey& survey, Findings& findings) {
  if (const std::vector<std::string> nodes = down_nodes(survey.nodes); !nodes.empty())
    findings.push_back({printable_text(fmt::format("These RabbitMQ nodes are down: {}", fmt::join(nodes, ", "))),
                        "Start them, or remove them with 'rabbitmqctl forget_cluster_node', which deletes the messages "
                        "that only they store. Until then, --finish fails.",
                        true});
  find_objects(
      survey.queues, [](const JsonMap& one) { return !is_skipped_queue(one) && is_unavailable_queue(one); },
      {"These queues are unavailable, so their messages cannot be counted or moved",
       "Start the RabbitMQ nodes that host them. Until then, --finish fails.", true},
      findings);
}

// Reports the checks that are impossible without statistics. If they are enabled, a connection usually lacks them only
// for its first seconds, which must not fail the check.
void examine_statistics(const Survey& survey, Findings& findings) {
  find_objects(survey.connections, lacks_details,
               {"RabbitMQ has no statistics for these connections, so their protocols and authentication mechanisms "
                "were not checked",
                "Run 'rabbitmqctl list_connections name protocol auth_mechanism'. Warren supports only AMQP 0-9-1.",
                !survey.has_statistics()},
               findings);
  if (survey.has_statistics()) return;
  findings.push_back({"RabbitMQ's statistics are disabled, so its plugins were not checked",
                      "Run 'rabbitmq-plugins list --enabled', and check that Warren supports the features you use."});
  find_objects(
      list_of(survey.definitions, "exchanges"),
      [](const JsonMap& one) { return text_of(one, "type") == "x-delayed-message"; },
      {"Without statistics, the messages in these delayed exchanges cannot be counted on every node",
       "Enable RabbitMQ's statistics, or wait until the longest delay has passed and use --finish --force.", true},
      findings);
}

void examine_cluster_defaults(const Survey& survey, Findings& findings) {
  if (survey.nodes.size() < 2) return;
  findings.push_back({"Replicated queues fail over when a node is unresponsive for 0.6 s, not after net_ticktime",
                      "Raise cluster_down_after if your nodes or your network can pause for that long."});
  findings.push_back(
      {survey.nodes.size() == 2 ? "In a network partition both nodes continue, and they rejoin automatically"
                                : "In a network partition only the majority fails over, and nodes rejoin automatically",
       "The modes ignore and autoheal behave like this too. pause_minority pauses a node only after about a minute."});
  findings.push_back(
      {"Traffic between nodes is encrypted", "To save CPU time on a trusted network, set cluster.encryption = false."});
  findings.push_back({"forget_cluster_node and other commands refuse to destroy messages",
                      "Add --accept-loss to scripts that are meant to do that."});
}

void examine_queue_defaults(const Survey& survey, Findings& findings) {
  find_objects(
      survey.queues,
      [](const JsonMap& one) {
        const JsonMap& policy = map_of(one, "effective_policy_definition");
        return !is_skipped_queue(one) && declared_type(one) == "classic" && policy.contains("ha-mode") &&
               !policy.contains("ha-promote-on-failure");
      },
      {"After a failure, a mirror that is not synchronized is not promoted",
       "The queue then waits for its node, so set ha-sync-mode to automatic. To prefer availability to messages, set "
       "ha-promote-on-failure to always."},
      findings);
  find_objects(
      survey.queues,
      [](const JsonMap& one) {
        return flag_of(one, "durable") && has_setting(one, "dead-letter-exchange") &&
               !has_setting(one, "dead-letter-strategy");
      },
      {"Persistent dead letters wait for a full or unavailable target instead of being dropped, and can fill the disk",
       "Alert on rabbitmq_queue_dead_letters, or set dead-letter-strategy to at-most-once."},
      findings);
  find_objects(
      survey.queues, [](const JsonMap& one) { return has_setting(one, "queue-mode"); },
      {"The queue mode has no effect, because all queues page their backlog to disk", "Lazy queues need no change."},
      findings);
}

void examine_access_defaults(const JsonMap& definitions, Findings& findings) {
  const auto is_restricted = [](const JsonValue& value) {
    const auto is_full = [&](std::string_view kind) { return allows_everything(fields_of(value), kind); };
    return !is_full("configure") && !is_full("write") && !is_full("read");
  };
  if (std::ranges::any_of(list_of(definitions, "permissions"), is_restricted))
    findings.push_back(
        {"A passive declaration requires some permission on the queue or exchange",
         "Grant it to users with restricted permissions, or set passive_declare_needs_permission = false."});
  if (!list_of(definitions, "topic_permissions").empty())
    findings.push_back(
        {"Topic permissions also apply to dead letter exchanges, alternate exchanges and exchange bindings",
         "Use a permitted x-dead-letter-routing-key, or let an administrator declare them."});
}

// `copied`: the definitions that RabbitMQ lacks.
void examine_returning_policies(const JsonMap& copied, Findings& findings) {
  for (const std::string_view key : kOwnPolicyKeys) {
    // Operator policies are parameters.
    const auto has_key = [key](const JsonMap& one) {
      return map_of(one, "definition").contains(key) || map_of(map_of(one, "value"), "definition").contains(key);
    };
    for (const std::string_view list : {"policies", "parameters"})
      find_objects(list_of(copied, list), has_key,
                   {fmt::format("RabbitMQ does not support the key {}, so these policies are copied without it", key),
                    "A policy with no other keys is skipped."},
                   findings);
  }
}

bool limits_connections(const JsonMap& limits) {
  return integer_of(limits, "max-connections").value_or(-1) >= 0 ||
         integer_of(limits, "max-channels").value_or(-1) >= 0;
}

}  // namespace

Findings findings_of(const Survey& survey, bool has_external_backend) {
  Findings findings;
  examine_availability(survey, findings);
  examine_statistics(survey, findings);
  examine_permissions(survey, findings);
  examine_queues(survey, findings);
  examine_exchanges(survey.definitions, findings);
  if (JsonMap parameters{{"parameters", list_of(survey.definitions, "parameters")}};
      const std::size_t links = remove_links(parameters))
    findings.push_back({fmt::format("Shovels and federation upstreams ({}) stay on RabbitMQ until --finish", links),
                        "Stop RabbitMQ right after --finish. Update URIs that point to its hosts, and copy the "
                        "certificate files they refer to. On Warren, a URI without a host gets full permissions."});
  examine_plugins(survey, findings);
  examine_clients(survey, findings);
  examine_external_users(survey, has_external_backend, findings);
  return findings;
}

Findings changed_defaults_of(const Survey& survey) {
  if (survey.is_warren()) return {};
  Findings findings;
  examine_cluster_defaults(survey, findings);
  examine_queue_defaults(survey, findings);
  examine_access_defaults(survey.definitions, findings);
  if (survey.version() < "4")
    findings.push_back({"The default memory watermark is 0.6 of the host's memory, not 0.4",
                        "Set vm_memory_high_watermark.relative = 0.4 if other programs share the host."});
  if (!listeners_of(survey.overview, "http/prometheus", {}).empty())
    findings.push_back({"Metrics are served only to localhost until they are configured",
                        "Enable the plugin rabbitmq_prometheus on Warren too, or set prometheus.tcp.port."});
  return findings;
}

Findings findings_of_return(const Survey& survey, const JsonMap& present, const JsonMap& copied) {
  Findings findings;
  std::set<std::string_view> types;
  for (const JsonValue& type : list_of(survey.overview, "exchange_types"))
    types.insert(text_of(fields_of(type), "name"));
  find_objects(
      list_of(present, "exchanges"), [&types](const JsonMap& one) { return !types.contains(text_of(one, "type")); },
      {"RabbitMQ does not support the type of these exchanges", "Enable the plugin for that exchange type on RabbitMQ.",
       true},
      findings);
  if (!survey.is_warren()) {
    examine_returning_policies(copied, findings);
    find_objects(
        list_of(present, "queues"), [](const JsonMap& one) { return one.contains("partitions"); },
        {"A partitioned queue becomes one queue",
         "On RabbitMQ, per-key ordering is preserved only with a single consumer."},
        findings);
    find_objects(list_of(present, "queues"), deduplicates,
                 {"RabbitMQ deduplicates only with a plugin, and not in mirrored or quorum queues",
                  "Make the consumers of these queues tolerate duplicates."},
                 findings);
  }
  find_objects(
      list_of(copied, "users"), [](const JsonMap&) { return true; },
      {"These users will be copied to RabbitMQ, with their tags and permissions",
       "To keep a user from being copied, delete it on Warren first."},
      findings);
  findings.push_back(
      {"Moved messages are published through the default exchange, and shovels and upstreams are not copied",
       "The x-original-exchange and x-original-routing-key headers contain the original values."});
  return findings;
}

Findings conflicts_of(const Survey& survey, const JsonMap& present, bool allows_conversion) {
  std::map<std::string, const JsonMap*> here;
  for (const JsonValue& queue : list_of(present, "queues")) here[identity_of(fields_of(queue))] = &fields_of(queue);
  const auto kind_of = [allows_conversion](const JsonMap& queue) {
    const std::string_view type = declared_type(queue);
    return std::tuple(allows_conversion && type == "quorum" ? "classic" : type, flag_of(queue, "auto_delete"),
                      flag_of(queue, "durable"));
  };
  const auto differs = [&](const JsonMap& one) {
    const auto found = here.find(identity_of(one));
    return !is_skipped_queue(one) && found != here.end() && kind_of(one) != kind_of(*found->second);
  };
  Findings findings;
  find_objects(survey.queues, differs,
               {"Warren already has a queue of the same name with a different type or lifetime",
                "Drain and delete one of the two queues first.", true},
               findings);
  return findings;
}

std::set<std::string> limited_vhosts(const Survey& survey, const std::vector<std::string>& vhosts) {
  for (const JsonValue& value : list_of(survey.definitions, "users"))
    if (const JsonMap& user = fields_of(value);
        text_of(user, "name") == text_of(survey.user, "name") && limits_connections(map_of(user, "limits")))
      return {vhosts.begin(), vhosts.end()};
  std::set<std::string> limited;
  for (const JsonValue& value : list_of(survey.definitions, "parameters")) {
    const JsonMap& one = fields_of(value);
    if (text_of(one, "component") == "vhost-limits" && limits_connections(map_of(one, "value")) &&
        std::ranges::count(vhosts, text_of(one, "vhost")) != 0)
      limited.emplace(text_of(one, "vhost"));
  }
  return limited;
}

}  // namespace warren::ctl
