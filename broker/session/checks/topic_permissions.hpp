// The permissions of a session's user for the routing keys of topic exchanges (docs/reference/conformance.md, 8.7).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/regex.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/session/checks/permissions.hpp"

namespace warren::broker::session {

struct TopicAccess {
  VhostId vhost;
  std::string_view vhost_name;
  std::string_view user;
  std::string_view exchange;
};

// Caches the last few compiled regular expressions. An invalid expression allows nothing.
class TopicPermissions {
 public:
  // Requires: the same user and vhost in every call; `right` is write or read.
  bool is_allowed(const Catalog& catalog, const TopicAccess& access, Permission right, std::string_view key);

 private:
  struct Rule {
    std::string text;  // with replaced variables
    std::optional<Regex> pattern;
  };
  static constexpr std::size_t kRulesMax = 8;

  const Rule& find_or_add_rule(std::string text);

  std::vector<Rule> rules_;  // the most recently used is last
};

// Replaces {username} and {vhost} in the pattern with text that matches the names literally.
std::string expand_variables(std::string_view pattern, std::string_view user, std::string_view vhost);

}  // namespace warren::broker::session
