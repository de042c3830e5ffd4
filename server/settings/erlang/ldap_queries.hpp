// Reads the queries of the backend `ldap`, which are Erlang terms also in rabbitmq.conf (docs/guides/logins.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "logins/ldap/rules.hpp"

namespace warren::server {

// The text is one term, and may end with a full stop. Both return none if any part of it is invalid.
std::optional<logins::LdapQuery> read_ldap_query(std::string_view text);
// A list of {Tag, Query}.
std::optional<std::vector<std::pair<std::string, logins::LdapQuery>>> read_tag_queries(std::string_view text);

}  // namespace warren::server
