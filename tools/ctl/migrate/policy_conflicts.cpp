#include "tools/ctl/migrate/policy_conflicts.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>

#include "base/regex.hpp"

namespace warren::ctl {
namespace {

using manage::JsonMap;
using manage::JsonValue;
using manage::list_of;
using manage::map_of;
using manage::text_of;

// The keys for which RabbitMQ 3.13.7 skips a policy.
constexpr std::string_view kNotForClassic[] = {
    "dead-letter-strategy", "delivery-limit",       "initial-cluster-size", "max-age",
    "max-in-memory-bytes",  "max-in-memory-length", "queue-leader-locator", "stream-max-segment-size-bytes",
    "target-group-size"};
constexpr std::string_view kNotForQuorum[] = {"ha-mode",    "initial-cluster-size",
                                              "max-age",    "queue-master-locator",
                                              "queue-mode", "stream-max-segment-size-bytes"};
constexpr std::string_view kNotForStreams[] = {"dead-letter-exchange",
                                               "dead-letter-routing-key",
                                               "dead-letter-strategy",
                                               "delivery-limit",
                                               "expires",
                                               "ha-mode",
                                               "max-in-memory-bytes",
                                               "max-in-memory-length",
                                               "max-length",
                                               "message-ttl",
                                               "overflow",
                                               "queue-master-locator",
                                               "queue-mode",
                                               "target-group-size"};
// The keys that decide which messages a queue keeps.
constexpr std::string_view kRetentionKeys[] = {"dead-letter-exchange",
                                               "dead-letter-routing-key",
                                               "dead-letter-strategy",
                                               "delivery-limit",
                                               "expires",
                                               "ha-mode",
                                               "max-age",
                                               "max-length",
                                               "max-length-bytes",
                                               "message-ttl",
                                               "overflow"};

struct PolicyTarget {
  std::string_view apply_to;
  std::span<const std::string_view> unsupported;
};

PolicyTarget policy_target(const JsonMap& queue) {
  const std::string_view type = text_of(map_of(queue, "arguments"), "x-queue-type");
  if (type == "quorum") return {"quorum_queues", kNotForQuorum};
  if (type == "stream") return {"streams", kNotForStreams};
  return {"classic_queues", kNotForClassic};
}

struct ExportedPolicy {
  std::string_view name;
  std::string_view apply_to;
  std::int64_t priority;
  Regex pattern;
  const JsonMap* definition;  // not null

  bool matches(std::string_view queue, const PolicyTarget& target) const {
    const bool is_for_all = apply_to.empty() || apply_to == "all" || apply_to == "queues";
    return (is_for_all || apply_to == target.apply_to) && pattern.matches(queue);
  }
  bool is_skipped(const PolicyTarget& target) const {
    return std::ranges::any_of(target.unsupported, [this](std::string_view key) { return definition->contains(key); });
  }
  JsonMap retention(const PolicyTarget& target) const {
    JsonMap settings;
    for (const std::string_view key : kRetentionKeys)
      if (definition->contains(key) && std::ranges::count(target.unsupported, key) == 0)
        settings[key] = definition->at(key);
    return settings;
  }
};

// By vhost, and in the order in which they are tried.
std::map<std::string_view, std::vector<ExportedPolicy>> exported_policies(const JsonMap& definitions,
                                                                          bool of_operators) {
  std::map<std::string_view, std::vector<ExportedPolicy>> all;
  for (const JsonValue& value : list_of(definitions, of_operators ? "parameters" : "policies")) {
    const JsonMap& object = fields_of(value);
    if (of_operators && text_of(object, "component") != "operator_policy") continue;
    const JsonMap& policy = of_operators ? map_of(object, "value") : object;
    if (auto pattern = Regex::compile(text_of(policy, "pattern")))
      all[text_of(object, "vhost")].push_back({.name = text_of(object, "name"),
                                               .apply_to = text_of(policy, "apply-to"),
                                               .priority = manage::integer_of(policy, "priority").value_or(0),
                                               .pattern = std::move(*pattern),
                                               .definition = &map_of(policy, "definition")});
  }
  for (auto& [vhost, policies] : all)
    std::ranges::sort(policies, [](const ExportedPolicy& a, const ExportedPolicy& b) {
      return std::tie(b.priority, a.name) < std::tie(a.priority, b.name);
    });
  return all;
}

// Returns the policy that Warren gives to the queue; null: RabbitMQ's has the same effect on its messages.
const ExportedPolicy* conflicting_policy(const std::vector<ExportedPolicy>& policies, const JsonMap& queue,
                                         std::string_view version) {
  const PolicyTarget target = policy_target(queue);
  const auto matches = [&](const ExportedPolicy& one) { return one.matches(text_of(queue, "name"), target); };
  const auto ours = std::ranges::find_if(policies, matches);
  if (ours == policies.end()) return nullptr;
  // Quorum queues have a message TTL since RabbitMQ 3.10.
  const bool lacks_ttl =
      target.apply_to == "quorum_queues" && (version.starts_with("3.8.") || version.starts_with("3.9."));
  if (lacks_ttl && ours->definition->contains("message-ttl")) return &*ours;
  const auto theirs = std::find_if(ours, policies.end(),
                                   [&](const ExportedPolicy& one) { return !one.is_skipped(target) && matches(one); });
  return ours->retention(target) == (theirs == policies.end() ? JsonMap() : theirs->retention(target)) ? nullptr
                                                                                                       : &*ours;
}

}  // namespace

std::vector<Finding> policy_conflicts(const JsonMap& definitions, std::string_view version) {
  std::vector<Finding> findings;
  for (const bool of_operators : {false, true}) {
    auto policies = exported_policies(definitions, of_operators);
    std::set<const ExportedPolicy*> reported;
    for (const JsonValue& value : list_of(definitions, "queues")) {
      const JsonMap& queue = fields_of(value);
      const ExportedPolicy* policy = conflicting_policy(policies[text_of(queue, "vhost")], queue, version);
      if (policy == nullptr || !reported.insert(policy).second) continue;
      findings.push_back(
          {fmt::format("RabbitMQ skips the {}policy '{}' for queues like '{}' in '{}', because it has a key of another "
                       "queue type. Warren applies it",
                       of_operators ? "operator " : "", policy->name, text_of(queue, "name"), text_of(queue, "vhost")),
           "Limit it to the queues that it is meant for, with its pattern or with --apply-to.", true});
    }
  }
  return findings;
}

std::vector<Finding> kept_policy_conflicts(JsonMap definitions, const JsonMap& present, std::string_view version) {
  for (const std::string_view list : {"policies", "parameters"}) definitions[list] = list_of(present, list);
  return policy_conflicts(definitions, version);
}

}  // namespace warren::ctl
