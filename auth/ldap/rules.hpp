// How users and their permissions are found in a directory: the keys auth_ldap.* apart from the connection
// (docs/guides/logins.md). A pattern is a text with variables such as ${username}.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/secret.hpp"

namespace warren::auth {

// RFC 4511, 4.5.1.2.
enum class SearchScope : std::uint8_t { base, one_level, subtree };

// A condition, in RabbitMQ's language.
struct LdapQuery {
  // Stands for the text of the pattern, or for all values of an attribute of the entry with that DN.
  struct Operand {
    std::string pattern;
    std::string attribute = {};  // empty: the text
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
    std::optional<SearchScope> nesting = {};  // in which the groups of a member are searched; none: direct members only
  };
  // The first case whose variable has its value decides.
  struct Choice {
    std::vector<std::pair<std::string, std::string>> cases;  // variable and value
    std::vector<LdapQuery> queries;                          // one for each case
  };
  // True if some value of the left operand equals one of the right, or matches it as a regular expression.
  struct Comparison {
    bool is_match;
    Operand left;
    Operand right;
  };

  std::variant<Constant, Combination, Exists, InGroup, Choice, Comparison> form;

  bool is_always_true() const { return std::holds_alternative<Constant>(form) && std::get<Constant>(form).value; }
};

// The identity with which the node searches.
struct SearchAccount {
  enum class Kind : std::uint8_t { as_user, anonymous, service };

  Kind kind = Kind::as_user;
  std::string dn = {};  // of a service, with its password
  Secret password = {};
};

struct LdapRules {
  std::string user_dn_pattern = "${username}";
  std::string user_bind_pattern = {};    // empty: the same
  std::string dn_lookup_attribute = {};  // empty: the pattern gives the DN
  std::string dn_lookup_base = {};
  SearchAccount dn_lookup_account = {};  // as_user: the DN is looked up after the bind, and otherwise before it
  SearchAccount query_account = {};
  std::string group_lookup_base = {};  // empty: dn_lookup_base

  LdapQuery vhost_query = {LdapQuery::Constant{true}};
  LdapQuery resource_query = {LdapQuery::Constant{true}};
  LdapQuery topic_query = {LdapQuery::Constant{true}};
  std::vector<std::pair<std::string, LdapQuery>> tag_queries = {};
};

}  // namespace warren::auth
