// Collects the parts of a snapshot that the leader sends.
#pragma once

#include <cstddef>
#include <string>

#include "cluster/raft/messages.hpp"
#include "cluster/raft/persistent_state.hpp"

namespace warren::raft {

class IncomingSnapshot {
 public:
  // Adds a part if it is the next one. The first part of another snapshot replaces this one. Returns false for an
  // invalid configuration.
  bool add(const InstallSnapshot& part);
  std::size_t received() const { return bytes_.size(); }  // contiguous, from the first byte on
  bool is_complete() const { return bytes_.size() >= total_; }
  // Returns the complete snapshot, and becomes empty.
  Snapshot take();

 private:
  LogId last_;
  Configuration configuration_;
  std::size_t total_ = 0;
  std::string bytes_;
};

}  // namespace warren::raft
