#include "auth/oauth/token.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "auth/oauth/provider.hpp"
#include "base/base64.hpp"
#include "base/limits.hpp"
#include "base/text/json.hpp"
#include "base/text/words.hpp"
#include "broker/access/scopes.hpp"

namespace warren::auth {
namespace {

// The clock of the provider may be ahead of the node's.
constexpr WallMs kClockSlack_ms = 60'000;
// Each check of a permission visits all of them.
constexpr std::size_t kPermissionScopesMax = 2048;
// Keycloak has further scopes in the tokens of its authorization services.
constexpr std::string_view kStandardScopeClaims[] = {"scope", "authorization.permissions.scopes"};

using ScopeSet = std::set<std::string, std::less<>>;

std::optional<JsonMap> object_in(std::string_view encoded) {
  const std::optional<std::string> text = decode_base64url(encoded);
  if (!text) return std::nullopt;
  Result<JsonValue, std::string> value = read_json(*text);
  if (!value || !value->is_object()) return std::nullopt;
  return std::move(value->get_object());
}

std::string shown_claim(const JsonMap& claims, std::string_view name) {
  const JsonValue* value = claims.if_contains(name);
  return value == nullptr ? "missing" : fmt::format("{:.200}", to_json(*value));
}

// ---- validity ----

// A time is a number of seconds, and may have a fraction (RFC 7519, 2).
std::optional<WallMs> time_in(const JsonValue& value) {
  constexpr double kLatest_ms = 1e15;
  if (!value.is_number()) return std::nullopt;
  return static_cast<WallMs>(std::clamp(value.to_number<double>() * 1000, 0.0, kLatest_ms));
}

// Returns the end of the token.
Result<WallMs, std::string> check_times(const JsonMap& claims, const TokenRules& rules, WallMs now) {
  if (const JsonValue* claim = claims.if_contains("nbf")) {
    const std::optional<WallMs> begin = time_in(*claim);
    if (!begin) return fmt::format("the claim 'nbf' is {}, but must be a timestamp", shown_claim(claims, "nbf"));
    if (*begin > now + kClockSlack_ms)
      return fmt::format("the token is not valid for another {} s", (*begin - now) / 1000);
  }
  const JsonValue* claim = claims.if_contains("exp");
  if (claim == nullptr && !rules.requires_end) return kNever;
  const std::optional<WallMs> end = claim == nullptr ? std::nullopt : time_in(*claim);
  if (!end) return fmt::format("the claim 'exp' is {}, but must be a timestamp", shown_claim(claims, "exp"));
  if (*end <= now) return fmt::format("the token expired {} s ago", (now - *end) / 1000);
  return *end;
}

bool has_audience(const JsonMap& claims, std::string_view audience) {
  const auto is_it = [audience](const JsonValue& one) { return one.is_string() && one.get_string() == audience; };
  const JsonValue* claim = claims.if_contains("aud");
  return claim != nullptr && (claim->is_array() ? std::ranges::any_of(claim->get_array(), is_it) : is_it(*claim));
}

std::string_view name_in(const JsonMap& claims, const TokenRules& rules, Trace& trace) {
  std::vector<std::string_view> candidates(rules.name_claims.begin(), rules.name_claims.end());
  candidates.insert(candidates.end(), {"sub", "client_id"});
  for (const std::string_view claim : candidates)
    if (const std::string_view name = text_of(claims, claim); !name.empty()) {
      trace.add("the user name is taken from the claim '{}'", claim);
      return name;
    }
  return {};
}

// ---- scopes ----

// Collects the scopes of a token as it has them: with their prefixes, and as aliases.
class ScopeFinder {
 public:
  ScopeFinder(const TokenRules& rules, std::string_view prefix) : rules_(rules), prefix_(prefix) {}

  // The name of a claim may have dots too, as in "https://example.org/roles". A list stands for each of its items.
  void add_at(const JsonValue& value, std::string_view path) {
    if (const JsonList* list = value.if_array())
      for (const JsonValue& item : *list) add_at(item, path);
    const JsonMap* object = value.if_object();
    if (object == nullptr) return;
    if (const JsonValue* whole = object->if_contains(path)) return add_claim(*whole);
    for (std::size_t dot = path.find('.'); dot != path.npos; dot = path.find('.', dot + 1))
      if (const JsonValue* inner = object->if_contains(path.substr(0, dot)))
        return add_at(*inner, path.substr(dot + 1));
  }

  ScopeSet take_with_aliases(Trace& trace) {
    ScopeSet all = found_;
    for (const std::string& scope : found_)
      if (const auto alias = rules_.aliases.find(scope); alias != rules_.aliases.end()) {
        trace.add("alias '{}' stands for {}", scope, fmt::join(alias->second, " "));
        if (!scope.starts_with(prefix_)) all.erase(scope);
        all.insert(alias->second.begin(), alias->second.end());
      }
    return all;
  }

 private:
  // A map has the scopes by resource server, without their prefix.
  void add_claim(const JsonValue& claim) {
    const JsonMap* by_server = claim.if_object();
    if (by_server == nullptr) return add_scopes(claim, {});
    if (const JsonValue* own = by_server->if_contains(rules_.resource_server_id)) add_scopes(*own, prefix_);
  }

  void add_scopes(const JsonValue& value, std::string_view prefix) {
    if (value.is_string())
      for (const std::string_view word : words_of(value.get_string())) found_.insert(std::string(prefix).append(word));
    if (const JsonList* list = value.if_array())
      for (const JsonValue& item : *list)
        if (item.is_string()) found_.insert(std::string(prefix).append(std::string_view(item.get_string())));
  }

