// An error that closes the client's channel or connection.
#pragma once

#include <string>
#include <utility>

#include "amqp/reply_codes.hpp"

namespace warren::broker {

// The reply code decides whether the channel or the connection closes. The session prefixes the text with the code's
// name and truncates it to the length that the protocol allows.
struct ClientError {
  amqp::ReplyCode code;
  std::string text;
};

inline ClientError precondition_failed(std::string text) {
  return {amqp::ReplyCode::precondition_failed, std::move(text)};
}

}  // namespace warren::broker
