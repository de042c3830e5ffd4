// The effects of this module, which its driver carries out in their order.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/log_line.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/session/client_address.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::shovel {

// Never used twice. The upper half is the number of the link.
using SocketId = std::uint64_t;

// The driver reports only a failure. The socket is read from the start, and may be written at once.
struct Connect {
  SocketId socket = 0;
  Uri uri;
  broker::session::ClientAddress client;  // as which a shard accepts a local connection
  std::string vhost = {};                 // of the link
};

// The driver gives the buffer back when all is sent. A socket has one write at a time.
struct Write {
  SocketId socket = 0;
  ByteBuffer bytes;
};

struct SetReading {
  SocketId socket = 0;
  bool on = true;
};

// Also follows a failure.
struct Close {
  SocketId socket = 0;
};

// The driver proposes a command, and ignores the result.
using Effect = std::variant<Connect, Write, SetReading, Close, broker::Command, LogLine>;
using Effects = std::vector<Effect>;

}  // namespace warren::shovel
