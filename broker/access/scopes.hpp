// The permissions in the scopes of an OAuth 2 token (docs/guides/logins.md).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/access/access.hpp"

namespace warren::access {

// A pattern for a whole name, in which only '*' is special.
class Wildcard {
 public:
  // Returns the value of a claim, or nullopt if the token contains no such claim.
  using FindClaim = std::function<std::optional<std::string_view>(std::string_view name)>;

  // Parses a pattern: decodes each %XX and replaces each {CLAIM} with its value, neither of which can produce a
  // wildcard. {vhost} stands for the vhost that is passed to matches(). Returns nullopt if an escape is invalid, a
  // claim is missing or empty, or the result is too long to match any name.
  static std::optional<Wildcard> parse(std::string_view text, const FindClaim& find_claim);

  bool matches(std::string_view name, std::string_view vhost) const;

 private:
  // The symbols for '*' and {vhost} in a parsed pattern. Their values are above those of all bytes.
  static constexpr char16_t kAnyText = 256;
  static constexpr char16_t kVhost = 257;

  std::u16string symbols_;  // the parsed pattern: literal bytes, kAnyText and kVhost
};

// The permissions of a token, from scopes such as "read:VHOST/NAME" and "write:VHOST/EXCHANGE/KEY". Scopes are
// additive.
class Scopes {
 public:
  // Adds a scope without its prefix. Returns false and adds nothing if it is not a permission, or if
  // Wildcard::parse() refuses one of its parts.
  bool add(std::string_view scope, const Wildcard::FindClaim& find_claim);

  // Whether the scopes allow the access. Any scope for a vhost allows opening that vhost. A topic needs a scope with a
  // routing key. The work counts against all budgets of the thread.
  bool allow(const Access& access) const;
  // Whether some scope grants this permission in the vhost.
  bool allow_some_name(std::string_view vhost, Permission permission) const;

 private:
  struct Scope {
    Permission permission;
    Wildcard vhost;
    Wildcard name;
    std::optional<Wildcard> routing_key;
  };

  std::vector<Scope> scopes_;
};

}  // namespace warren::access
