// Encodes and decodes Payload, the only protobuf message of the Nacos gRPC protocol.
#pragma once

#include <optional>
#include <string_view>

#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {

// A decoded Payload. The views point into the received message.
struct Payload {
  std::string_view type = {};  // such as "InstanceRequest"
  std::string_view token = {};
  std::string_view json = {};
};

// Returns nullopt if the message is not valid protobuf.
std::optional<Payload> read_payload(std::string_view message);
Text write_payload(std::string_view type, Text json);

}  // namespace warren::registry::nacos
