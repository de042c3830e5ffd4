// The protocol of the backend `http`, which is that of RabbitMQ's plugin (docs/guides/logins.md).
#pragma once

#include <string>
#include <string_view>

#include "base/secret.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// The keys auth_http.*_path of rabbitmq.conf, with RabbitMQ's defaults.
struct ServiceUrls {
  std::string user = "http://localhost:8000/auth/user";
  std::string vhost = "http://localhost:8000/auth/vhost";
  std::string resource = "http://localhost:8000/auth/resource";
  std::string topic = "http://localhost:8000/auth/topic";

  const std::string& of(const access::BackendRequest& request) const;
};

// Returns the fields of the request as a form, which is also a valid query.
Secret form_of(const access::BackendRequest& request);

// Grants only for the status 200 or 201 with the first word "allow". Anything but that and "deny" is a failure.
access::BackendReply read_service_answer(const access::BackendRequest& request, unsigned status, std::string_view body);

}  // namespace warren::auth
