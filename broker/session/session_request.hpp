// A question that a session cannot answer without an authentication backend.
#pragma once

#include "base/ids.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::broker::session {

// A session's request to an authentication backend. The driver passes the replies to Session::on_backend_reply().
struct SessionRequest {
  SessionId session;
  access::BackendRequest request;
};

}  // namespace warren::broker::session
