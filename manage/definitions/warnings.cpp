#include "manage/definitions/warnings.hpp"

#include <fmt/core.h>

#include <variant>

#include "broker/catalog/policies/policy_checks.hpp"

namespace warren::manage {

// Warren has none of the plugins that read the parameters of a vhost. The value may have passwords.
std::string warning_about(const broker::Command& command) {
  if (const auto* set = std::get_if<broker::SetPolicy>(&command)) {
    const std::string_view key = broker::federation_key(set->policy);
    if (key.empty()) return {};
    return fmt::format(
        "the key {} of policy '{}' in vhost '{}' is stored, but has no effect: Warren runs no federation links", key,
        set->policy.name, set->vhost);
  }
  const auto* parameter = std::get_if<broker::SetParameter>(&command);
  if (parameter == nullptr || parameter->component.empty()) return {};
  const bool moves_messages = parameter->component == "shovel" || parameter->component.starts_with("federation");
  return fmt::format(
      "the {} '{}' in vhost '{}' is stored, but has no effect: {}", parameter->component, parameter->name,
      parameter->vhost,
      moves_messages ? "Warren runs no shovels and no federation links" : "Warren has no such component");
}

}  // namespace warren::manage
