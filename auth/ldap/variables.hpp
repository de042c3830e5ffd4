// Fills the variables of patterns. Clients choose their values, so each is escaped for its place.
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
  name,  // of an entry or an account. It is a DN if the pattern has a '='; "${username}@example.org" is none
  regex,
};

// Whether some request has a variable of this name.
bool is_variable(std::string_view name);
// Returns the first NAME of a ${NAME} in the text that is no variable.
std::optional<std::string_view> find_unknown_variable(std::string_view text);

// Replaces each ${NAME}. An unknown variable stays as it is. ${user_dn} is not escaped within a DN, because it is one.
std::string fill_pattern(std::string_view pattern, const LdapVariables& variables, PatternUse use);

// Returns a search filter for entries with this value (RFC 4515, 3). Requires: is_attribute_name().
std::string equality_filter(std::string_view attribute, std::string_view value);
// RFC 4512, 2.5, and the extensible matches of Active Directory.
bool is_attribute_name(std::string_view text);

// Compares as directories do with the usual attributes: without case, and without spaces around separators.
bool is_same_dn(std::string_view a, std::string_view b);

}  // namespace warren::auth
