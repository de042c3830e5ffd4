#include "server/auth/sealing.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <memory>
#include <utility>

#include "base/check.hpp"
#include "manage/secret/random.hpp"

namespace warren::server {
namespace {

// The sealed bytes are the nonce, the encrypted text and the tag.
constexpr std::size_t kNonceBytes = 12;
constexpr std::size_t kSealTagBytes = 16;

using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* as_input(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }
unsigned char* as_output(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// Replaces the text with its encrypted or decrypted form. The cipher then makes or checks the tag.
Cipher run_cipher(std::string& text, const Secret& key, std::string_view purpose, std::string_view nonce,
                  bool encrypts) {
  std::array<unsigned char, 32> own_key{};
  Cipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int written = 0;
  WARREN_CHECK(
      HMAC(EVP_sha256(), key.reveal().data(), static_cast<int>(key.reveal().size()), as_input(purpose), purpose.size(),
           own_key.data(), nullptr) &&
          EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, own_key.data(), as_input(nonce), encrypts) == 1 &&
          EVP_CipherUpdate(cipher.get(), as_output(text), &written, as_input(text), static_cast<int>(text.size())) == 1,
      "OpenSSL has AES-GCM");
  OPENSSL_cleanse(own_key.data(), own_key.size());
  return cipher;
}

// GCM has no output at its end.
bool end_cipher(const Cipher& cipher) {
  unsigned char unused = 0;
  int written = 0;
  return EVP_CipherFinal_ex(cipher.get(), &unused, &written) == 1;
}

}  // namespace

std::string seal(const Secret& text, const Secret& key, std::string_view purpose) {
  const std::string nonce = manage::random_bytes(kNonceBytes);
  std::string bytes(text.reveal());
  std::string tag(kSealTagBytes, '\0');
  const Cipher cipher = run_cipher(bytes, key, purpose, nonce, true);
  WARREN_CHECK(
      end_cipher(cipher) && EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, kSealTagBytes, tag.data()) == 1,
      "AES-GCM makes a tag");
  return nonce + bytes + tag;
}

std::optional<Secret> unseal(std::string_view sealed, const Secret& key, std::string_view purpose) {
  if (sealed.size() < kNonceBytes + kSealTagBytes) return std::nullopt;
  std::string bytes(sealed.substr(kNonceBytes, sealed.size() - kNonceBytes - kSealTagBytes));
  std::string tag(sealed.substr(sealed.size() - kSealTagBytes));
  const Cipher cipher = run_cipher(bytes, key, purpose, sealed.substr(0, kNonceBytes), false);
  Secret text = std::move(bytes);
  if (EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_SET_TAG, kSealTagBytes, tag.data()) != 1 || !end_cipher(cipher))
    return std::nullopt;
  return text;
}

}  // namespace warren::server
