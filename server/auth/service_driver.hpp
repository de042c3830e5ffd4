// The `http` authentication backend.
#pragma once

#include "server/auth/backend_driver.hpp"
#include "server/auth/http_client.hpp"

namespace warren::server {

// Sends requests to an HTTP authentication service. Requires: the constructor's references outlive it.
class ServiceDriver final : public BackendDriver {
 public:
  // Throws std::runtime_error if a TLS file cannot be used.
  ServiceDriver(boost::asio::io_context& context, const HttpServiceSettings& settings);

  auth::BackendQueue::Limits queue_limits() const override {
    return {HttpClient::kIdleConnectionsMax, settings_.request_timeout_ms};
  }
  void ask(auth::BackendQueue::JobPtr job, ReplyHandler done) override;

 private:
  const HttpServiceSettings& settings_;
  HttpClient client_;
};

}  // namespace warren::server
