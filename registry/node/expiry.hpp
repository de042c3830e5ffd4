// Decides on the Raft leader what has expired: instances without heartbeats, instances of lost nodes, and overrides
// without an instance.
#pragma once

#include <map>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "registry/settings.hpp"
#include "registry/store/store.hpp"

namespace warren::registry {

// The timers exist only in memory. All of them restart whenever heartbeats may have been lost in transit: under a new
// leader, after a pause of this process, and when a node or a connection between nodes fails.
class Expiry {
 public:
  static constexpr Instant kCheckEach_ms = 500;
  static constexpr Instant kOverrideKept_ms = 60'000;

  void on_beats(std::span<const RecordId> registrations, Instant now);
  // Returns the commands for everything that has expired. Must be called every kCheckEach_ms while the store contains
  // registrations or overrides.
  std::vector<Command> check(const RegistryStore& store, const Settings& settings, const View& view);

 private:
  void check_beats(const RegistryStore& store, const View& view, std::vector<Command>& commands);
  void check_processes(const RegistryStore& store, Instant grace_ms, const View& view, std::vector<Command>& commands);
  void check_overrides(const RegistryStore& store, Instant now, std::vector<Command>& commands);

  Instant checked_at_ = 0;
  std::vector<Connection> running_;                  // the node processes that were running at `checked_at_`
  std::vector<NodeId> unreachable_;                  // the nodes that were unreachable at `checked_at_`
  std::unordered_map<RecordId, Instant> last_beat_;  // last heartbeat of each registration, or when it was first seen
  std::map<Connection, Instant> lost_since_;         // when each node process was lost
  std::map<RecordId, Instant> unused_since_;         // since when each override has had no instance
};

// Forwards the instance heartbeats that this node receives to the leader, bypassing the Raft log.
class BeatReports {
 public:
  static constexpr Instant kReportEach_ms = 200;
  static constexpr std::size_t kReportedMax = 1 << 18;

  void add(RecordId registration);
  // Returns the heartbeats to report now. Each is included in three reports, because a report may be lost.
  std::vector<RecordId> take(Instant now);
  Instant deadline() const { return repeats_.empty() ? kNever : report_at_; }

 private:
  std::map<RecordId, int> repeats_;  // how many more reports must include each heartbeat
  Instant report_at_ = 0;
};

}  // namespace warren::registry
