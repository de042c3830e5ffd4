#include "manage/secret/psk.hpp"

#include <openssl/ssl.h>

#include <cstdio>
#include <cstring>
#include <string_view>

#include "base/check.hpp"

namespace warren::manage {
namespace {

// Each connection has its own key, so the identity selects nothing.
constexpr const char* kPskIdentity = "warren";

void free_psk(void*, void* key, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<Secret*>(key); }

int psk_index() {
  static const int kIndex = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, free_psk);
  return kIndex;
}

// Returns the length of the key; zero fails the handshake.
unsigned copy_psk(const SSL* session, unsigned char* to, unsigned bytes_max) {
  const auto* key = static_cast<const Secret*>(SSL_get_ex_data(session, psk_index()));
  if (key == nullptr || key->reveal().size() > bytes_max) return 0;
  std::memcpy(to, key->reveal().data(), key->reveal().size());
  return static_cast<unsigned>(key->reveal().size());
}

unsigned offer_psk(SSL* session, const char*, char* identity, unsigned identity_bytes_max, unsigned char* key,
                   unsigned key_bytes_max) {
  // No authority is trusted, so a server that ignores the key and sends a certificate is refused.
  SSL_set_verify(session, SSL_VERIFY_PEER, nullptr);
  std::snprintf(identity, identity_bytes_max, "%s", kPskIdentity);
  return copy_psk(session, key, key_bytes_max);
}

unsigned find_psk(SSL* session, const char*, unsigned char* key, unsigned key_bytes_max) {
  return copy_psk(session, key, key_bytes_max);
}

}  // namespace

SSL_CTX* new_psk_context() {
  SSL_CTX* const context = SSL_CTX_new(TLS_method());
  WARREN_CHECK(context != nullptr, "OpenSSL supports TLS");
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  // A system-wide MaxProtocol must not keep nodes apart.
  SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION);
  // OpenSSL ties a key from these callbacks to SHA-256.
  SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set_psk_client_callback(context, offer_psk);
  SSL_CTX_set_psk_server_callback(context, find_psk);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  return context;
}

void set_psk(SSL* session, const Secret& key) {
  WARREN_CHECK(SSL_set_ex_data(session, psk_index(), new Secret(key)) == 1, "the machine has memory for a connection");
}

}  // namespace warren::manage
