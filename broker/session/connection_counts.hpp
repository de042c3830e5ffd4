// Counts the connections and channels of vhosts, users and this node, as far as one shard knows them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/ids.hpp"

namespace warren::broker::session {

// The connection and channel counts of a vhost or a user, or of a whole node if neither is set.
struct ClientTotal {
  VhostId vhost = {};
  std::uint32_t connections = 0;
  std::string user = {};
  std::uint32_t channels = 0;

  // The key by which ClientTotals are sorted.
  auto key() const { return std::tuple<VhostId, std::string_view>(vhost, user); }
  friend bool operator==(const ClientTotal&, const ClientTotal&) = default;
  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.vhost.value);
    visit.number(2, self.connections);
    visit.text(3, self.user);
    visit.number(4, self.channels);
  }
};
using ClientTotals = std::vector<ClientTotal>;  // one entry per key

// Counts the connections and channels of one shard's clients. set_remote() supplies the other shards' counts, for the
// vhosts, users and nodes that have a limit.
class ConnectionCounts {
 public:
  struct Total {
    std::uint32_t connections = 0;
    std::uint32_t channels = 0;
  };

  // The kinds of memory that clients can make the node hold without publishing, so that no alarm stops their growth.
  enum class Held : std::uint8_t { unacked, output };
  // How much of one kind of memory the connections of one vhost hold.
  struct Holding {
    std::size_t bytes = 0;
    std::size_t connections = 0;  // the number of connections that hold some of this memory
  };

  // Counts a connection that has opened a vhost. The user is empty for an operator.
  void add(VhostId vhost, std::string_view user);
  // Stops counting a connection. Requires: a previous add() with the same arguments.
  void remove(VhostId vhost, std::string_view user);
  // Updates the totals when one connection's channel count changes from `before` to `now`.
  void change_channels(std::string_view user, std::size_t before, std::size_t now);
  // Updates the vhost's total when the memory of one connection's channels and consumers changes.
  void change_channel_bytes(VhostId vhost, std::size_t before, std::size_t now);
  // Updates the vhost's total when the memory of one connection's unacked deliveries or unsent output changes.
  void change_holding(VhostId vhost, Held kind, std::size_t before, std::size_t now);
  void set_remote(const ClientTotals& counts);

  // The counts of this shard alone. The maps contain only the vhosts and users that have clients here.
  const std::map<VhostId, Total>& local_vhosts() const { return local_.vhosts; }
  const std::map<std::string, Total, std::less<>>& local_users() const { return local_.users; }
  Total local_user(std::string_view user) const { return of(local_.users, user); }
  Total local_node() const { return local_.node; }
  std::size_t local_channel_bytes(VhostId vhost) const;
  Holding local_holding(VhostId vhost, Held kind) const;
  // vhost() and user() return cluster-wide totals; node() returns the total over all shards of this node.
  Total vhost(VhostId vhost) const { return sum(of(local_.vhosts, vhost), of(remote_.vhosts, vhost)); }
  Total user(std::string_view user) const { return sum(local_user(user), of(remote_.users, user)); }
  Total node() const { return sum(local_.node, remote_.node); }
  // Returns whether the shard's own counts have changed since the last call.
  bool take_changed() { return std::exchange(changed_, false); }

 private:
  struct Counts {
    std::map<VhostId, Total> vhosts = {};
    std::map<std::string, Total, std::less<>> users = {};
    Total node = {};
  };

  template <class Map, class Key>
  static Total of(const Map& counts, const Key& key) {
    const auto found = counts.find(key);
    return found == counts.end() ? Total{} : found->second;
  }
  static Total sum(Total one, Total other) {
    return {one.connections + other.connections, one.channels + other.channels};
  }
  void forget_if_idle(std::string_view user);

  Counts local_;
  Counts remote_;
  // Each vhost's channel and consumer memory on this shard; no entry is zero.
  std::map<VhostId, std::size_t> channel_bytes_;
  // Each vhost's memory in unacked deliveries and unsent output on this shard. No entry is empty.
  std::map<std::pair<VhostId, Held>, Holding> holdings_;
  bool changed_ = false;
};

}  // namespace warren::broker::session
