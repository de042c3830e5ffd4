// Substitutes variables in LDAP patterns. Clients control the values, so each value is escaped for its context.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace warren::auth {

using LdapVariables = std::map<std::string, std::string, std::less<>>;

enum class PatternUse : std::uint8_t {
  text,
  name,  // an entry or account name; a DN if the pattern contains '=', so "${username}@example.org" is not one
  regex,
};

// Whether `name` is a variable that at least one kind of request defines.
bool is_variable(std::string_view name);
// Returns the NAME of the first ${NAME} in `text` that is not a known variable.
std::optional<std::string_view> find_unknown_variable(std::string_view text);

// Replaces each ${NAME} with its escaped value, and leaves unknown variables unchanged. ${user_dn} is not escaped
// within a DN, because it is already a DN.
std::string fill_pattern(std::string_view pattern, const LdapVariables& variables, PatternUse use);

// Returns a search filter for entries whose `attribute` equals `value` (RFC 4515, 3). Requires: is_attribute_name().
std::string equality_filter(std::string_view attribute, std::string_view value);
// Whether `text` is a valid attribute description (RFC 4512, 2.5) or an Active Directory extensible match.
bool is_attribute_name(std::string_view text);

// Compares two DNs as LDAP servers do for the usual attributes: ignoring case, and spaces around separators.
bool is_same_dn(std::string_view a, std::string_view b);

}  // namespace warren::auth
