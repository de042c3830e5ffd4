// Keys for verifying token signatures. The cryptography is done by libjose.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "auth/oauth/token.hpp"
#include "base/result.hpp"
#include "base/text/json.hpp"

struct json_t;

namespace warren::auth {

// Loads libjose. Returns an error message if it is missing, and an empty string otherwise. Everything below requires
// the library.
std::string load_signature_library();

// An RSA or ECDSA key, or a shared secret for HMAC. Errors are messages for the operator, and never contain key
// material.
class SigningKey {
 public:
  // Parses a JWK (RFC 7517), or the variant of Cloud Foundry's UAA, which stores the key in the "value" member. Rejects
  // a key whose "use", "key_ops" or "alg" reserves it for another purpose, such as encryption.
  static Result<SigningKey, std::string> from_jwk(const JsonMap& jwk);
  // Parses a PEM public key, a PEM certificate or a JWK.
  static Result<SigningKey, std::string> from_text(std::string_view text);

  // Verifies the token's signature. The key's type determines which algorithms the token may name, so "none" never
  // passes, and a public key is never used as a shared secret.
  Result<Done, std::string> verify(const SignedToken& token) const;
  bool is_shared_secret() const { return type_ == "oct"; }

 private:
  SigningKey(std::shared_ptr<json_t> jwk, std::string type, std::string algorithm)
      : jwk_(std::move(jwk)), type_(std::move(type)), algorithm_(std::move(algorithm)) {}

  static Result<SigningKey, std::string> from_pem(std::string_view text);

  std::shared_ptr<json_t> jwk_;  // the key as a JWK, which is never modified
  std::string type_;             // "RSA", "EC" or "oct"
  std::string algorithm_;        // the only algorithm allowed with this key; empty: any that fits its type
};

// Signing keys by key id.
using SigningKeys = std::map<std::string, SigningKey, std::less<>>;

// Parses a provider's JWK Set. Skips encryption keys, keys of unknown types, and shared secrets, which are not secret
// in a public document. A key without an id gets `default_id`.
Result<SigningKeys, std::string> read_key_set(std::string_view text, std::string_view default_id);

}  // namespace warren::auth
