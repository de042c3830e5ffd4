#include "auth/oauth/signing_key.hpp"

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/pem.h>

extern "C" {
#include <jose/jws.h>
#include <jose/openssl.h>
}

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "auth/shared_library.hpp"
#include "base/base64.hpp"
#include "base/check.hpp"
#include "base/text/words.hpp"

namespace warren::auth {
namespace {

// The functions in use. The first ones are in Jansson, which libjose loads.
struct JoseLibrary : SharedLibrary {
  JoseLibrary() : SharedLibrary({"libjose.so.0"}) {}

  WARREN_LIBRARY_FUNCTION(json_copy);
  WARREN_LIBRARY_FUNCTION(json_delete);
  WARREN_LIBRARY_FUNCTION(json_object);
  WARREN_LIBRARY_FUNCTION(json_object_get);
  WARREN_LIBRARY_FUNCTION(json_object_set_new);
  WARREN_LIBRARY_FUNCTION(json_string_value);
  WARREN_LIBRARY_FUNCTION(json_stringn);
  WARREN_LIBRARY_FUNCTION(jose_cfg);
  WARREN_LIBRARY_FUNCTION(jose_cfg_decref);
  WARREN_LIBRARY_FUNCTION(jose_cfg_set_err_func);
  WARREN_LIBRARY_FUNCTION(jose_jws_ver);
  WARREN_LIBRARY_FUNCTION(jose_openssl_jwk_from_EVP_PKEY);
};

const JoseLibrary& jose() {
  static const JoseLibrary kLibrary;
  return kLibrary;
}

struct KeyType {
  std::string_view name;
  std::vector<std::string_view> members;  // of the JWK that verification needs (RFC 7518, 6)
  std::vector<std::string_view> algorithms;
};

const KeyType* key_type_named(std::string_view name) {
  static const KeyType kTypes[] = {{"RSA", {"n", "e"}, {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}},
                                   {"EC", {"crv", "x", "y"}, {"ES256", "ES384", "ES512"}},
                                   {"oct", {"k"}, {"HS256", "HS384", "HS512"}}};
  const KeyType* found = std::ranges::find(kTypes, name, &KeyType::name);
  return found == std::end(kTypes) ? nullptr : found;
}

// Whether the name is that of a key management or content encryption algorithm (RFC 7518, 4.1 and 5.1).
bool is_encryption_algorithm(std::string_view algorithm) {
  constexpr std::string_view kPrefixes[] = {"rsa1_5", "rsa-oaep", "ecdh-", "a128", "a192", "a256", "pbes2-", "dir"};
  const std::string name = in_lower_case(algorithm);
  return std::ranges::any_of(kPrefixes, [&name](std::string_view prefix) { return name.starts_with(prefix); });
}

// Returns the member of the JWK that rules out verifying signatures with it (RFC 7517, 4.2 to 4.4), if any.
std::optional<std::string_view> member_against_signatures(const JsonMap& jwk) {
  const auto is_verify = [](const JsonValue& one) { return one.is_string() && one.get_string() == "verify"; };
  if (jwk.contains("use") && text_of(jwk, "use") != "sig") return "use";
  if (jwk.contains("key_ops") && std::ranges::none_of(list_of(jwk, "key_ops"), is_verify)) return "key_ops";
  if (is_encryption_algorithm(text_of(jwk, "alg"))) return "alg";
  return std::nullopt;
}

// Requires: Jansson has no other reference to the value, whose members it may share.
std::shared_ptr<json_t> owned_json(json_t* value) {
  return {value, [](json_t* one) { jose().json_delete(one); }};
}

// Returns false for a text that is not UTF-8.
bool set_text(json_t* object, std::string_view name, std::string_view text) {
  return jose().json_object_set_new(object, std::string(name).c_str(),
                                    jose().json_stringn(text.empty() ? "" : text.data(), text.size())) == 0;
}

// By default libjose prints its errors.
std::unique_ptr<jose_cfg_t, decltype(&jose_cfg_decref)> library_without_logging() {
  jose_cfg_t* library = jose().jose_cfg();
  WARREN_CHECK(library != nullptr, "libjose allocates its settings");
  jose().jose_cfg_set_err_func(
      library, [](void*, const char*, int, std::uint64_t, const char*, va_list) {}, nullptr);
  return {library, jose().jose_cfg_decref};
}

std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> public_key_in(std::string_view pem) {
  const auto open = [pem] {
    return std::unique_ptr<BIO, decltype(&BIO_free)>(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                     BIO_free);
  };
  // Without it, OpenSSL would ask on the terminal for the password of an encrypted block.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509(open().get(), nullptr, no_password, nullptr), X509_free);
  EVP_PKEY* key = certificate ? X509_get_pubkey(certificate.get())
                              : PEM_read_bio_PUBKEY(open().get(), nullptr, no_password, nullptr);
  ERR_clear_error();
  return {key, EVP_PKEY_free};
}

}  // namespace

std::string load_signature_library() {
  return jose().is_complete() ? "" : "the oauth2 backend requires the libjose library: install libjose0";
}

Result<SigningKey, std::string> SigningKey::from_jwk(const JsonMap& jwk) {
  // RFC 7518, 3.2.
  constexpr std::size_t kSecretBytesMin = 32;
  if (const std::optional<std::string_view> member = member_against_signatures(jwk))
    return fmt::format("the key's '{}' does not allow verifying signatures", *member);
  const std::string_view type_name = text_of(jwk, "kty");
  const std::string_view value = text_of(jwk, "value");
  if (type_name == "MAC")
    return from_jwk({{"kty", "oct"}, {"k", encode_base64url(value)}, {"alg", text_of(jwk, "alg")}});
  if (type_name == "RSA" && !jwk.contains("n") && !value.empty()) return from_pem(value);
  const KeyType* type = key_type_named(type_name);
  if (type == nullptr) return fmt::format("the key type is '{:.20}', but must be RSA, EC or oct", type_name);
  if (type_name == "oct" && decode_base64url(text_of(jwk, "k")).value_or("").size() < kSecretBytesMin)
    return fmt::format("a shared secret must be at least {} bytes long", kSecretBytesMin);
  std::shared_ptr<json_t> copy = owned_json(jose().json_object());
  set_text(copy.get(), "kty", type_name);
  for (const std::string_view member : type->members)
    if (text_of(jwk, member).empty() || !set_text(copy.get(), member, text_of(jwk, member)))
      return fmt::format("the key is missing the field '{}'", member);
  // Some providers have other words there, such as "SHA256withRSA".
  const std::string_view algorithm = text_of(jwk, "alg");
  const bool is_known = std::ranges::count(type->algorithms, algorithm) != 0;
  return SigningKey(std::move(copy), std::string(type_name), std::string(is_known ? algorithm : ""));
}

Result<SigningKey, std::string> SigningKey::from_text(std::string_view text) {
  const Result<JsonValue, std::string> jwk = read_json(text);
  return jwk && jwk->is_object() ? from_jwk(jwk->get_object()) : from_pem(text);
}

Result<SigningKey, std::string> SigningKey::from_pem(std::string_view text) {
  const auto key = text.empty() ? public_key_in(" ") : public_key_in(text);
  if (key == nullptr) return std::string("it is not a PEM public key, a PEM certificate or a JWK");
  const std::shared_ptr<json_t> jwk =
      owned_json(jose().jose_openssl_jwk_from_EVP_PKEY(library_without_logging().get(), key.get()));
  const char* type = jose().json_string_value(jose().json_object_get(jwk.get(), "kty"));
  if (type == nullptr || key_type_named(type) == nullptr) return std::string("it is neither an RSA nor an ECDSA key");
  return SigningKey(jwk, type, {});
}

Result<Done, std::string> SigningKey::verify(const SignedToken& token) const {
  if (std::ranges::count(key_type_named(type_)->algorithms, token.algorithm) == 0 ||
      (!algorithm_.empty() && token.algorithm != algorithm_))
    return fmt::format("the signature uses the algorithm '{:.20}', but key '{:.100}' is for {}", token.algorithm,
                       token.key_id, algorithm_.empty() ? type_ : algorithm_);
  // libjose reads the header itself. With this member, it accepts only the algorithm that was checked here.
  const std::shared_ptr<json_t> key = owned_json(jose().json_copy(jwk_.get()));
  const std::shared_ptr<json_t> signed_text = owned_json(jose().json_object());
  const bool is_valid =
      set_text(key.get(), "alg", token.algorithm) && !token.signature.empty() &&
      set_text(signed_text.get(), "protected", token.header) && set_text(signed_text.get(), "payload", token.claims) &&
      set_text(signed_text.get(), "signature", token.signature) &&
      jose().jose_jws_ver(library_without_logging().get(), signed_text.get(), nullptr, key.get(), false);
  ERR_clear_error();
  if (!is_valid) return fmt::format("the signature does not match key '{:.100}'", token.key_id);
  return Done{};
}

Result<SigningKeys, std::string> read_key_set(std::string_view text, std::string_view default_id) {
  const Result<JsonValue, std::string> document = read_json(text);
  if (!document || !document->is_object() || !document->get_object().contains("keys") ||
      !document->at("keys").is_array())
    return std::string("the response is not a JSON object with a 'keys' array");
  SigningKeys keys;
  for (const JsonValue& one : list_of(document->get_object(), "keys")) {
    const JsonMap* jwk = one.if_object();
    if (jwk == nullptr) continue;
    if (Result<SigningKey, std::string> key = SigningKey::from_jwk(*jwk); key && !key->is_shared_secret())
      keys.emplace(jwk->contains("kid") ? text_of(*jwk, "kid") : default_id, std::move(*key));
  }
  return keys;
}

}  // namespace warren::auth
