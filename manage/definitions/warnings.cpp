#include "manage/definitions/warnings.hpp"

#include <fmt/core.h>

#include <variant>

namespace warren::manage {

// The value may have passwords.
std::string warning_about(const broker::Command& command) {
  const auto* parameter = std::get_if<broker::SetParameter>(&command);
  if (parameter == nullptr || parameter->component.empty() || parameter->id != 0) return {};
  return fmt::format("the {} '{}' in vhost '{}' is stored, but has no effect: Warren has no such component",
                     parameter->component, parameter->name, parameter->vhost);
}

}  // namespace warren::manage
