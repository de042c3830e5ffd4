// The backend `http`.
#pragma once

#include "server/logins/backend_driver.hpp"
#include "server/logins/http_client.hpp"

namespace warren::server {

// Requires: the constructor's references outlive it.
class ServiceDriver final : public BackendDriver {
 public:
  // Throws like BackendTls.
  ServiceDriver(boost::asio::io_context& context, const HttpServiceSettings& settings);

  logins::BackendQueue::Limits queue_limits() const override {
    return {HttpClient::kIdleConnectionsMax, settings_.request_timeout_ms};
  }
  void ask(logins::BackendQueue::JobPtr job, ReplyHandler done) override;

 private:
  const HttpServiceSettings& settings_;
  HttpClient client_;
};

}  // namespace warren::server
