// Node settings that restrict the definitions made by operators, or supply defaults for them.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/access/login.hpp"
#include "broker/definitions/commands.hpp"
#include "manage/core/platform.hpp"

namespace warren::manage {

// The requirement for new passwords (credential_validator.*). A password given as a hash cannot be checked.
struct PasswordRule {
  enum class Kind : std::uint8_t { none, min_length, pattern };

  Kind kind = Kind::none;
  std::size_t min_length = 5;  // the minimum password length in bytes
  std::string pattern = {};    // the regular expression that passwords must match; always valid

  // Returns why the password is rejected, or nullopt if it is accepted.
  std::optional<std::string> check(std::string_view password) const;
};

// The limits and policies that a new vhost receives (default_limits.* and default_policies.*). All patterns are valid
// regular expressions.
struct VhostDefaults {
  struct Limits {
    std::string vhost_pattern = {};
    broker::VhostLimits limits = {};
  };
  struct Policy {
    std::string vhost_pattern = {};
    broker::PolicyDefinition policy = {};
  };

  // Both maps are keyed by the name in the settings. The first matching limits and all matching policies apply.
  std::map<std::string, Limits, std::less<>> limits = {};
  std::map<std::string, Policy, std::less<>> policies = {};

  // Returns the commands that apply the defaults to a newly created vhost.
  std::vector<broker::Command> commands_for(const std::string& vhost) const;
};

struct AdminRules {
  PasswordRule passwords = {};
  VhostDefaults new_vhosts = {};
  // Whether the HTTP API refuses changes to operator policies and to queue members, even from administrators
  // (management.restrictions.*).
  bool locks_operator_policies = false;
  bool locks_members = false;
  access::LoginRules logins = {};  // a copy of the clients' login rules, for operations that test authentication
  Platform platform = {};          // how the node was started, which determines the fixes that doctor suggests
};

// The rules of a node that configures none of these settings.
inline const AdminRules kNoAdminRules;

}  // namespace warren::manage
