// Divides a memory limit among the vhosts that use it.
#pragma once

#include <cstddef>
#include <map>

#include "base/ids.hpp"

namespace warren {

// Tracks memory use per vhost. One vhost may use the whole limit. Once the limit is exceeded, the vhosts that use the
// most must give way, so that a large tenant cannot displace smaller ones.
class VhostShares {
 public:
  bool empty() const { return shares_.empty(); }
  std::size_t total_bytes() const { return total_bytes_; }
  void add(VhostId vhost, std::size_t bytes) {
    if (bytes == 0) return;
    shares_[vhost] += bytes;
    total_bytes_ += bytes;
  }
  // Subtracts from the vhost's usage. Requires: these bytes were added before.
  void remove(VhostId vhost, std::size_t bytes) {
    if (bytes == 0) return;
    total_bytes_ -= bytes;
    if ((shares_.at(vhost) -= bytes) == 0) shares_.erase(vhost);
  }
  // Whether the total usage exceeds `bytes_max`, and this vhost uses at least the average.
  bool must_give_way(VhostId vhost, std::size_t bytes_max) const {
    if (total_bytes_ <= bytes_max) return false;
    const auto share = shares_.find(vhost);
    return share != shares_.end() && share->second * shares_.size() >= total_bytes_;
  }
  // Whether the vhost uses more than an equal share of `bytes_max`, divided among the vhosts that use any memory.
  bool exceeds_equal_share(VhostId vhost, std::size_t bytes_max) const {
    const auto share = shares_.find(vhost);
    return share != shares_.end() && share->second * shares_.size() > bytes_max;
  }

 private:
  std::map<VhostId, std::size_t> shares_;  // bytes per vhost; never 0
  std::size_t total_bytes_ = 0;            // sum of shares_
};

}  // namespace warren
