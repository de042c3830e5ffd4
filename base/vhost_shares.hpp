// Divides a limit of memory among the vhosts that use it.
#pragma once

#include <cstddef>
#include <map>

#include "base/ids.hpp"

namespace warren {

// One vhost may take all of the limit. Beyond it, those with the most give way, so a tenant cannot displace smaller
// ones.
class VhostShares {
 public:
  bool empty() const { return shares_.empty(); }
  std::size_t total_bytes() const { return total_bytes_; }
  void add(VhostId vhost, std::size_t bytes) {
    if (bytes == 0) return;
    shares_[vhost] += bytes;
    total_bytes_ += bytes;
  }
  // Requires: these bytes were added.
  void remove(VhostId vhost, std::size_t bytes) {
    if (bytes == 0) return;
    total_bytes_ -= bytes;
    if ((shares_.at(vhost) -= bytes) == 0) shares_.erase(vhost);
  }
  // Whether all vhosts together have more than `bytes_max`, and this one has at least an average share.
  bool must_give_way(VhostId vhost, std::size_t bytes_max) const {
    if (total_bytes_ <= bytes_max) return false;
    const auto share = shares_.find(vhost);
    return share != shares_.end() && share->second * shares_.size() >= total_bytes_;
  }
  // Whether the vhost has more than its part of `bytes_max`, if that is divided equally among those that have bytes.
  bool exceeds_equal_share(VhostId vhost, std::size_t bytes_max) const {
    const auto share = shares_.find(vhost);
    return share != shares_.end() && share->second * shares_.size() > bytes_max;
  }

 private:
  std::map<VhostId, std::size_t> shares_;  // no value is 0
  std::size_t total_bytes_ = 0;            // their sum
};

}  // namespace warren
