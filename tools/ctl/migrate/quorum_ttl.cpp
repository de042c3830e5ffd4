#include "tools/ctl/migrate/quorum_ttl.hpp"

#include <fmt/core.h>

#include "base/regex.hpp"
#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl {
namespace {

bool gives_ttl_to_quorum_queues(const JsonMap& policy) {
  const JsonMap& definition = map_of(policy, "definition");
  const std::string_view apply_to = text_of(policy, "apply-to");
  // With one of the keys of classic queues, Warren skips the policy too.
  return (apply_to.empty() || apply_to == "all" || apply_to == "queues" || apply_to == "quorum_queues") &&
         definition.contains("message-ttl") && !definition.contains("ha-mode") && !definition.contains("queue-mode") &&
         !definition.contains("queue-master-locator");
}

// Returns the name of a quorum queue of the vhost that matches the pattern, or an empty text.
std::string_view find_quorum_queue(const JsonMap& queues, std::string_view vhost, std::string_view pattern) {
  const auto regex = Regex::compile(pattern);
  for (const JsonValue& value : list_of(queues, "queues")) {
    const JsonMap& queue = fields_of(value);
    if (regex && text_of(queue, "vhost") == vhost && text_of(map_of(queue, "arguments"), "x-queue-type") == "quorum" &&
        regex->matches(text_of(queue, "name")))
      return text_of(queue, "name");
  }
  return {};
}

}  // namespace

std::vector<Finding> new_quorum_ttls(const JsonMap& queues, const JsonMap& policies, std::string_view version) {
  std::vector<Finding> findings;
  if (!version.starts_with("3.8.") && !version.starts_with("3.9.")) return findings;
  const auto examine = [&](const JsonMap& named, const JsonMap& policy) {
    if (!gives_ttl_to_quorum_queues(policy)) return;
    const std::string_view vhost = text_of(named, "vhost");
    const std::string_view queue = find_quorum_queue(queues, vhost, text_of(policy, "pattern"));
    if (queue.empty()) return;
    findings.push_back(
        {fmt::format("RabbitMQ {} ignores the policy '{}' for quorum queues such as '{}' in '{}', because it sets "
                     "message-ttl. Warren would apply it",
                     version, text_of(named, "name"), queue, vhost),
         "Narrow the policy's pattern to the intended queues. If it was already copied, change it on Warren too.",
         true});
  };
  for (const JsonValue& policy : list_of(policies, "policies")) examine(fields_of(policy), fields_of(policy));
  for (const JsonValue& parameter : list_of(policies, "parameters"))
    if (text_of(fields_of(parameter), "component") == "operator_policy")
      examine(fields_of(parameter), map_of(fields_of(parameter), "value"));
  return findings;
}

}  // namespace warren::ctl
