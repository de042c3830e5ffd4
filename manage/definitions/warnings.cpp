#include "manage/definitions/warnings.hpp"

#include <fmt/core.h>

#include <variant>

namespace warren::manage {

// Warren has none of the plugins that read the parameters of a vhost. The value may have passwords.
std::string warning_about(const broker::Command& command) {
  const auto* parameter = std::get_if<broker::SetParameter>(&command);
  if (parameter == nullptr || parameter->component.empty()) return {};
  const bool moves_messages = parameter->component == "shovel" || parameter->component.starts_with("federation");
  return fmt::format(
      "the {} '{}' in vhost '{}' is stored, but has no effect: {}", parameter->component, parameter->name,
      parameter->vhost,
      moves_messages ? "Warren runs no shovels and no federation links" : "Warren has no such component");
}

}  // namespace warren::manage
