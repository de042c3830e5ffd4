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

// The text is one term, and may end with a full stop. An error names the innermost part that is invalid.
Result<auth::LdapQuery, std::string> read_ldap_query(std::string_view text);
// A list of {Tag, Query}.
Result<TagQueries, std::string> read_tag_queries(std::string_view text);

}  // namespace warren::server
