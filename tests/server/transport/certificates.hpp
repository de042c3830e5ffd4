// Certificate authorities and certificates for tests.
#pragma once

#include <doctest/doctest.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "server/transport/tls_context.hpp"

namespace warren::server::testing {

// A temporary directory that is deleted with its contents.
struct PemDirectory {
  PemDirectory() {
    std::string pattern = "/tmp/warren-certificates-XXXXXX";
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    path = pattern;
  }
  PemDirectory(const PemDirectory&) = delete;
  PemDirectory& operator=(const PemDirectory&) = delete;
  ~PemDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  std::string file(const std::string& name) const { return path + "/" + name; }
  std::string path;
};

// An authority and the certificates that it signs, as files.
class CertificateAuthority {
 public:
  CertificateAuthority(const PemDirectory& directory, std::string name)
      : directory_(directory), name_(std::move(name)), key_(new_key()) {
    certificate_ = certify(key_.get(), name_, kYear_s);
    write(directory_.file(name_ + ".ca"), certificate_.get());
  }

  // Creates the files of a node, signed by this authority. The node trusts `trusted`, or this authority.
  TlsFiles create_node_files(const std::string& node, long seconds = kYear_s,
                             const CertificateAuthority* trusted = nullptr) const {
    const Key key = new_key();
    const Certificate certificate = certify(key.get(), node, seconds);
    const TlsFiles files{(trusted != nullptr ? trusted : this)->file(), directory_.file(node + ".pem"),
                         directory_.file(node + ".key")};
    write(files.certificate, certificate.get());
    write(files.key, key.get(), nullptr);
    return files;
  }
  // Creates the files of a server for clients. It asks for certificates of this authority if `verify` is set.
  TlsSettings create_server_files(const std::string& server, bool verify = false) const {
    const TlsFiles files = create_node_files(server);
    TlsSettings settings;
    settings.certificate_file = files.certificate;
    settings.key_file = files.key;
    settings.ca_file = files.authorities;
    settings.verify_peer = verify;
    return settings;
  }
  std::string file() const { return directory_.file(name_ + ".ca"); }
  // Writes a key that needs a passphrase.
  void write_locked_key(const std::string& path) const { write(path, key_.get(), "passphrase"); }

  static constexpr long kYear_s = 365L * 24 * 3600;

 private:
  using Key = std::shared_ptr<EVP_PKEY>;
  using Certificate = std::shared_ptr<X509>;

  static Key new_key() { return {EVP_EC_gen("P-256"), EVP_PKEY_free}; }

  Certificate certify(EVP_PKEY* key, const std::string& name, long seconds) const {
    Certificate made(X509_new(), X509_free);
    X509* const raw = made.get();
    X509_set_version(raw, X509_VERSION_3);
    static long serial = 0;
    ASN1_INTEGER_set(X509_get_serialNumber(raw), ++serial);
    X509_gmtime_adj(X509_getm_notBefore(raw), -CertificateAuthority::kYear_s);
    X509_gmtime_adj(X509_getm_notAfter(raw), seconds);
    X509_set_pubkey(raw, key);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(raw), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
    const X509* const issuer = certificate_ ? certificate_.get() : raw;
    if (issuer == raw) allow_signing(raw);
    X509_set_issuer_name(raw, X509_get_subject_name(issuer));
    REQUIRE(X509_sign(raw, key_.get(), EVP_sha256()) > 0);
    return made;
  }
  static void allow_signing(X509* certificate) {
    X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, nullptr, NID_basic_constraints, "critical,CA:TRUE");
    REQUIRE(extension != nullptr);
    X509_add_ext(certificate, extension, -1);
    X509_EXTENSION_free(extension);
  }
  static void write(const std::string& path, X509* certificate) {
    std::FILE* const file = std::fopen(path.c_str(), "w");
    REQUIRE(file != nullptr);
    CHECK(PEM_write_X509(file, certificate) == 1);
    std::fclose(file);
  }
  static void write(const std::string& path, EVP_PKEY* key, const char* passphrase) {
    std::FILE* const file = std::fopen(path.c_str(), "w");
    REQUIRE(file != nullptr);
    const EVP_CIPHER* const cipher = passphrase != nullptr ? EVP_aes_128_cbc() : nullptr;
    CHECK(PEM_write_PrivateKey(file, key, cipher, nullptr, 0, nullptr, const_cast<char*>(passphrase)) == 1);
    std::fclose(file);
  }

  const PemDirectory& directory_;
  const std::string name_;
  const Key key_;
  Certificate certificate_;
};

inline std::shared_ptr<const TlsContext> load_tls_context(const TlsFiles& files) {
  auto context = TlsContext::read(files);
  REQUIRE(context.ok());
  return *context;
}

}  // namespace warren::server::testing
