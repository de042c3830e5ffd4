#include "cluster/controller/log_command.hpp"

#include "base/records.hpp"

namespace warren::cluster {

std::string encode(const LogCommand& command) { return write_record(command); }

bool decode(std::string_view bytes, LogCommand& command) {
  return read_record(bytes, command) && command.proposer && command.seq != 0;
}

}  // namespace warren::cluster
