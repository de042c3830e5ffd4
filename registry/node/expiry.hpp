// Decides on the leader what has expired: silent instances, those of lost nodes, and overrides without an instance.
#pragma once

#include <map>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "registry/settings.hpp"
#include "registry/store/store.hpp"

namespace warren::registry {

// Nothing is stored. Whenever beats may have been lost on their way, all times begin again: under a new leader, after a
// pause of this process, and when a node or a connection between nodes fails.
class Expiry {
 public:
  static constexpr Instant kCheckEach_ms = 500;
  static constexpr Instant kOverrideKept_ms = 60'000;

  void on_beats(std::span<const RecordId> registrations, Instant now);
  // Must be called every kCheckEach_ms while the store has registrations or overrides.
  std::vector<Command> check(const RegistryStore& store, const Settings& settings, const View& view);

 private:
  void check_beats(const RegistryStore& store, const View& view, std::vector<Command>& commands);
  void check_processes(const RegistryStore& store, Instant grace_ms, const View& view, std::vector<Command>& commands);
  void check_overrides(const RegistryStore& store, Instant now, std::vector<Command>& commands);

  Instant checked_at_ = 0;
  std::vector<Connection> running_;                  // the processes of the nodes at that time
  std::vector<NodeId> unreachable_;                  // likewise
  std::unordered_map<RecordId, Instant> last_beat_;  // or when the registration was first seen
  std::map<Connection, Instant> lost_since_;         // by process
  std::map<RecordId, Instant> unused_since_;         // of overrides
};

// Passes the beats that a node receives on to the leader, outside the log.
class BeatReports {
 public:
  static constexpr Instant kReportEach_ms = 200;
  static constexpr std::size_t kReportedMax = 1 << 18;

  void add(RecordId registration);
  // Returns the beats to report now. Each is in three reports, because one may be lost.
  std::vector<RecordId> take(Instant now);
  Instant deadline() const { return repeats_.empty() ? kNever : report_at_; }

 private:
  std::map<RecordId, int> repeats_;  // that are left
  Instant report_at_ = 0;
};

}  // namespace warren::registry
