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

// Identifies a socket, and is never reused. The upper 32 bits are the number of the link.
using SocketId = std::uint64_t;

// Opens a connection. The driver reports only a failure. The socket is read from the start, and may be written at once.
struct Connect {
  SocketId socket = 0;
  Uri uri;
  broker::session::ClientAddress client;  // the address under which a shard accepts a local connection
  std::string vhost = {};                 // the link's vhost
};

// Writes bytes. The driver returns the buffer when all are sent. A socket has at most one write in progress.
struct Write {
  SocketId socket = 0;
  ByteBuffer bytes;
};

struct SetReading {
  SocketId socket = 0;
  bool on = true;
};

// Closes a socket. Also issued after a failure.
struct Close {
  SocketId socket = 0;
};

// An action for the driver. For a broker::Command, the driver proposes it and ignores the result.
using Effect = std::variant<Connect, Write, SetReading, Close, broker::Command, LogLine>;
using Effects = std::vector<Effect>;

}  // namespace warren::shovel
