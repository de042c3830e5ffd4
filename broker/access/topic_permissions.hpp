// The permissions of a local user for the routing keys of topic exchanges.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/regex.hpp"
#include "broker/access/access.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::access {

// Checks a local user's topic permissions, and caches the last few compiled regular expressions. An invalid expression
// allows nothing.
class TopicPermissions {
 public:
  // Whether the user may use the routing key. `user` is the name of a local user. Requires: `access` is a write or read
  // access to a topic.
  bool is_allowed(const broker::Catalog& catalog, std::string_view user, const Access& access);

 private:
  struct Rule {
    std::string text;  // the pattern after variable expansion
    std::optional<Regex> pattern;
  };
  static constexpr std::size_t kRulesMax = 8;

  const Rule& find_or_add_rule(std::string text);

  std::vector<Rule> rules_;  // the cached expressions, the most recently used last
};

// Whether a local user has a topic permission for this exchange that may refuse some routing key.
bool restricts_topics(const broker::Catalog& catalog, VhostId vhost, std::string_view user, std::string_view exchange,
                      Permission permission);

// Appends the text in a form that a regular expression matches literally.
void append_quoted(std::string& pattern, std::string_view text);

// Replaces {username} and {vhost} in the pattern with text that matches the names literally.
std::string expand_variables(std::string_view pattern, std::string_view user, std::string_view vhost);

}  // namespace warren::access
