#include "server/transport/tls_context.hpp"

#include <fmt/core.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/check.hpp"
#include "manage/secret/psk.hpp"
#include "server/clocks.hpp"

namespace warren::server {
namespace {

// Limits the certificates of a peer that is not authenticated yet.
constexpr long kChainBytesMax = 32 << 10;

// Passes the password of a key to OpenSSL. There is no operator to enter one.
int give_password(char* to, int bytes_max, int, void* password) {
  const auto* const text = static_cast<const std::string_view*>(password);
  if (text == nullptr || text->empty() || text->size() > static_cast<std::size_t>(bytes_max)) return -1;
  std::memcpy(to, text->data(), text->size());
  return static_cast<int>(text->size());
}

// Takes the context, and prepares it for sockets that do not block.
std::shared_ptr<SSL_CTX> adopt_context(SSL_CTX* raw) {
  std::shared_ptr<SSL_CTX> context(raw, SSL_CTX_free);
  SSL_CTX_set_options(raw, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(raw, SSL_MODE_AUTO_RETRY | SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                            SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_max_cert_list(raw, kChainBytesMax);
  SSL_CTX_set_default_passwd_cb(raw, give_password);
  return context;
}

std::shared_ptr<SSL_CTX> make_context() {
  SSL_CTX* const raw = SSL_CTX_new(TLS_method());
  WARREN_CHECK(raw != nullptr, "OpenSSL supports TLS");
  SSL_CTX_set_min_proto_version(raw, TLS1_2_VERSION);
  return adopt_context(raw);
}

// Loads the files of one section of the settings. Each function returns an error message, or an empty string.
class FileLoader {
 public:
  FileLoader(SSL_CTX* context, std::string_view section) : context_(context), section_(section) { ERR_clear_error(); }

  std::string load_authorities(const std::string& path) const {
    return SSL_CTX_load_verify_file(context_, path.c_str()) == 1 ? "" : error("cacertfile", path);
  }
  std::string load_certificate(const std::string& path) const {
    return SSL_CTX_use_certificate_chain_file(context_, path.c_str()) == 1 ? "" : error("certfile", path);
  }
  // Requires: the certificate is loaded.
  std::string load_key(const std::string& path, std::string_view password) const {
    SSL_CTX_set_default_passwd_cb_userdata(context_, &password);
    const bool loaded = SSL_CTX_use_PrivateKey_file(context_, path.c_str(), SSL_FILETYPE_PEM) == 1 &&
                        SSL_CTX_check_private_key(context_) == 1;
    SSL_CTX_set_default_passwd_cb_userdata(context_, nullptr);
    return loaded ? "" : error("keyfile", path);
  }
  std::string load_dh_parameters(const std::string& path) const {
    const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), BIO_free);
    EVP_PKEY* const parameters = file ? PEM_read_bio_Parameters(file.get(), nullptr) : nullptr;
    if (parameters != nullptr && SSL_CTX_set0_tmp_dh_pkey(context_, parameters) == 1) return "";
    std::string text = error("dhfile", path);
    EVP_PKEY_free(parameters);
    return text;
  }
  // Names these authorities to clients, which choose their certificate accordingly.
  std::string announce_authorities(const std::string& path) const {
    STACK_OF(X509_NAME)* const names = SSL_load_client_CA_file(path.c_str());
    if (names == nullptr) return error("cacertfile", path);
    SSL_CTX_set_client_CA_list(context_, names);
    return "";
  }

 private:
  std::string error(const char* setting, const std::string& path) const {
    if (path.empty()) return fmt::format("TLS also requires {}.{}", section_, setting);
    return fmt::format("cannot use the file {} ({}.{}): {}", path, section_, setting, take_tls_reason());
  }

  SSL_CTX* const context_;
  const std::string_view section_;
};

// TLS 1.3 has cipher suites of its own, which OpenSSL keeps in another list.
bool is_tls13_suite(std::string_view cipher) { return cipher.starts_with("TLS_"); }

std::string join_ciphers(const std::vector<std::string>& ciphers, bool tls13) {
  std::string list;
  for (const std::string& cipher : ciphers)
    if (is_tls13_suite(cipher) == tls13) list.append(list.empty() ? "" : ":").append(cipher);
  return list;
}

// Enables the configured versions and ciphers. A version for which no cipher is configured is disabled. Versions before
// 1.2 are ignored: settings of older brokers may list them next to newer ones.
std::string set_protocol(SSL_CTX* context, const TlsSettings& settings, const std::string& section) {
  const auto enabled = [&](const char* version) {
    return std::ranges::find(settings.versions, version) != settings.versions.end();
  };
  bool tls12 = enabled("tlsv1.2");
  bool tls13 = enabled("tlsv1.3");
  if (!tls12 && !tls13) return fmt::format("{}.versions must contain tlsv1.2 or tlsv1.3", section);
  if (!settings.ciphers.empty()) {
    const std::string older = join_ciphers(settings.ciphers, false);
    const std::string newer = join_ciphers(settings.ciphers, true);
    tls12 = tls12 && !older.empty() && SSL_CTX_set_cipher_list(context, older.c_str()) == 1;
    tls13 = tls13 && !newer.empty() && SSL_CTX_set_ciphersuites(context, newer.c_str()) == 1;
    ERR_clear_error();
    if (!tls12 && !tls13)
      return fmt::format("{}.ciphers contains no cipher that OpenSSL supports for {}.versions", section, section);
  }
  SSL_CTX_set_options(context, (tls12 ? 0 : SSL_OP_NO_TLSv1_2) | (tls13 ? 0 : SSL_OP_NO_TLSv1_3) |
                                   (settings.honor_cipher_order ? SSL_OP_CIPHER_SERVER_PREFERENCE : 0));
  return "";
}

std::string set_verification(SSL_CTX* context, const TlsSettings& settings, const FileLoader& files) {
  SSL_CTX_set_verify_depth(context, settings.depth);
  if (!settings.verify_peer) return "";
  SSL_CTX_set_verify(
      context, SSL_VERIFY_PEER | (settings.requires_peer_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
  return files.announce_authorities(settings.ca_file);
}

// For ALPN (RFC 7301).
int select_http2(SSL*, const unsigned char** chosen, unsigned char* chosen_size, const unsigned char* offered,
                 unsigned offered_size, void*) {
  static constexpr unsigned char kProtocols[] = {2, 'h', '2'};
  const int found = SSL_select_next_proto(const_cast<unsigned char**>(chosen), chosen_size, kProtocols,
                                          sizeof kProtocols, offered, offered_size);
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

// The system's directory and bundle file of CAs, or SSL_CERT_DIR and SSL_CERT_FILE. The bundle takes a megabyte, so all
// connections share it, and it is read again at most once a minute.
std::shared_ptr<X509_STORE> system_authorities() {
  constexpr Instant kReadAgain_ms = 60'000;
  static std::mutex mutex;
  static std::shared_ptr<X509_STORE> store;
  static Instant read_at = 0;
  const std::lock_guard lock(mutex);
  if (store == nullptr || read_instant() - read_at >= kReadAgain_ms) {
    store.reset(X509_STORE_new(), X509_STORE_free);
    X509_STORE_set_default_paths(store.get());
    read_at = read_instant();
  }
  return store;
}

}  // namespace

std::string take_tls_reason() {
  // The first error says most.
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return std::generic_category().message(ERR_GET_REASON(code));
  const char* reason = ERR_reason_error_string(code);
  return reason != nullptr ? reason : "no reason was given";
}

const TlsContext& TlsContext::for_psk() {
  static const TlsContext kContext(adopt_context(manage::new_psk_context()));
  return kContext;
}

TlsContext::ReadResult TlsContext::read(const TlsFiles& files) {
  std::shared_ptr<SSL_CTX> context = make_context();
  SSL_CTX* const raw = context.get();
  SSL_CTX_set_options(raw, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(raw, 0);
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  const FileLoader loader(raw, "cluster.ssl_options");
  std::string error = loader.load_authorities(files.authorities);
  if (error.empty()) error = loader.load_certificate(files.certificate);
  if (error.empty()) error = loader.load_key(files.key, "");
  if (!error.empty()) return error;
  return std::make_shared<const TlsContext>(std::move(context));
}

TlsContext::ReadResult TlsContext::read(const TlsSettings& settings, const std::string& section) {
  std::shared_ptr<SSL_CTX> context = make_context();
  SSL_CTX* const raw = context.get();
  // OpenSSL resumes sessions with client certificates only within a named context.
  constexpr std::string_view kSessionContext = "warren";
  SSL_CTX_set_session_id_context(raw, reinterpret_cast<const unsigned char*>(kSessionContext.data()),
                                 kSessionContext.size());
  // The Java client in NIO mode fails on a ticket of TLS 1.3.
  SSL_CTX_set_num_tickets(raw, settings.sends_session_tickets ? 1 : 0);
  SSL_CTX_set_dh_auto(raw, 1);
  if (settings.offers_http2) SSL_CTX_set_alpn_select_cb(raw, select_http2, nullptr);
  const FileLoader loader(raw, section);
  std::string error = set_protocol(raw, settings, section);
  if (error.empty()) error = loader.load_certificate(settings.certificate_file);
  // As in RabbitMQ, the key may be in the file of the certificate.
  const bool has_own_key = error.empty() && settings.key_file.empty() &&
                           loader.load_key(settings.certificate_file, settings.key_password.reveal()).empty();
  if (error.empty() && !has_own_key) error = loader.load_key(settings.key_file, settings.key_password.reveal());
  // Without client certificates, the authorities complete the chain of the server's certificate.
  if (error.empty() && !settings.ca_file.empty()) error = loader.load_authorities(settings.ca_file);
  if (error.empty()) error = set_verification(raw, settings, loader);
  if (error.empty() && !settings.dh_file.empty()) error = loader.load_dh_parameters(settings.dh_file);
  if (!error.empty()) return error;
  return std::make_shared<const TlsContext>(std::move(context));
}

TlsContext::ReadResult TlsContext::read(const shovel::TlsOptions& options, const std::string& section) {
  constexpr std::uintmax_t kFileBytesMax = 1 << 20;
  // Policymakers name these files, and a pipe or device would block the thread. So would some files of /proc, which
  // seem to be empty.
  for (const std::string* path : {&options.ca_file, &options.certificate_file, &options.key_file}) {
    if (path->empty()) continue;
    std::error_code error;
    const std::uintmax_t bytes = std::filesystem::file_size(*path, error);
    if (error) return fmt::format("cannot use the file {}: {}", *path, error.message());
    if (bytes == 0 || bytes > kFileBytesMax)
      return fmt::format("cannot use the file {}: it is {}", *path,
                         bytes == 0 ? "empty" : fmt::format("too large (limit: {} bytes)", kFileBytesMax));
  }
  std::shared_ptr<SSL_CTX> context = make_context();
  SSL_CTX* const raw = context.get();
  SSL_CTX_set_verify(raw, options.verifies_peer.value_or(true) ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  TlsSettings protocol;
  if (!options.versions.empty()) protocol.versions = options.versions;
  SSL_CTX_set_verify_depth(raw, options.depth ? *options.depth : protocol.depth);
  const FileLoader loader(raw, section);
  std::string error = set_protocol(raw, protocol, section);
  if (error.empty() && !options.ca_file.empty()) error = loader.load_authorities(options.ca_file);
  if (options.ca_file.empty()) SSL_CTX_set1_cert_store(raw, system_authorities().get());
  if (error.empty() && !options.certificate_file.empty()) {
    error = loader.load_certificate(options.certificate_file);
    const std::string& key_file = options.key_file.empty() ? options.certificate_file : options.key_file;
    if (error.empty()) error = loader.load_key(key_file, options.key_password.reveal());
  }
  if (!error.empty()) return error;
  return std::make_shared<const TlsContext>(std::move(context));
}

}  // namespace warren::server
