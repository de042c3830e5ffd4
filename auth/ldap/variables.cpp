#include "auth/ldap/variables.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/text/words.hpp"
#include "broker/access/topic_permissions.hpp"

namespace warren::auth {
namespace {

// DNs (RFC 4514, 2.4) and filters (RFC 4515, 3) both allow a backslash and two digits for any byte.
void append_escaped(std::string& out, std::string_view text, std::string_view special) {
  for (const char byte : text)
    if (static_cast<unsigned char>(byte) < ' ' || special.find(byte) != special.npos)
      out += fmt::format("\\{:02x}", static_cast<unsigned char>(byte));
    else
      out += byte;
}

void append_in_dn(std::string& out, std::string_view value) {
  // A space is special only at the ends.
  const bool has_outer_space = value.starts_with(' ') || value.ends_with(' ');
  append_escaped(out, value, has_outer_space ? R"("#+,;<=>\ )" : R"("#+,;<=>\)");
}

std::string normal_dn(std::string_view dn) {
  std::string normal;
  bool follows_separator = true;
  for (std::size_t at = 0; at < dn.size(); ++at) {
    const bool is_separator = dn[at] == ',' || dn[at] == '=';
    while (is_separator && normal.ends_with(' ') && !normal.ends_with("\\ ")) normal.pop_back();
    if (dn[at] == ' ' && follows_separator) continue;
    follows_separator = is_separator;
    normal += dn[at];
    if (dn[at] == '\\' && at + 1 < dn.size()) normal += dn[++at];
  }
  return in_lower_case(normal);
}

}  // namespace

bool is_variable(std::string_view name) {
  constexpr std::string_view kNames[] = {"username", "user_dn", "ad_domain",  "ad_user",    "vhost",
                                         "resource", "name",    "permission", "routing_key"};
  return std::ranges::count(kNames, name) != 0;
}

std::optional<std::string_view> find_unknown_variable(std::string_view text) {
  for (std::size_t at = text.find("${"); at != text.npos; at = text.find("${", at + 1))
    if (const std::string_view name = text.substr(at + 2, text.find('}', at) - at - 2); !is_variable(name)) return name;
  return std::nullopt;
}

std::string fill_pattern(std::string_view pattern, const LdapVariables& variables, PatternUse use) {
  const bool is_dn = use == PatternUse::name && pattern.find('=') != pattern.npos;
  std::string filled;
  while (!pattern.empty()) {
    const std::size_t end = pattern.starts_with("${") ? pattern.find('}') : pattern.npos;
    const auto variable = end == pattern.npos ? variables.end() : variables.find(pattern.substr(2, end - 2));
    if (variable == variables.end())
      filled += pattern.front();
    else if (use == PatternUse::regex)
      access::append_quoted(filled, variable->second);
    else if (is_dn && variable->first != "user_dn")
      append_in_dn(filled, variable->second);
    else
      filled += variable->second;
    pattern.remove_prefix(variable == variables.end() ? 1 : end + 1);
  }
  return filled;
}

std::string equality_filter(std::string_view attribute, std::string_view value) {
  std::string filter = fmt::format("({}=", attribute);
  append_escaped(filter, value, R"(*()\)");
  return filter + ')';
}

bool is_attribute_name(std::string_view text) {
  return !text.empty() &&
         in_lower_case(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.;:") == text.npos;
}

bool is_same_dn(std::string_view a, std::string_view b) { return normal_dn(a) == normal_dn(b); }

}  // namespace warren::auth
