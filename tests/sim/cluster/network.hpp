// The network of a simulated cluster: which nodes reach each other, delays, and the batch streams.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/rng.hpp"
#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

// From the first to the second.
using Direction = std::pair<MemberIndex, MemberIndex>;

// The frames that one shard has sent to another node, and that node has not received yet (server/peers/lane).
struct Lane {
  struct Frame {
    ShardIndex to = 0;
    std::string bytes;
  };

  std::deque<Frame> frames;
  bool moving = false;  // the next delivery is scheduled
};

// One direction of a batch stream, as its sender has it (server/peers/stream_agreement).
struct BatchStream {
  // The last stream on which both have agreed. A lane carries frames while neither of its threads has seen a later
  // reset.
  struct Agreed {
    std::uint64_t receiver_incarnation = 0;
    std::uint64_t sender_resets = 0;
    std::uint64_t receiver_resets = 0;
    friend bool operator==(const Agreed&, const Agreed&) = default;
  };

  std::uint64_t generation = 0;
  std::uint64_t peer_incarnation = 0;  // of the process that agreed to the stream; 0: none yet, or it was reset
  Agreed agreed;
  std::map<ShardIndex, Lane> lanes;  // by the sending shard
};

class Network {
 public:
  explicit Network(std::uint64_t seed) : rng_(seed) {}

  bool reaches(MemberIndex from, MemberIndex to) const {
    return !cuts_.contains({from, to}) && !rejections_.contains(std::minmax(from, to));
  }
  bool linked(MemberIndex a, MemberIndex b) const { return reaches(a, b) && reaches(b, a); }
  void cut(MemberIndex from, MemberIndex to) { cuts_.insert({from, to}); }
  void cut_both(MemberIndex a, MemberIndex b) { cut(a, b), cut(b, a); }
  void restore(MemberIndex a, MemberIndex b) { cuts_.erase({a, b}), cuts_.erase({b, a}); }
  void heal() {
    cuts_.clear();
    rejections_.clear();
  }
  bool is_connected() const { return cuts_.empty() && rejections_.empty(); }
  // Closes the connections of two nodes, and allows no new ones until admit() or heal().
  void reject(MemberIndex a, MemberIndex b) {
    rejections_.insert(std::minmax(a, b));
    closed_.insert(std::minmax(a, b));
  }
  void admit(MemberIndex a, MemberIndex b) { rejections_.erase(std::minmax(a, b)); }
  // Returns whether the two nodes need new connections, which they have from now on.
  bool reconnect(MemberIndex a, MemberIndex b) { return closed_.erase(std::minmax(a, b)) != 0; }

  void set_delays(Micros delay_max, std::uint64_t lose_each) { delay_max_ = delay_max, lose_each_ = lose_each; }
  void slow_down(MemberIndex a, MemberIndex b, Micros more) { slow_[{a, b}] = slow_[{b, a}] = more; }
  void slow_down_one_way(MemberIndex from, MemberIndex to, Micros more) { slow_[{from, to}] = more; }
  // Control messages are not delayed.
  void delay_batches(MemberIndex from, MemberIndex to, Micros more) { batch_delays_[{from, to}] = more; }
  void remove_faults() {
    heal();
    slow_.clear();
    batch_delays_.clear();
    set_delays(2 * kMilli, 0);
  }
  bool drops_message() { return lose_each_ != 0 && rng_.one_in(lose_each_); }
  // Messages in one direction keep their order.
  Micros arrival(MemberIndex from, MemberIndex to, Micros now);
  Micros batch_delay(MemberIndex from, MemberIndex to) {
    const auto slow = batch_delays_.find({from, to});
    return random_delay() + (slow == batch_delays_.end() ? 0 : slow->second);
  }
  Micros random_delay() { return 1 + static_cast<Micros>(rng_.below(static_cast<std::uint64_t>(delay_max_))); }

  BatchStream& stream(MemberIndex from, MemberIndex to) { return streams_[{from, to}]; }
  // Ends all streams that the process sends.
  void end_process(MemberIndex process);
  // Both nodes agree on a stream. Returns whether the first and the second one must reset their lanes.
  std::pair<bool, bool> resume_streams(const Member& a, const Member& b);

 private:
  Rng rng_;
  Micros delay_max_ = 2 * kMilli;
  std::uint64_t lose_each_ = 0;
  std::set<Direction> cuts_;
  std::set<Direction> rejections_;  // the lower index first
  std::set<Direction> closed_;      // likewise
  std::map<Direction, Micros> slow_;
  std::map<Direction, Micros> batch_delays_;
  std::map<Direction, Micros> last_arrival_;
  std::map<Direction, BatchStream> streams_;
};

}  // namespace warren::sim::multi_node
