#include "cluster/controller/control_messages.hpp"

#include "base/records.hpp"

namespace warren::cluster {

std::string encode(const ControlMessage& message) { return write_message(message); }

bool decode(std::string_view bytes, ControlMessage& message) { return read_message(bytes, message); }

}  // namespace warren::cluster
