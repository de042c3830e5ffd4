#include "server/transport/tls_server.hpp"

#include <doctest/doctest.h>

#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <fstream>

#include "tests/server/transport/certificates.hpp"

namespace warren::tls_server_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

struct RunningServer {
  explicit RunningServer(const server::TlsSettings& settings) {
    auto opened = TlsServer::open(io, settings, "ssl_options");
    REQUIRE(opened.ok());
    tls = *opened;
  }
  std::string subject() const { return tls->certificates().front().subject; }

  boost::asio::io_context io;
  std::shared_ptr<TlsServer> tls;
};

void replace(const std::string& path, const std::string& with) {
  std::filesystem::copy_file(with, path, std::filesystem::copy_options::overwrite_existing);
}

}  // namespace

TEST_CASE("new files are used once they stay the same") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const server::TlsSettings settings = authority.create_server_files("one");
  const server::TlsFiles renewed = authority.create_node_files("two");
  const RunningServer server(settings);
  const auto first = server.tls->context();
  server.tls->check_files();
  server.tls->check_files();
  CHECK(server.tls->context() == first);
  replace(settings.certificate_file, renewed.certificate);
  server.tls->check_files();
  CHECK(server.tls->context() == first);
  replace(settings.key_file, renewed.key);
  server.tls->check_files();
  CHECK(server.tls->context() == first);
  server.tls->check_files();
  CHECK(server.tls->context() != first);
  CHECK(server.subject() == "CN=two");
}

TEST_CASE("invalid files leave the previous ones in use until they are repaired") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const server::TlsSettings settings = authority.create_server_files("one");
  const server::TlsFiles renewed = authority.create_node_files("two");
  const RunningServer server(settings);
  std::ofstream(settings.certificate_file) << "nothing";
  server.tls->reload();
  CHECK(server.subject() == "CN=one");
  std::filesystem::remove(settings.certificate_file);
  for (int i = 0; i < 3; ++i) server.tls->check_files();
  CHECK(server.subject() == "CN=one");
  replace(settings.certificate_file, renewed.certificate);
  replace(settings.key_file, renewed.key);
  server.tls->reload();
  CHECK(server.subject() == "CN=two");
}

TEST_CASE("the certificates of the server and of its authorities are listed with their expiry times") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const RunningServer server(authority.create_server_files("one"));
  const std::vector<CertificateInfo> all = server.tls->certificates();
  REQUIRE(all.size() == 2);
  CHECK(all[0].file == directory.file("one.pem"));
  CHECK(all[1].file == authority.file());
  CHECK(all[1].subject == "CN=ca");
  const auto left = all[0].expires_at - std::chrono::system_clock::now();
  CHECK(left > std::chrono::hours(24 * 364));
  CHECK(left < std::chrono::hours(24 * 366));
}

TEST_CASE("a server does not open without its files") {
  boost::asio::io_context io;
  const auto opened = TlsServer::open(io, {}, "management.ssl");
  REQUIRE_FALSE(opened.ok());
  CHECK(opened.error() == "TLS also requires management.ssl.certfile");
}

}  // namespace warren::tls_server_test
