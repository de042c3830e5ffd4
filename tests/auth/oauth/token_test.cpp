#include "auth/oauth/token.hpp"

#include <doctest/doctest.h>

#include "auth/oauth/provider.hpp"
#include "auth/oauth/signing_key.hpp"
#include "base/base64.hpp"
#include "broker/access/scopes.hpp"

namespace warren::auth::token_test {
namespace {

using Texts = std::vector<std::string>;

// The example of RFC 7515, A.1.
constexpr std::string_view kRfcKey =
    R"({"kty":"oct","k":"AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0iPS4hcgUuTwjAzZr1Z9CAow"})";
constexpr std::string_view kRfcToken =
    "eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9."
    "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19"
    "yb290Ijp0cnVlfQ.dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";

struct Claims {
  // At second 1000.
  Result<access::Identity, std::string> read(std::string_view members) const {
    const std::string claims = encode_base64url(fmt::format(R"({{"aud":"mq",{}}})", members));
    Trace trace(true);
    return read_claims({{}, claims, {}, {}, {}}, rules, issuers, 1'000'000, trace);
  }
  Texts tags(std::string_view members) const { return read(members)->tags; }

  TokenRules rules{.resource_server_id = "mq"};
  Texts issuers;
};

}  // namespace

TEST_CASE("a signature counts only with an algorithm for which its key is") {
  const SigningKey key = *SigningKey::from_text(kRfcKey);
  const SignedToken token = *split_token(kRfcToken, {});
  CHECK(key.verify(token).ok());
  for (const char* algorithm : {"none", "", "RS256", "HS384"}) {
    SignedToken renamed = token;
    renamed.algorithm = algorithm;
    CHECK_FALSE(key.verify(renamed).ok());
  }
  for (const auto part : {&SignedToken::header, &SignedToken::claims, &SignedToken::signature})
    for (const std::size_t kept : {std::size_t{0}, (token.*part).size() - 4}) {
      SignedToken cut = token;
      cut.*part = (token.*part).substr(0, kept);
      CHECK_FALSE(key.verify(cut).ok());
    }
}

TEST_CASE("a header must be JSON, with an allowed algorithm and without extensions") {
  const auto with_header = [](std::string_view header) { return encode_base64url(header) + ".e30.x"; };
  CHECK(split_token(with_header(R"({"alg":"RS256","kid":"k"})"), {})->key_id == "k");
  CHECK(split_token(with_header(R"({"alg":"RS256"})"), {.default_key = "d"})->key_id == "d");
  CHECK_FALSE(split_token(with_header(R"({"alg":"RS512"})"), {.algorithms = {"RS256"}}).ok());
  for (const char* header : {"[]", "{", R"({"alg":"RS256","crit":["b64"]})"})
    CHECK_FALSE(split_token(with_header(header), {}).ok());
  CHECK_FALSE(split_token(with_header("{}") + std::string(64 << 10, 'x'), {}).ok());
}

TEST_CASE("a provider's key set gives no shared secret and no key for encryption") {
  const std::string text =
      fmt::format(R"({{"keys":[{},{{"kid":"e","use":"enc","kty":"RSA","n":"AQ","e":"AQ"}},7,{{"kty":"OKP"}},
                                                    {{"kid":"s","kty":"RSA","n":"AQ","e":"AQ"}}]}})",
                  kRfcKey);
  const auto keys = read_key_set(text, "default");
  CHECK((keys->size() == 1 && keys->contains("s")));
  for (const char* nonsense : {"", "[]", "{}", R"({"keys":1})"}) CHECK_FALSE(read_key_set(nonsense, "default").ok());
  CHECK_FALSE(SigningKey::from_text(R"({"kty":"MAC","value":"too short"})").ok());
}

TEST_CASE("a key that is marked for another purpose does not verify signatures") {
  const std::string uaa_key = R"("kty":"MAC","value":"a shared secret of more than 32 bytes")";
  for (const std::string& key : {std::string(R"("kty":"RSA","n":"AQ","e":"AQ")"), uaa_key}) {
    const auto is_accepted = [&key](std::string_view mark) {
      return SigningKey::from_text(fmt::format("{{{},{}}}", key, mark)).ok();
    };
    for (const char* mark : {R"("use":"enc")", R"("key_ops":["encrypt","wrapKey"])", R"("key_ops":[])",
                             R"("key_ops":"encrypt")", R"("alg":"RSA-OAEP-256")", R"("alg":"RSA1_5")",
                             R"("alg":"ECDH-ES+A128KW")", R"("alg":"A256GCM")", R"("use":"sig","alg":"RSA-OAEP")"})
      CHECK_MESSAGE(!is_accepted(mark), std::string(mark));
    for (const char* mark : {R"("use":"sig")", R"("key_ops":["sign","verify"])", R"("alg":"SHA256withRSA")"})
      CHECK_MESSAGE(is_accepted(mark), std::string(mark));
  }
}

