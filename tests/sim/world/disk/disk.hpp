// The simulated disk of one node: directories, the store, free space and faults. Deterministic for a seed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.hpp"
#include "persist/file.hpp"
#include "persist/store.hpp"
#include "tests/sim/world/disk/sector_file.hpp"

namespace warren::sim {

// The files of a directory. Handles share them: a removed file exists until its last handle is closed.
struct SimFiles {
  std::map<std::string, std::shared_ptr<SectorFile>, std::less<>> present;
  std::vector<std::pair<std::string, std::shared_ptr<SectorFile>>> removed;  // a power loss may bring them back
};

struct SimValue {
  std::string bytes;
  bool damaged = false;
};
using SimValues = std::map<std::pair<persist::StoreTable, std::string>, SimValue>;

class Disk {
 public:
  Disk(std::uint64_t seed, const DiskSettings& settings) : rng_(seed), settings_(settings) {}
  // Copies contents, settings and random state, but no handles.
  Disk(const Disk& other);
  Disk& operator=(const Disk&) = delete;

  // ---- for the node ----

  // Creates the directory if it does not exist. Requires: the disk outlives it. After a crash all its operations fail.
  std::unique_ptr<persist::Directory> directory(std::string_view name);
  // See directory().
  std::unique_ptr<persist::Store> store();
  std::uint64_t used_bytes() const;
  std::uint64_t free_bytes() const;

  // ---- for the simulation ----

  void set(const DiskSettings& settings) { settings_ = settings; }
  const DiskSettings& settings() const { return settings_; }
  Micros latency() { return 1 + static_cast<Micros>(rng_.below(static_cast<std::uint64_t>(settings_.latency_max))); }
  // Ends the process or the power. All handles fail afterwards; the next process opens new ones.
  void crash(CrashKind kind);
  // After this many further changes and fsyncs, the next one happens partly or not at all, and all operations fail
  // until crash().
  void crash_after_operations(std::uint64_t operations);
  void cancel_countdown() { counting_ = false; }
  // Whether the countdown has run out.
  bool crashed() const { return crashed_; }
  std::uint64_t operations() const { return operations_; }
  // Number of flipped bits so far.
  std::uint64_t flips() const { return flips_; }
  // Flips a bit of a file, or corrupts a body in the store. Returns false if there is none.
  bool flip();
  // The kernel writes its page cache: everything written so far is durable.
  void write_back();
  // Replaces the contents with those of another disk. Requires: no process runs.
  void restore(const Disk& snapshot);
  const SimValues& values() const { return values_; }
  const std::map<std::string, SimFiles, std::less<>>& directories() const { return directories_; }

  // ---- for its directories, files and store ----

  enum class Fault : std::uint8_t { none, error, interrupted };
  std::uint64_t generation() const { return generation_; }
  bool alive(std::uint64_t generation) const { return generation == generation_ && !crashed_; }
  // Decides the result of a change that fails once in `error_each`. Requires: alive().
  Fault next_fault(std::uint64_t error_each);
  bool read_fails() { return settings_.read_error_each != 0 && rng_.one_in(settings_.read_error_each); }
  bool has_room(std::uint64_t bytes) const {
    return settings_.capacity_bytes == kUnlimitedBytes || bytes <= free_bytes();
  }
  Rng& rng() { return rng_; }
  SimValues& mutable_values() { return values_; }
  std::map<std::string, SimFiles, std::less<>>& mutable_directories() { return directories_; }

 private:
  Rng rng_;
  DiskSettings settings_;
  std::map<std::string, SimFiles, std::less<>> directories_;
  SimValues values_;
  std::uint64_t generation_ = 0;
  std::uint64_t operations_ = 0;
  std::uint64_t countdown_ = 0;
  std::uint64_t flips_ = 0;
  bool counting_ = false;
  bool crashed_ = false;
};

}  // namespace warren::sim
