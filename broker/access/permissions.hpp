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

// Checks a local user's permissions in one vhost. Their regular expressions are compiled on first use and after a
// change; base/regex neither throws nor hangs, and an invalid expression allows nothing. For a user with full
// permissions, which is the common case, a check only compares catalog versions.
class UserPermissions {
 public:
  // Whether the user has this permission on the named resource. `user` is the name of a local user. Requires: the same
  // user and vhost in every call.
  bool is_allowed(const broker::Catalog& catalog, VhostId vhost, std::string_view user, Permission right,
                  std::string_view name);

 private:
  struct Rule {
    std::string text;
    std::optional<Regex> pattern;  // the compiled `text`; nullopt if it is invalid, which allows nothing
    bool is_parsed = false;        // whether `text` has been compiled
    std::string last_name;
    bool last_result = false;
  };
  static constexpr std::size_t kPermissions = 3;

  void update_rules(const broker::Catalog& catalog, VhostId vhost, std::string_view user);
  static bool rule_allows(Rule& rule, std::string_view name);

  broker::CatalogVersion catalog_version_;  // version of the catalog at the last lookup
  bool allows_all_ = false;
  // The rule for each Permission; null if everything or nothing is allowed.
  std::unique_ptr<std::array<Rule, kPermissions>> rules_;
};

}  // namespace warren::access
