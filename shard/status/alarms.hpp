// Combines the alarms of this node and of its peers, and decides whether publishers are blocked.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/log_line.hpp"
#include "cluster/controller/status/node_event.hpp"

namespace warren::shard {

struct ResourceUsage;

// The conditions that raise an alarm, as known to this shard.
struct AlarmCauses {
  bool memory = false;
  bool disk_space = false;
  bool wal = false;    // WAL writes fail
  bool store = false;  // store writes fail
  bool descriptors = false;
  bool node_disk = false;  // disk writes of any shard keep failing, or have hung for longer than the wait limit
};

// Tracks the resource alarms of this node and its peers. Each set of alarms is a bit mask of broker::session::Alarm.
class Alarms {
 public:
  struct Change {
    bool own_changed = false;
    std::vector<cluster::NodeEvent> events;
    std::vector<std::string> log;
    LogLines faults = {};  // one line for each new alarm of this node, with the values that caused it
  };

  AlarmCauses causes;

  // Compares this node's resource usage with its limits, and sets `causes`. The caller must call update() afterward.
  void check(const ResourceUsage& usage, std::uint64_t memory_high_watermark_bytes,
             std::uint64_t disk_free_limit_bytes);

  // Recomputes own() and blocking() from `causes` and the peers' alarms, and returns what changed. `node`: this node's
  // name, for the log.
  Change update(std::string_view node);
  // The alarms of this node, as far as this shard knows.
  std::uint8_t own() const { return own_; }
  // The alarms that block publishers.
  std::uint8_t blocking() const { return blocking_; }
  // The number of times that this node has raised an alarm, as far as this shard knows.
  std::uint64_t raised() const { return raised_; }
  // Sets the combined alarms of the other nodes. Returns whether they changed; if so, the caller must call update().
  bool set_peers(std::uint8_t alarms) { return std::exchange(peers_, alarms) != alarms; }

 private:
  // The last measurement of a resource, and its limit.
  struct Level {
    std::uint64_t bytes = 0;
    std::uint64_t limit_bytes = 0;
  };

  std::string describe(std::string_view alarm) const;

  Level memory_;
  Level free_disk_;
  std::uint64_t raised_ = 0;
  std::uint8_t own_ = 0;
  std::uint8_t peers_ = 0;
  std::uint8_t blocking_ = 0;
};

}  // namespace warren::shard
