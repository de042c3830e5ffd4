#include "broker/access/scopes.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/limits.hpp"
#include "base/work_budget.hpp"

namespace warren::access {
namespace {

// The longest name, with a wildcard around each byte.
constexpr std::size_t kSymbolsMax = 2 * limits::kShortStringBytesMax + 1;
// The work of trying one scope.
constexpr std::uint64_t kScopeUnits = 3;

std::optional<unsigned char> escaped_byte(std::string_view escape) {
  unsigned char byte = 0;
  if (escape.size() < 3 || std::from_chars(&escape[1], escape.data() + 3, byte, 16).ptr != escape.data() + 3)
    return std::nullopt;
  return byte;
}

}  // namespace

std::optional<Wildcard> Wildcard::parse(std::string_view text, const FindClaim& find_claim) {
  Wildcard pattern;
  std::u16string& symbols = pattern.symbols_;
  while (!text.empty() && symbols.size() <= kSymbolsMax) {
    const std::size_t variable_end = text.starts_with('{') ? text.substr(0, kSymbolsMax).find('}') : text.npos;
    const std::string_view variable = variable_end == text.npos ? std::string_view() : text.substr(1, variable_end - 1);
    if (variable == "vhost") {
      symbols += kVhost;
      text.remove_prefix(variable_end + 1);
    } else if (!variable.empty()) {
      // Without a value, "{team}*" would match every name.
      const std::optional<std::string_view> claim = find_claim(variable);
      if (!claim || claim->empty()) return std::nullopt;
      for (const char byte : claim->substr(0, kSymbolsMax + 1)) symbols += static_cast<unsigned char>(byte);
      text.remove_prefix(variable_end + 1);
    } else if (text.starts_with('%')) {
      const std::optional<unsigned char> byte = escaped_byte(text);
      if (!byte) return std::nullopt;
      symbols += *byte;
      text.remove_prefix(3);
    } else {
      symbols += text.front() == '*' ? kAnyText : static_cast<unsigned char>(text.front());
      text.remove_prefix(1);
    }
  }
  if (symbols.size() > kSymbolsMax) return std::nullopt;
  return pattern;
}

// After a mismatch only the last wildcard needs to take more of the name, so the work is at most quadratic.
bool Wildcard::matches(std::string_view name, std::string_view vhost) const {
  std::u16string_view rest = symbols_;
  std::optional<std::pair<std::u16string_view, std::string_view>> after_wildcard;
  while (!rest.empty() || !name.empty()) {
    if (rest.starts_with(kAnyText)) {
      rest.remove_prefix(1);
      if (rest.empty()) return true;
      after_wildcard = {rest, name};
    } else if (rest.starts_with(kVhost) && name.starts_with(vhost)) {
      rest.remove_prefix(1);
      name.remove_prefix(vhost.size());
    } else if (!name.empty() && rest.starts_with(static_cast<unsigned char>(name.front()))) {
      rest.remove_prefix(1);
      name.remove_prefix(1);
    } else if (after_wildcard && !after_wildcard->second.empty()) {
      after_wildcard->second.remove_prefix(1);
      std::tie(rest, name) = *after_wildcard;
    } else {
      return false;
    }
  }
  return true;
}

bool Scopes::add(std::string_view scope, const Wildcard::FindClaim& find_claim) {
  const std::size_t colon = scope.find(':');
  const std::optional<Permission> permission = permission_named(scope.substr(0, colon));
  const auto slashes = std::ranges::count(scope, '/');
  if (!permission || colon == scope.npos || slashes < 1 || slashes > 2) return false;
  std::vector<Wildcard> parts;
  for (std::size_t begin = colon + 1; begin <= scope.size();) {
    const std::size_t end = std::min(scope.find('/', begin), scope.size());
    std::optional<Wildcard> part = Wildcard::parse(scope.substr(begin, end - begin), find_claim);
    if (!part) return false;
    parts.push_back(*std::move(part));
    begin = end + 1;
  }
  Scope& added = scopes_.emplace_back(Scope{*permission, std::move(parts[0]), std::move(parts[1]), std::nullopt});
  if (parts.size() == 3) added.routing_key = std::move(parts[2]);
  return true;
}

bool Scopes::allow(const Access& access) const {
  WorkBudget::spend_from_all(kScopeUnits * scopes_.size());
  const std::string_view vhost = access.vhost;
  return std::ranges::any_of(scopes_, [&](const Scope& scope) {
    if (access.resource == Resource::vhost) return scope.vhost.matches(vhost, vhost);
    if (scope.permission != access.permission || !scope.vhost.matches(vhost, vhost)) return false;
    if (!scope.name.matches(access.name, vhost)) return false;
    return access.resource != Resource::topic ||
           (scope.routing_key && scope.routing_key->matches(access.routing_key, vhost));
  });
}

bool Scopes::allow_some_name(std::string_view vhost, Permission permission) const {
  return std::ranges::any_of(
      scopes_, [&](const Scope& scope) { return scope.permission == permission && scope.vhost.matches(vhost, vhost); });
}

}  // namespace warren::access
