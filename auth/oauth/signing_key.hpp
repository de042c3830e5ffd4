// The keys with which tokens are verified. libjose does the cryptography.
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

// Returns an error message if libjose is missing, or else an empty text. Everything below requires that it is there.
std::string load_signature_library();

// A key for RSA or ECDSA, or a shared secret for HMAC. Errors are reasons for the operator, and never quote a key.
class SigningKey {
 public:
  // Reads a JWK (RFC 7517), or one in the form of Cloud Foundry's UAA, which has the key in the member "value".
  // Refuses a key whose "use", "key_ops" or "alg" reserves it for another purpose, such as encryption.
  static Result<SigningKey, std::string> from_jwk(const JsonMap& jwk);
  // Reads a public key or a certificate in PEM, or a JWK.
  static Result<SigningKey, std::string> from_text(std::string_view text);

  // The type of the key decides which algorithms a token may name. So "none" never passes, and no public key is taken
  // for a shared secret.
  Result<Done, std::string> verify(const SignedToken& token) const;
  bool is_shared_secret() const { return type_ == "oct"; }

 private:
  SigningKey(std::shared_ptr<json_t> jwk, std::string type, std::string algorithm)
      : jwk_(std::move(jwk)), type_(std::move(type)), algorithm_(std::move(algorithm)) {}

  static Result<SigningKey, std::string> from_pem(std::string_view text);

  std::shared_ptr<json_t> jwk_;  // never changes
  std::string type_;             // "RSA", "EC" or "oct"
  std::string algorithm_;        // the only one for which it may be used; empty: any of its type
};

// By their ids.
using SigningKeys = std::map<std::string, SigningKey, std::less<>>;

// Reads the JWK Set of a provider. Skips keys for encryption, those of unknown types, and shared secrets, which a
// public document cannot keep secret. A key without an id gets `default_id`.
Result<SigningKeys, std::string> read_key_set(std::string_view text, std::string_view default_id);

}  // namespace warren::auth
