#include "cluster/membership/formation_messages.hpp"

#include "base/records.hpp"

namespace warren::cluster {

std::string encode(const FormationMessage& message) { return write_message(message); }

bool decode(std::string_view bytes, FormationMessage& message) { return read_message(bytes, message); }

}  // namespace warren::cluster
