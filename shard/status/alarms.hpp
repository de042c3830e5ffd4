// Combines the alarms of this node and of its peers, and decides whether publishers are blocked.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/controller/status/node_event.hpp"

namespace warren::shard {

struct ResourceUsage;

// The reasons for alarms of this shard.
struct AlarmCauses {
  bool memory = false;
  bool disk_space = false;
  bool wal = false;    // writes fail
  bool store = false;  // writes fail
  bool descriptors = false;
  bool node_disk = false;  // writes of any shard keep failing, or have hung for the time limit of clients
};

// Alarms are sets of broker::session::Alarm.
class Alarms {
 public:
  struct Change {
    bool own_changed = false;
    std::vector<cluster::NodeEvent> events;
    std::vector<std::string> log;
  };

  AlarmCauses causes;

  // Compares what this node uses with its limits. update() must follow.
  void check(const ResourceUsage& usage, std::uint64_t memory_high_watermark_bytes,
             std::uint64_t disk_free_limit_bytes);

  // Computes the alarms of this shard. `node`: its name, for the log.
  Change update(std::string_view node);
  // The alarms of this node, as far as this shard knows.
  std::uint8_t own() const { return own_; }
  // The alarms that block publishers.
  std::uint8_t blocking() const { return blocking_; }
  // Returns whether the alarms of other nodes have changed. Then update() must follow.
  bool set_peers(std::uint8_t alarms) { return std::exchange(peers_, alarms) != alarms; }

 private:
  std::uint8_t own_ = 0;
  std::uint8_t peers_ = 0;
  std::uint8_t blocking_ = 0;
};

}  // namespace warren::shard
