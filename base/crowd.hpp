// Chooses which connection gives way when too many have not logged in yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace warren {

// Connections by client address. The busiest address gives way first, so that one client cannot push the others out.
// Every call takes logarithmic time.
class Crowd {
 public:
  std::size_t size() const { return addresses_.size(); }
  bool empty() const { return addresses_.empty(); }

  // A higher number means a younger connection. Requires: it is not in the crowd.
  void add(std::uint64_t connection, const std::string& address);
  // Ignores an unknown connection.
  void remove(std::uint64_t connection);
  // Returns the oldest connection of the addresses that have the most. Requires: !empty().
  std::uint64_t first_to_evict() const { return ranks_.begin()->second; }

 private:
  using Connections = std::set<std::uint64_t>;
  // The negative number of an address's connections, and its oldest one.
  using Rank = std::pair<std::ptrdiff_t, std::uint64_t>;

  static Rank rank_of(const Connections& connections) { return {-std::ssize(connections), *connections.begin()}; }

  std::map<std::uint64_t, std::string> addresses_;
  std::map<std::string, Connections> by_address_;  // none is empty
  std::set<Rank> ranks_;                           // one for each address
};

}  // namespace warren
