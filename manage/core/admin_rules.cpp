#include "manage/core/admin_rules.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/regex.hpp"

namespace warren::manage {
namespace {

bool is_matched_by(std::string_view text, std::string_view pattern) { return Regex::compile(pattern)->matches(text); }

}  // namespace

std::optional<std::string> PasswordRule::check(std::string_view password) const {
  if (kind == Kind::min_length && password.size() < min_length)
    return fmt::format("minimum required password length is {}", min_length);
  if (kind == Kind::pattern && !is_matched_by(password, pattern))
    return "provided password does not match the validator regular expression";
  return std::nullopt;
}

std::vector<broker::Command> VhostDefaults::commands_for(const std::string& vhost) const {
  std::vector<broker::Command> commands;
  const auto matches = [&](const auto& named) { return is_matched_by(vhost, named.second.vhost_pattern); };
  if (const auto first = std::ranges::find_if(limits, matches); first != limits.end())
    commands.emplace_back(broker::SetVhostLimits{vhost, first->second.limits});
  for (const auto& named : policies)
    if (matches(named)) commands.emplace_back(broker::SetPolicy{vhost, named.second.policy});
  return commands;
}

}  // namespace warren::manage
