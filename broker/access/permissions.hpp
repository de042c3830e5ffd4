// The permissions of a local user in a vhost.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "base/regex.hpp"
#include "broker/access/access.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::access {

// Compiles the regular expressions of the permission on first use and after a change. base/regex neither throws nor
// hangs; an invalid expression allows nothing. The common case, all permissions, only compares catalog versions.
class UserPermissions {
 public:
  // Whether the user has this permission on the named resource. `user` is the name of a local user. Requires: the same
  // user and vhost in every call.
  bool is_allowed(const broker::Catalog& catalog, VhostId vhost, std::string_view user, Permission right,
                  std::string_view name);

 private:
  struct Rule {
    std::string text;
    std::optional<Regex> pattern;  // none: invalid, allows nothing
    bool is_parsed = false;        // `text` was parsed
    std::string last_name;
    bool last_result = false;
  };
  static constexpr std::size_t kPermissions = 3;

  void update_rules(const broker::Catalog& catalog, VhostId vhost, std::string_view user);
  static bool rule_allows(Rule& rule, std::string_view name);

  broker::CatalogVersion catalog_version_;  // version of the catalog at the last lookup
  bool allows_all_ = false;
  std::unique_ptr<std::array<Rule, kPermissions>> rules_;  // null: everything or nothing is allowed
};

}  // namespace warren::access
