// The one protobuf message of Nacos over gRPC.
#pragma once

#include <optional>
#include <string_view>

#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {

// Points into the message.
struct Payload {
  std::string_view type = {};  // "InstanceRequest"
  std::string_view token = {};
  std::string_view json = {};
};

// None: the message is no valid protobuf.
std::optional<Payload> read_payload(std::string_view message);
Text write_payload(std::string_view type, Text json);

}  // namespace warren::registry::nacos
