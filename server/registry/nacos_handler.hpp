// Answers the requests of one Nacos client over HTTP.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "registry/nacos/http_calls.hpp"
#include "server/http/http_connection.hpp"
#include "server/registry/registry_client.hpp"

namespace warren::server {

// Turns each request into a call of the registry. Credentials may be in the body, so most requests are read before they
// are authenticated. If the header of a long request contains credentials, they are checked before the body is read.
class NacosHandler final : public RegistryClient, public HttpHandler {
 public:
  // Requires: the context outlives this object.
  NacosHandler(registry::ClientId id, ByteStream stream, RegistryContext& context);

  void start() override { connection_.start(); }
  void on(registry::Response response) override;
  void on_changed(const registry::ListPtr&) override {}
  void on_changed(const registry::Name& value) override;
  bool tick(Instant now) override;
  void end() override;
  void close() override { connection_.close(); }
  bool has_login() const override { return share_.has_login(); }
  std::size_t held_output_bytes() const override { return held_bytes_; }

 private:
  void on_header() override;
  // Charges for body bytes as they arrive, because declaring a length costs a client nothing.
  void on_body_growth(std::size_t bytes) override;
  void on_body(std::string body) override;
  void on_failure(HttpFailure failure, std::string_view reason) override;
  void on_response_sent() override;
  void on_closed() override;

  // Checks the password, if there is one, and then submits the call.
  void log_in(bool was_delayed);
  void on_login(const RegistryLogin& login);
  void submit(registry::Credentials credentials);
  void run_admin_task(const registry::Token& caller);
  // Holds back the reply to a long poll until one of its configs changes, or the poll times out.
  void hold();
  void reply(registry::nacos::HttpReply reply);
  void set_held_bytes(std::size_t bytes);

  const registry::ClientId id_;
  RegistryContext& context_;
  HttpConnection connection_;
  registry::nacos::InputShare share_;
  const registry::nacos::HttpRoute* route_ = nullptr;  // the route of the current request
  registry::nacos::Form form_;
  // The registry call for the current request. Its `reply` is null during the credential check that precedes the body.
  registry::nacos::HttpCall call_;
  std::shared_ptr<const bool> login_;  // non-null while a password check is in progress
  bool is_held_ = false;               // a long poll waits for its reply
  registry::nacos::Text output_;       // the body of the reply, until the client has taken it
  std::size_t held_bytes_ = 0;         // the bytes of `output_` that have been reported to the context
};

}  // namespace warren::server
