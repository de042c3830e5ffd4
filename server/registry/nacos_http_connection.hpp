// The connection of a Nacos client over HTTP.
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_dynamic_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "registry/nacos/http_calls.hpp"
#include "server/http/http_stream.hpp"
#include "server/registry/registry_client.hpp"

namespace warren::server {

// Answers requests one after another. If the header of a long request has credentials, they are checked before the body
// is read.
class NacosHttpConnection final : public RegistryClient, public std::enable_shared_from_this<NacosHttpConnection> {
 public:
  NacosHttpConnection(registry::ClientId id, ByteStream stream, std::string address, RegistryContext& context);

  void start() override { read_header(); }
  void on(registry::Response response) override;
  void on_changed(const registry::ListPtr&) override {}
  void on_changed(const registry::Name& value) override;
  bool tick(Instant now) override;
  void end() override;
  void close() override;
  bool has_login() const override { return share_.has_login(); }
  std::size_t held_output_bytes() const override { return held_bytes_; }

 private:
  using Error = boost::system::error_code;
  using HttpReply = registry::nacos::HttpReply;
  using Parser = boost::beast::http::request_parser<boost::beast::http::basic_dynamic_body<boost::beast::flat_buffer>>;
  enum class Phase : std::uint8_t { client, delayed_login, node, held, closed };  // what the connection waits for

  void read_header();
  void on_header();
  void accept_body();
  // Pays for the bytes as they arrive, because declaring a length costs a client nothing.
  void read_body();
  void on_body();
  // Checks the password, if there is one, and then submits the call.
  void log_in(bool was_delayed);
  void on_login(const RegistryLogin& login);
  void submit(registry::Credentials credentials);
  void hold();
  void reply(HttpReply reply);
  // Reads what the client still sends: closing the connection before would destroy the reply.
  void discard_input();
  void wait(Phase phase, Instant time_ms);
  void set_held_bytes(std::size_t bytes);

  const registry::ClientId id_;
  HttpStream stream_;
  const std::string address_;
  RegistryContext& context_;
  registry::nacos::InputShare share_;
  boost::beast::flat_buffer buffer_;
  std::optional<Parser> parser_;
  const registry::nacos::HttpRoute* route_ = nullptr;
  registry::nacos::Form form_;
  registry::nacos::HttpCall call_;     // without a reply: only the check before the body
  std::shared_ptr<const bool> login_;  // set while a password is checked
  registry::nacos::Text output_;
  std::size_t held_bytes_ = 0;
  Phase phase_ = Phase::client;
  Instant deadline_ = kNever;  // of the phase
  bool watches_socket_ = false;
};

}  // namespace warren::server
