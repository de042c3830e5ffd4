// The protocol of the `http` auth backend, compatible with RabbitMQ's plugin (docs/guides/logins.md).
#pragma once

#include <string>
#include <string_view>

#include "base/secret.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// The auth_http.*_path settings of rabbitmq.conf, with RabbitMQ's defaults.
struct ServiceUrls {
  std::string user = "http://localhost:8000/auth/user";
  std::string vhost = "http://localhost:8000/auth/vhost";
  std::string resource = "http://localhost:8000/auth/resource";
  std::string topic = "http://localhost:8000/auth/topic";

  const std::string& of(const access::BackendRequest& request) const;
};

// Returns the request's fields URL-encoded, for use as a form body or a query string.
Secret form_of(const access::BackendRequest& request);

// Parses the service's response. Access is granted only for status 200 or 201 with a body whose first word is "allow".
// Any response other than that or "deny" counts as a backend failure.
access::BackendReply read_service_answer(const access::BackendRequest& request, unsigned status, std::string_view body);

}  // namespace warren::auth
