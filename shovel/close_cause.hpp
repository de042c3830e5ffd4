// Decodes why a broker closed a channel or a connection.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::shovel {

// The causes that share an AMQP reply code with others, so that only the reply text tells them apart.
enum class CloseCause : std::uint8_t {
  other,
  absent,            // 404: the queue or exchange does not exist. A queue whose node is down has the same code.
  vhost_forbidden,   // 530: the user has no permissions in the vhost. A connection limit has the same code.
  arguments_differ,  // 406: a declaration differs from the existing object in an "x-" argument
};

// Recognizes the reply texts that RabbitMQ 3.8 to 3.13 defines for these causes. Warren sends the same texts.
CloseCause close_cause(std::string_view reply_text);

}  // namespace warren::shovel
