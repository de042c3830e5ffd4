// Fuzzes the readers of tokens, keys, scopes, provider metadata and LDAP queries with the same text.
#include <cstdint>
#include <string>

#include "auth/ldap/conversation.hpp"
#include "auth/oauth/provider.hpp"
#include "auth/oauth/signing_key.hpp"
#include "base/base64.hpp"
#include "base/check.hpp"
#include "base/limits.hpp"
#include "broker/access/scopes.hpp"
#include "server/settings/erlang/ldap_queries.hpp"

using namespace warren;
using namespace warren::auth;
using access::BackendReply;

namespace {

void verify_token(std::string_view text) {
  static const SigningKey kKey = *SigningKey::from_jwk({{"kty", "MAC"}, {"value", std::string(32, '\x7f')}});
  for (const std::string& whole : {std::string(text), encode_base64url(text) + ".e30.AAAA"})
    if (const auto token = split_token(whole, {}))
      WARREN_CHECK(!kKey.verify(*token).ok(), "no text forges a signature");
}

void use_as_keys(std::string_view text) {
  const auto keys = read_key_set(text, "default");
  if (!keys) return;
  for (const auto& [id, key] : *keys)
    for (const char* algorithm : {"RS256", "ES256", "HS256"}) {
      const std::string header = encode_base64url(fmt::format(R"({{"alg":"{}"}})", algorithm));
      WARREN_CHECK(!key.verify({header, "e30", "AAAA", algorithm, id}).ok(), "no key accepts a constant signature");
    }
}

void use_as_claims(std::string_view text) {
  const TokenRules rules{
      .resource_server_id = "mq", .scope_claims = {"realm.roles"}, .aliases = {{"ops", {"mq.read:*/*"}}}};
  const std::string claims = encode_base64url(text);
  Trace trace(true);
  const auto user = read_claims({{}, claims, {}, {}, {}}, rules, {}, 1'000'000, trace);
  if (!user) return;
  WARREN_CHECK(user->name.size() <= limits::kExternalNameBytesMax && user->ends_at_ms > 1'000'000,
               "an accepted token is valid");
  const access::Access topic{{}, "/", access::Resource::topic, access::Permission::read, "amq.topic", user->name};
  WARREN_CHECK(!user->scopes->allow(topic) || user->scopes->allow({{}, "/"}), "a permission opens its vhost");
}

struct FailingDirectory : Directory {
  Answer<Done> bind(const std::string&, const Secret&, bool) override { return Done{}; }
  Answer<std::vector<Entry>> search(const Search&) override {
    was_asked = true;
    return BackendReply::failure("down");
  }
  bool was_asked = false;
};

void use_as_query(std::string_view text) {
  const Result<LdapQuery, std::string> query = server::read_ldap_query(text);
  if (!query) return;
  constexpr access::BackendUse kLdap{access::Backend::ldap};
  const auto user =
      access::Principal::of_login({kLdap, kLdap}, {.name = "a\\b", .dn = "cn=a", .needs_password = true}, "p");
  const access::Question question{"/", access::Resource::queue, access::Permission::read, "q(*"};
  FailingDirectory directory;
  Trace trace(true);
  const BackendReply reply = ask_directory(access::BackendRequest::for_access(0, user, question, {}),
                                           {.group_lookup_base = "o=t", .resource_query = *query}, directory, trace);
  WARREN_CHECK(!directory.was_asked || reply.status == BackendReply::Status::failed, "a failed search grants nothing");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  verify_token(text);
  use_as_keys(text);
  use_as_claims(text);
  use_as_query(text);
  if (const auto metadata = read_provider_metadata(text, "https://provider"); metadata && !metadata->keys_url.empty())
    WARREN_CHECK(shown_url(metadata->keys_url).starts_with("https://"), "metadata from HTTPS names only HTTPS");
  return 0;
}
