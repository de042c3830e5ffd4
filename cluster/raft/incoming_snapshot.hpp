// Collects the parts of a snapshot that the leader sends.
#pragma once

#include <cstddef>
#include <string>

#include "cluster/raft/messages.hpp"
#include "cluster/raft/persistent_state.hpp"

namespace warren::raft {

class IncomingSnapshot {
 public:
  // Appends the part if it is the next one expected. A part of a different snapshot discards what was collected so far.
  // Returns false if the part's configuration is invalid.
  bool add(const InstallSnapshot& part);
  std::size_t received() const { return bytes_.size(); }  // bytes received so far, without gaps
  bool is_complete() const { return bytes_.size() >= total_; }
  // Returns the complete snapshot, and resets this object.
  Snapshot take();

 private:
  LogId last_;
  Configuration configuration_;
  std::size_t total_ = 0;
  std::string bytes_;
};

}  // namespace warren::raft
