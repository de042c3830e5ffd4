#include "cluster/membership/membership_rpc.hpp"

#include "base/records.hpp"

namespace warren::cluster {

std::string encode(const RpcMessage& message) { return write_message(message); }

bool decode(std::string_view bytes, RpcMessage& message) { return read_message(bytes, message); }

}  // namespace warren::cluster
