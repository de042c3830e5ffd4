#include "auth/oauth/provider.hpp"

#include <fmt/core.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/base64.hpp"
#include "base/text/url.hpp"

namespace warren::auth {
namespace {

std::string challenge_for(const Secret& verifier) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(verifier.reveal().data()), verifier.reveal().size(), digest.data());
  return encode_base64url({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

JsonMap object_or_empty(std::string_view text) {
  Result<JsonValue, std::string> value = read_json(text);
  return value && value->is_object() ? std::move(value->get_object()) : JsonMap();
}

// Some providers send the number as a text. Zero: unknown.
std::int64_t lifetime_in(const JsonMap& response) {
  std::int64_t seconds = integer_of(response, "expires_in").value_or(0);
  const std::string_view text = text_of(response, "expires_in");
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  return seconds;
}

}  // namespace

// The text goes into the first line of a request as it is.
bool is_http_url(std::string_view text) {
  // Its parts become fields of a request's header, whose length is limited.
  constexpr std::size_t kUrlBytesMax = 8 << 10;
  if (text.size() > kUrlBytesMax) return false;
  const Result<Url, UrlError> url = parse_url(text);
  return url && (url->scheme == "http" || url->scheme == "https") && !url->host.empty() &&
         std::ranges::none_of(text, [](unsigned char byte) { return byte <= ' ' || byte == 0x7f; });
}

std::string shown_url(std::string_view text) {
  const Url url = *parse_url(text);
  return fmt::format("{}://{}{}", url.scheme, url.address, url.path);
}

std::string with_query(std::string_view url, std::string_view fields) {
  if (fields.empty()) return std::string(url);
  return fmt::format("{}{}{}", url, url.find('?') == url.npos ? '?' : '&', fields);
}

Result<ProviderMetadata, std::string> read_provider_metadata(std::string_view text, std::string_view url) {
  const JsonMap fields = object_or_empty(text);
  ProviderMetadata metadata{.issuer = std::string(text_of(fields, "issuer"))};
  if (metadata.issuer.empty()) return std::string("the response is not a JSON object with an 'issuer' field");
  for (const auto& [name, found] : {std::pair{"jwks_uri", &metadata.keys_url},
                                    {"authorization_endpoint", &metadata.authorization_url},
                                    {"token_endpoint", &metadata.token_url},
                                    {"end_session_endpoint", &metadata.end_session_url}}) {
    *found = text_of(fields, name);
    if (!found->empty() && (!is_http_url(*found) || (url.starts_with("https:") && !found->starts_with("https:"))))
      return fmt::format("'{}' is '{:.200}', which is not an HTTPS URL", name, *found);
  }
  return metadata;
}

std::string authorization_url(const ProviderMetadata& provider, const SignOnClient& client,
                              const SignOnAttempt& attempt, std::string_view redirect_uri) {
  std::string fields;
  append_form_field(fields, "response_type", "code");
  append_form_field(fields, "client_id", client.id);
  append_form_field(fields, "redirect_uri", redirect_uri);
  append_form_field(fields, "scope", client.scopes);
  append_form_field(fields, "state", attempt.state);
  append_form_field(fields, "code_challenge", challenge_for(attempt.verifier));
  append_form_field(fields, "code_challenge_method", "S256");
  for (const auto& [name, value] : client.authorization_fields) append_form_field(fields, name, value);
  // The v2 endpoint refuses this field.
  if (!client.resource.empty() && provider.authorization_url.find("/v2.0/") == std::string::npos)
    append_form_field(fields, "resource", client.resource);
  return with_query(provider.authorization_url, fields);
}

Secret token_form(const SignOnClient& client, const JsonMap& request) {
  std::string form;
  if (request.contains("refresh_token")) {
    append_form_field(form, "grant_type", "refresh_token");
    append_form_field(form, "refresh_token", text_of(request, "refresh_token"));
  } else {
    append_form_field(form, "grant_type", "authorization_code");
    append_form_field(form, "code", text_of(request, "code"));
    append_form_field(form, "code_verifier", text_of(request, "verifier"));
    append_form_field(form, "redirect_uri", text_of(request, "redirect_uri"));
  }
  append_form_field(form, "client_id", client.id);
  if (!client.secret.empty()) append_form_field(form, "client_secret", client.secret.reveal());
  for (const auto& [name, value] : client.token_fields) append_form_field(form, name, value);
  return form;
}

std::string token_origin(const SignOnClient& client, const JsonMap& request) {
  const std::string_view page = text_of(request, "redirect_uri");
  if (!client.secret.empty() || !is_http_url(page)) return {};
  const Url url = *parse_url(page);
  return fmt::format("{}://{}", url.scheme, url.address);
}

std::string other_entra_issuer(std::string_view issuer) {
  using Form = std::pair<std::string_view, std::string_view>;  // before and after the tenant
  constexpr Form kFirst{"https://sts.windows.net/", "/"};
  constexpr Form kSecond{"https://login.microsoftonline.com/", "/v2.0"};
  for (const auto& [own, other] : {std::pair{kFirst, kSecond}, {kSecond, kFirst}}) {
    if (!issuer.starts_with(own.first)) continue;
    const std::string_view rest = issuer.substr(own.first.size());
    const std::string_view tenant = rest.substr(0, rest.find('/'));
    if (!tenant.empty() && rest.substr(tenant.size()) == own.second)
      return fmt::format("{}{}{}", other.first, tenant, other.second);
  }
  return {};
}

Result<JsonMap, std::string> read_token_response(unsigned status, std::string_view body,
                                                 const ProviderMetadata& provider, const SignOnClient& client) {
  const JsonMap response = object_or_empty(body);
  if (status != 200 || text_of(response, "access_token").empty())
    return fmt::format("the provider did not return a token: status {} {:.100} {:.200}", status,
                       text_of(response, "error"), text_of(response, "error_description"));
  JsonMap tokens{{"access_token", text_of(response, "access_token")}};
  if (!text_of(response, "refresh_token").empty()) tokens["refresh_token"] = text_of(response, "refresh_token");
  if (const std::int64_t seconds = lifetime_in(response); seconds > 0) tokens["expires_in"] = seconds;
  if (provider.end_session_url.empty()) return tokens;
  // OpenID Connect RP-Initiated Logout 1.0, 2.
  std::string fields;
  append_form_field(fields, "client_id", client.id);
  if (!text_of(response, "id_token").empty()) append_form_field(fields, "id_token_hint", text_of(response, "id_token"));
  tokens["logout_url"] = with_query(provider.end_session_url, fields);
  return tokens;
}

}  // namespace warren::auth
