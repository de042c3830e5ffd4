// An error that closes the client's channel or connection.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "amqp/reply_codes.hpp"

namespace warren::broker {

// An error to report to a client. The reply code decides whether the channel or the connection closes. The session
// prefixes the text with the code's name, and truncates it to the length that the protocol allows.
struct ClientError {
  // The causes that callers treat specially, for example with an exit code of their own. The numbers are stored with
  // rejected proposals: never change them.
  enum class Cause : std::uint8_t {
    other = 0,
    unknown_user = 1,
    unknown_vhost = 2,
    node_running = 3,
    unknown_name = 4,    // the catalog contains no such exchange or queue
    owner_awaited = 5,   // the owner of a replicated queue is down, but the queue may serve again within the wait limit
    not_everywhere = 6,  // a change that revokes access is committed, but a node that may be running lacks it
  };

  amqp::ReplyCode code;
  std::string text;
  Cause cause = Cause::other;
};

inline ClientError precondition_failed(std::string text) {
  return {amqp::ReplyCode::precondition_failed, std::move(text)};
}

}  // namespace warren::broker
