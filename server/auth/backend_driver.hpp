// The interface through which the authentication thread uses an external backend.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "auth/backend_queue.hpp"
#include "base/exception_guard.hpp"
#include "server/log.hpp"

namespace warren::server {

// Sends requests to one external backend. Runs on the authentication thread.
class BackendDriver {
 public:
  using ReplyHandler = std::function<void(access::BackendReply)>;

  virtual ~BackendDriver() = default;

  virtual auth::BackendQueue::Limits queue_limits() const = 0;
  // Returns the reply if it needs no I/O. Such a request does not wait behind others.
  virtual std::optional<access::BackendReply> answer_at_once(const access::BackendRequest&) { return std::nullopt; }
  // Sends the job's request. Calls `done` once on the same thread, after this call returns and within the timeout.
  virtual void ask(auth::BackendQueue::JobPtr job, ReplyHandler done) = 0;
};

// Logs an exception that was thrown while a driver worked on a request, and returns the reply that fails the request.
inline access::BackendReply reply_after_exception(std::string_view description) {
  log(closed_after_exception("request to an authentication backend", description));
  return access::BackendReply::failure("internal error");
}

// The name of the lookup queue (Lookup::start) for backend hosts. No vhost can have this name.
inline const std::string kBackendLookups{"\0backends", 9};

}  // namespace warren::server
