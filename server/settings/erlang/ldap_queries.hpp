// Reads the queries of the backend `ldap`, which are Erlang terms also in rabbitmq.conf (docs/guides/logins.md).
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/ldap/rules.hpp"
#include "base/result.hpp"

namespace warren::server {

using TagQueries = std::vector<std::pair<std::string, auth::LdapQuery>>;

// Parses an LDAP query written as one Erlang term, optionally followed by a full stop. An error names the innermost
// invalid part.
Result<auth::LdapQuery, std::string> read_ldap_query(std::string_view text);
// Parses an Erlang list of {Tag, Query} pairs, each with a user tag and the LDAP query that grants it.
Result<TagQueries, std::string> read_tag_queries(std::string_view text);

}  // namespace warren::server