TEST_CASE_FIXTURE(Claims, "no value of a claim widens a scope") {
  const auto may_configure = [this](std::string_view team, std::string_view queue) {
    const auto user = read(fmt::format(R"("scope":"mq.configure:*/{{team}}*","team":{})", team));
    return user->scopes->allow({{}, "/", access::Resource::queue, access::Permission::configure, queue});
  };
  CHECK(may_configure(R"("shop")", "shop-1"));
  for (const char* team : {R"("")", R"("*")", R"("%2A")", R"("*/*")", "null", "[]", "7"})
    for (const char* queue : {"shop-1", "{team}-1"}) CHECK_MESSAGE(!may_configure(team, queue), std::string(team));
}

TEST_CASE_FIXTURE(Claims, "a token counts from a minute before its begin until its end") {
  CHECK(read(R"("exp":1000.5)")->ends_at_ms == 1'000'500);
  CHECK(read(R"("nbf":1060)")->ends_at_ms == kNever);
  CHECK(read(R"("exp":1e300)").ok());
  for (const char* members :
       {R"("exp":1000)", R"("exp":-1e300)", R"("exp":"2000")", R"("exp":null)", R"("nbf":1061)", R"("nbf":"0")"})
    CHECK_FALSE(read(members).ok());
  rules.requires_end = true;
  CHECK_FALSE(read(R"("sub":"a")").ok());
}

TEST_CASE_FIXTURE(Claims, "a token needs the audience and an accepted issuer, and its refusal names the wrong value") {
  CHECK(read(R"("aud":["x","mq"])").ok());
  CHECK(read(R"("aud":"mq2")").error().find("\"mq2\"") != std::string::npos);
  issuers = {"https://a", "https://b"};
  CHECK(read(R"("iss":"https://b")").ok());
  CHECK(read(R"("iss":"https://c")").error().find("https://c") != std::string::npos);
  CHECK_FALSE(read(R"("sub":"a")").ok());
}

TEST_CASE_FIXTURE(Claims, "both versions of the tokens of an Entra ID tenant are accepted, but not another tenant's") {
  issuers = {"https://login.microsoftonline.com/ours/v2.0"};
  CHECK(read(R"("iss":"https://sts.windows.net/ours/")").ok());
  CHECK_FALSE(read(R"("iss":"https://sts.windows.net/theirs/")").ok());
  issuers = {"https://sts.windows.net/ours/"};
  CHECK(read(R"("iss":"https://login.microsoftonline.com/ours/v2.0")").ok());
}

TEST_CASE_FIXTURE(Claims, "the name is the first claim that has one") {
  rules.name_claims = {"email"};
  CHECK(read(R"("email":"e","sub":"s")")->name == "e");
  CHECK(read(R"("email":7,"sub":"","client_id":"c")")->name == "c");
  CHECK_FALSE(read(fmt::format(R"("sub":"{}")", std::string(256, 'x'))).ok());
}

TEST_CASE_FIXTURE(Claims, "scopes from all claims and aliases add up, and only those with the prefix count") {
  rules.scope_claims = {"realm.roles", "https://example.org/roles", "by_server"};
  rules.aliases = {{"Ops team", {"mq.tag:f"}}};
  CHECK(
      tags(
          R"("scope":"mq.tag:a tag:x mq2.tag:y","realm":{"roles":["mq.tag:b","Ops team"]},"https://example.org/roles":"mq.tag:c",
                "by_server":{"mq":["tag:d"],"other":["tag:z"]},"authorization":{"permissions":[{"scopes":["mq.tag:e"]}]})") ==
      Texts{"a", "b", "c", "d", "e", "f"});
  rules.scope_prefix = "";
  CHECK(tags(R"("scope":["tag:x","mq.tag:y"])") == Texts{"x"});
  CHECK(read(R"("sub":"ann","scope":"read:{sub}/*")")->scopes->allow({{}, "ann"}));
}

TEST_CASE("a URL is too long if its host would not fit into a header") {
  CHECK(is_http_url("https://" + std::string(200, 'h') + "/keys"));
  CHECK_FALSE(is_http_url("https://" + std::string(70'000, 'h') + "/keys"));
}

TEST_CASE("metadata from HTTPS names no URL without TLS, and no script") {
  const auto read = [](std::string_view url) {
    return read_provider_metadata(fmt::format(R"({{"issuer":"i","jwks_uri":"{}"}})", url), "https://provider/metadata");
  };
  CHECK(read("https://keys/")->keys_url == "https://keys/");
  for (const char* url : {"http://keys/", "javascript:alert(1)", "https://keys/a\\r\\nb: c", "https:///"})
    CHECK_FALSE(read(url).ok());
}

TEST_CASE("the challenge of a sign-on is that of RFC 7636, appendix B, and the client's secret is not in its URL") {
  const std::string url =
      authorization_url({.authorization_url = "https://p/auth?tenant=1"}, {.id = "console", .secret = "canary"},
                        {"s", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"}, "http://back");
  CHECK(url.starts_with("https://p/auth?tenant=1&response_type=code&"));
  CHECK(url.find("code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&") != std::string::npos);
  CHECK(url.find("canary") == std::string::npos);
}

TEST_CASE("a sign-on names the resource, except to the v2 endpoint of Entra ID") {
  const auto names_resource = [](const char* endpoint) {
    return authorization_url({.authorization_url = endpoint}, {.id = "console", .resource = "mq"}, {"s", "v"},
                             "http://b")
               .find("&resource=mq") != std::string::npos;
  };
  CHECK(names_resource("https://login.microsoftonline.com/ours/oauth2/authorize"));
  CHECK_FALSE(names_resource("https://login.microsoftonline.com/ours/oauth2/v2.0/authorize"));
}

TEST_CASE("only a client without a secret redeems its code with the origin of the page") {
  const JsonMap request{{"redirect_uri", "https://mq.example.org:15671/back"}};
  CHECK(token_origin({.id = "console"}, request) == "https://mq.example.org:15671");
  CHECK(token_origin({.id = "console", .secret = "canary"}, request).empty());
}

}  // namespace warren::auth::token_test
