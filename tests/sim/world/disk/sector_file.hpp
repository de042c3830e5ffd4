// A file: its content in the page cache, and its durable content (the platter).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/world/disk/disk_settings.hpp"

namespace warren::sim {

inline constexpr std::uint64_t kSectorBytes = 512;

class SectorFile {
 public:
  // The file contains zeros and is durable.
  explicit SectorFile(std::uint64_t bytes) : cached_(bytes, '\0'), platter_(cached_) {}

  std::uint64_t size() const { return cached_.size(); }
  std::uint64_t read(std::uint64_t offset, char* to, std::uint64_t bytes) const;
  void write(std::uint64_t offset, std::string_view bytes);
  // Writes a prefix of the bytes, and sometimes another part of them.
  void write_in_part(std::uint64_t offset, std::string_view bytes, Rng& rng);
  void sync();
  // Some sectors become durable. Later fsyncs treat the other ones as written, although they are not.
  void fail_sync(Rng& rng);
  // Some sectors become durable. Later fsyncs write the other ones.
  void sync_in_part(Rng& rng);
  void crash(CrashKind kind, Rng& rng);
  // Flips a durable bit, and reads see it. A later fsync of an earlier write may still overwrite it.
  void flip_bit(Rng& rng);

  // The content after a power loss that loses all unsynced sectors.
  const std::string& platter() const { return platter_; }

 private:
  // The content of a sector after a write.
  struct Sector {
    std::uint64_t number = 0;
    std::string bytes;
  };
  using Write = std::vector<Sector>;

  void write_through(const Sector& sector);
  void lose_power(Rng& rng);

  std::string cached_;
  std::string platter_;
  std::vector<Write> unsynced_;  // since the last fsync
};

}  // namespace warren::sim
