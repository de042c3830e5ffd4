#include "server/transport/tls_context.hpp"

#include <doctest/doctest.h>

#include <fstream>

#include "tests/server/transport/certificates.hpp"

namespace warren::tls_context_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

std::string tls_error(const server::TlsFiles& files) {
  const auto context = TlsContext::read(files);
  REQUIRE_FALSE(context.ok());
  return context.error();
}

}  // namespace

TEST_CASE("missing TLS files are reported with their setting") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  server::TlsFiles files = authority.create_node_files("one");
  CHECK(TlsContext::read(files).ok());
  server::TlsFiles lacking = files;
  lacking.authorities = directory.file("none");
  CHECK(tls_error(lacking) == "cannot use the file " + directory.file("none") +
                                  " (cluster.ssl_options.cacertfile): No such file or directory");
  lacking = files;
  lacking.certificate = directory.file("none");
  CHECK(tls_error(lacking).find("cluster.ssl_options.certfile): No such file") != std::string::npos);
  lacking = files;
  lacking.key = directory.file("none");
  CHECK(tls_error(lacking).find("cluster.ssl_options.keyfile): No such file") != std::string::npos);
}

TEST_CASE("invalid TLS files are rejected with the reason") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const server::TlsFiles files = authority.create_node_files("one");
  const std::string prose = directory.file("prose");
  std::ofstream(prose) << "no certificate\n";
  server::TlsFiles wrong = files;
  wrong.authorities = prose;
  CHECK(tls_error(wrong).find("(cluster.ssl_options.cacertfile): ") != std::string::npos);
  wrong = files;
  wrong.certificate = prose;
  CHECK(tls_error(wrong).find("(cluster.ssl_options.certfile): no start line") != std::string::npos);
  wrong = files;
  wrong.key = authority.create_node_files("two").key;
  CHECK(tls_error(wrong).find("(cluster.ssl_options.keyfile): key values mismatch") != std::string::npos);
  // There is no operator to enter a passphrase.
  wrong.key = directory.file("locked");
  authority.write_locked_key(wrong.key);
  CHECK(tls_error(wrong).find("(cluster.ssl_options.keyfile): ") != std::string::npos);
}

TEST_CASE("errors of a server's files name the setting and the file") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const server::TlsSettings settings = authority.create_server_files("one", true);
  const auto error_after = [&](const auto& change) {
    server::TlsSettings changed = settings;
    change(changed);
    const auto context = TlsContext::read(changed, "ssl_options");
    return context ? std::string("none") : context.error();
  };
  using Settings = server::TlsSettings;
  CHECK(error_after([](Settings&) {}) == "none");
  CHECK(error_after([](Settings& to) { to.certificate_file = "/none"; }) ==
        "cannot use the file /none (ssl_options.certfile): No such file or directory");
  CHECK(error_after([](Settings& to) { to.key_file = to.ca_file; }) ==
        "cannot use the file " + settings.ca_file + " (ssl_options.keyfile): unsupported");
  CHECK(error_after([&](Settings& to) { to.key_file = authority.create_node_files("two").key; }) ==
        "cannot use the file " + directory.file("two.key") + " (ssl_options.keyfile): key values mismatch");
  CHECK(error_after([](Settings& to) { to.dh_file = "/none"; }) ==
        "cannot use the file /none (ssl_options.dhfile): No such file or directory");
  CHECK(error_after([](Settings& to) { to.certificate_file = ""; }) == "TLS also requires ssl_options.certfile");
  CHECK(error_after([](Settings& to) { to.ca_file = ""; }) == "TLS also requires ssl_options.cacertfile");
  CHECK(error_after([](Settings& to) { to.ca_file = "", to.verify_peer = false; }) == "none");
  CHECK(error_after([](Settings& to) { to.versions = {"tlsv1.1"}; }) ==
        "ssl_options.versions must contain tlsv1.2 or tlsv1.3");
  CHECK(error_after([](Settings& to) { to.ciphers = {"ROT13"}; }) ==
        "ssl_options.ciphers contains no cipher that OpenSSL supports for ssl_options.versions");
}

TEST_CASE("the key of a server may have a password") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  server::TlsSettings settings = authority.create_server_files("one");
  settings.certificate_file = authority.file();
  settings.key_file = directory.file("locked");
  authority.write_locked_key(settings.key_file);
  CHECK_FALSE(TlsContext::read(settings, "ssl_options").ok());
  settings.key_password = "guess";
  CHECK_FALSE(TlsContext::read(settings, "ssl_options").ok());
  settings.key_password = "passphrase";
  CHECK(TlsContext::read(settings, "ssl_options").ok());
}

}  // namespace warren::tls_context_test
