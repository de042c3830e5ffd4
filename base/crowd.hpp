// Chooses which connection to evict when too many are still unauthenticated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace warren {

// Tracks unauthenticated connections by client address. The address with the most connections is evicted first, so that
// one client cannot push the others out. Every call takes logarithmic time.
class Crowd {
 public:
  std::size_t size() const { return addresses_.size(); }
  bool empty() const { return addresses_.empty(); }

  // Adds a connection. A higher number means a newer connection. Requires: the connection was not added yet.
  void add(std::uint64_t connection, const std::string& address);
  // Removes a connection. Does nothing if it is unknown.
  void remove(std::uint64_t connection);
  // Returns the oldest connection of the addresses with the most connections. Requires: !empty().
  std::uint64_t first_to_evict() const { return ranks_.begin()->second; }

 private:
  using Connections = std::set<std::uint64_t>;
  // Sort key of an address: its negated connection count, and its oldest connection.
  using Rank = std::pair<std::ptrdiff_t, std::uint64_t>;

  static Rank rank_of(const Connections& connections) { return {-std::ssize(connections), *connections.begin()}; }

  std::map<std::uint64_t, std::string> addresses_;
  std::map<std::string, Connections> by_address_;  // the connections from each address; no set is empty
  std::set<Rank> ranks_;                           // the rank of each address, in order of eviction
};

}  // namespace warren