  const TokenRules& rules_;
  const std::string_view prefix_;
  ScopeSet found_;
};

// Sets the tags and the scopes of the user.
Result<Done, std::string> read_scopes(const JsonValue& claims, const TokenRules& rules, access::Identity& user,
                                      Trace& trace) {
  constexpr std::string_view kTag = "tag:";
  const std::string prefix = rules.scope_prefix.value_or(rules.resource_server_id + '.');
  ScopeFinder finder(rules, prefix);
  for (const std::string_view path : kStandardScopeClaims) finder.add_at(claims, path);
  for (const std::string& path : rules.scope_claims) finder.add_at(claims, path);
  std::string unusable_claim;  // that the current scope refers to
  const access::Wildcard::FindClaim find_claim = [&](std::string_view name) -> std::optional<std::string_view> {
    if (const std::string_view value = text_of(claims.get_object(), name); !value.empty()) return value;
    unusable_claim = name;
    return std::nullopt;
  };
  auto scopes = std::make_shared<access::Scopes>();
  std::size_t permissions = 0;
  for (const std::string& whole : finder.take_with_aliases(trace)) {
    const std::string_view scope = std::string_view(whole).substr(std::min(prefix.size(), whole.size()));
    if (!whole.starts_with(prefix)) {
      trace.add("scope '{:.255}' is ignored: it does not begin with '{}'", whole, prefix);
    } else if (scope.starts_with(kTag) && scope.size() <= kTag.size() + limits::kShortStringBytesMax) {
      trace.add("scope '{}' grants a tag", whole);
      user.tags.emplace_back(scope.substr(kTag.size()));
    } else if (scopes->add(scope, find_claim)) {
      trace.add("scope '{}' grants a permission", whole);
      ++permissions;
    } else if (!unusable_claim.empty()) {
      trace.add("scope '{:.255}' is ignored: the claim '{}' is missing, empty or not a string", whole, unusable_claim);
      unusable_claim.clear();
    } else {
      trace.add("scope '{:.255}' is ignored: it is neither tag:NAME nor PERMISSION:VHOST/NAME[/KEY]", whole);
    }
    if (permissions > kPermissionScopesMax || user.tags.size() > limits::kUserTagsMax)
      return fmt::format("the token has more than {} permissions or {} tags", kPermissionScopesMax,
                         limits::kUserTagsMax);
  }
  if (permissions == 0 && user.tags.empty())
    trace.add(
        "no scope grants a permission or a tag; if the scopes are in a claim other than 'scope', set "
        "auth_oauth2.additional_scopes_key to that claim");
  user.scopes = std::move(scopes);
  return Done{};
}

}  // namespace

Result<SignedToken, std::string> split_token(std::string_view text, const TokenRules& rules) {
  if (text.size() > limits::kTokenBytesMax)
    return fmt::format("the token is longer than {} bytes", limits::kTokenBytesMax);
  if (std::ranges::count(text, '.') != 2) return std::string("the token does not have three parts");
  if (text.find_first_of(" \t\r\n") != text.npos)
    return std::string("the token contains whitespace, such as a trailing line break");
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  const std::optional<JsonMap> header = object_in(text.substr(0, first));
  if (!header) return std::string("the token's header is not a JSON object");
  // RFC 7515, 4.1.11.
  if (header->contains("crit"))
    return std::string("the token requires extensions ('crit'), which Warren does not support");
  const std::string_view algorithm = text_of(*header, "alg");
  if (!rules.algorithms.empty() && std::ranges::count(rules.algorithms, algorithm) == 0)
    return fmt::format("the algorithm '{:.20}' is not in auth_oauth2.algorithms", algorithm);
  return SignedToken{text.substr(0, first), text.substr(first + 1, last - first - 1), text.substr(last + 1),
                     std::string(algorithm),
                     header->contains("kid") ? std::string(text_of(*header, "kid")) : rules.default_key};
}

Result<access::Identity, std::string> read_claims(const SignedToken& token, const TokenRules& rules,
                                                  std::span<const std::string> issuers, WallMs now, Trace& trace) {
  std::optional<JsonMap> decoded = object_in(token.claims);
  if (!decoded) return std::string("the token's claims are not a JSON object");
  const JsonValue value = *std::move(decoded);
  const JsonMap& claims = value.get_object();
  if (trace.is_on()) trace.add("claims: {:.4000}", to_json(value));
  const Result<WallMs, std::string> end = check_times(claims, rules, now);
  if (!end) return end.error();
  const auto is_issuer = [named = text_of(claims, "iss")](const std::string& accepted) {
    return named == accepted || (!named.empty() && named == other_entra_issuer(accepted));
  };
  if (!issuers.empty() && std::ranges::none_of(issuers, is_issuer))
    return fmt::format("the token's issuer is {}, but must be '{}' (auth_oauth2.accepted_issuers)",
                       shown_claim(claims, "iss"), fmt::join(issuers, "' or '"));
  if (rules.verifies_audience && !has_audience(claims, rules.resource_server_id))
    return fmt::format("the token's audience is {}, but must include '{}' (auth_oauth2.resource_server_id)",
                       shown_claim(claims, "aud"), rules.resource_server_id);
  access::Identity user{.name = std::string(name_in(claims, rules, trace)), .ends_at_ms = *end};
  if (user.name.size() > limits::kExternalNameBytesMax)
    return fmt::format("the user name in the token is longer than {} bytes", limits::kExternalNameBytesMax);
  if (const auto read = read_scopes(value, rules, user, trace); !read) return read.error();
  return user;
}

}  // namespace warren::auth
