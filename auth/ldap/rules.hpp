// The auth_ldap.* settings that say how to find users and their permissions in an LDAP directory
// (docs/guides/logins.md). Connection settings are not included. A pattern is a string with variables such as
// ${username}.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/secret.hpp"

namespace warren::auth {

// The scope of an LDAP search (RFC 4511, 4.5.1.2).
enum class SearchScope : std::uint8_t { base, one_level, subtree };

// A condition in RabbitMQ's LDAP query language.
struct LdapQuery {
  // Either the expanded pattern itself, or all values of `attribute` in the entry whose DN is that pattern.
  struct Operand {
    std::string pattern;
    std::string attribute = {};  // the attribute to read; if empty, the operand is the expanded pattern
  };

  struct Constant {
    bool value;
  };
  struct Combination {
    enum class Kind : std::uint8_t { all, any, none };
    Kind kind;
    std::vector<LdapQuery> parts;
  };
  struct Exists {
    std::string dn_pattern;
  };
  struct InGroup {
    std::string dn_pattern;
    std::string attribute = "member";
    std::optional<SearchScope> nesting = {};  // the search scope for nested groups; nullopt: direct members only
  };
  // Evaluates the query of the first case whose variable equals the given value.
  struct Choice {
    std::vector<std::pair<std::string, std::string>> cases;  // each case's variable name, and the value that selects it
    std::vector<LdapQuery> queries;                          // the query of each case, in the order of `cases`
  };
  // True if any value of the left operand equals a value of the right operand or, if `is_match`, matches it as a
  // regular expression.
  struct Comparison {
    bool is_match;
    Operand left;
    Operand right;
  };

  std::variant<Constant, Combination, Exists, InGroup, Choice, Comparison> form;

  bool is_always_true() const { return std::holds_alternative<Constant>(form) && std::get<Constant>(form).value; }
};

// The LDAP identity that the node binds as for searches.
struct SearchAccount {
  enum class Kind : std::uint8_t { as_user, anonymous, service };

  Kind kind = Kind::as_user;
  std::string dn = {};  // with `password`, the credentials for Kind::service
  Secret password = {};
};

struct LdapRules {
  std::string user_dn_pattern = "${username}";
  std::string user_bind_pattern = {};  // the pattern of the name that a user binds as; if empty, user_dn_pattern
  // The attribute by which a user's DN is looked up; if empty, user_dn_pattern gives the DN.
  std::string dn_lookup_attribute = {};
  std::string dn_lookup_base = {};
  // The identity for the DN lookup, which follows the user's bind for Kind::as_user and otherwise precedes it.
  SearchAccount dn_lookup_account = {};
  SearchAccount query_account = {};
  std::string group_lookup_base = {};  // the base DN of group searches; if empty, dn_lookup_base

  LdapQuery vhost_query = {LdapQuery::Constant{true}};
  LdapQuery resource_query = {LdapQuery::Constant{true}};
  LdapQuery topic_query = {LdapQuery::Constant{true}};
  std::vector<std::pair<std::string, LdapQuery>> tag_queries = {};
};

}  // namespace warren::auth
