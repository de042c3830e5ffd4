#include "cluster/raft/incoming_snapshot.hpp"

#include <memory>
#include <utility>

namespace warren::raft {

bool IncomingSnapshot::add(const InstallSnapshot& part) {
  if (last_ != part.last || total_ != part.total) {
    Configuration configuration;
    if (!decode(part.configuration, configuration)) return false;
    *this = {};
    last_ = part.last;
    configuration_ = std::move(configuration);
    total_ = part.total;
  }
  if (part.offset == bytes_.size()) bytes_ += part.bytes;
  return true;
}

Snapshot IncomingSnapshot::take() {
  IncomingSnapshot complete = std::exchange(*this, {});
  SnapshotBytes bytes;
  if (complete.total_ > 0) bytes = std::make_shared<const std::string>(std::move(complete.bytes_));
  return {complete.last_, std::move(complete.configuration_), std::move(bytes)};
}

}  // namespace warren::raft
