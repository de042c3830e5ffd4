#include "cluster/controller/control_messages.hpp"

#include "base/records.hpp"

namespace warren::cluster {

std::string encode(const ControlMessage& message) { return write_message(message); }

bool decode(std::string_view bytes, ControlMessage& message) { return read_message(bytes, message); }

std::optional<bool> is_from_supported_version(std::string_view bytes) {
  ControlMessage message;
  if (!decode(bytes, message) || !std::holds_alternative<Heartbeat>(message)) return std::nullopt;
  const std::string& version = std::get<Heartbeat>(message).status.version;
  return !version.starts_with("0.4.") && !version.starts_with("0.5.");
}

}  // namespace warren::cluster
