#include "tests/sim/world/disk/damage.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <memory>

namespace warren::sim {
namespace {

constexpr std::uint64_t kBlockBytes = 4096;

std::string contents_of(const SectorFile& file) {
  std::string bytes(file.size(), '\0');
  file.read(0, bytes.data(), bytes.size());
  return bytes;
}

// Most of a preallocated file is zeros, and its beginning and its last write are the delicate parts.
std::uint64_t choose_offset(const std::string& bytes, Rng& rng) {
  const std::uint64_t used = bytes.find_last_not_of('\0') + 1;
  if (used == 0 || rng.one_in(5)) return 0;
  return rng.one_in(4) ? used - 1 : rng.below(used);
}

}  // namespace

std::string damage_files(Disk& disk, Rng& rng) {
  if (disk.directories().empty()) return {};
  auto& files = disk.mutable_directories().begin()->second.present;
  if (files.empty()) return {};
  const auto chosen = std::next(files.begin(), static_cast<std::ptrdiff_t>(rng.below(files.size())));
  const std::string name = chosen->first;
  std::string bytes = contents_of(*chosen->second);
  const std::uint64_t at = choose_offset(bytes, rng);
  std::string text;
  switch (bytes.empty() ? 0 : rng.below(9)) {
    case 0: files.erase(chosen); return fmt::format("{} is missing", name);
    case 1: files.clear(); return "all files of the WAL are missing";
    case 2:
    case 3:
      bytes.resize(at);
      text = fmt::format("{} ends at {}", name, at);
      break;
    case 4:
    case 5: {
      const std::uint64_t first = at - at % kSectorBytes;
      const std::uint64_t count = std::min(rng.one_in(2) ? kSectorBytes : kBlockBytes, bytes.size() - first);
      bytes.replace(first, count, count, '\0');
      text = fmt::format("{} has {} zeros at {}", name, count, first);
      break;
    }
    default: bytes[at] = static_cast<char>(~bytes[at]); text = fmt::format("{} has a wrong byte at {}", name, at);
  }
  chosen->second = std::make_shared<SectorFile>(0);
  chosen->second->write(0, bytes);
  chosen->second->sync();
  return text;
}

std::string damage_chunks(Disk& disk, Rng& rng) {
  const std::uint64_t each = 1 + rng.below(4);
  std::size_t count = 0;
  for (auto& [name, value] : disk.mutable_values()) {
    if (name.first != persist::StoreTable::bodies || !rng.one_in(each)) continue;
    value.damaged = true;
    ++count;
  }
  return count == 0 ? "" : fmt::format("{} chunks are corrupt", count);
}

std::string damage_index(Disk& disk, Rng& rng) {
  const std::uint64_t each = 1 + rng.below(8);
  std::size_t count = 0;
  for (auto& [name, value] : disk.mutable_values()) {
    if (name.first == persist::StoreTable::bodies || !rng.one_in(each)) continue;
    value.damaged = true;
    ++count;
  }
  // The real index does not know which table a lost record was in.
  if (count != 0) disk.mutable_values()[{persist::StoreTable::catalog, "\xff lost"}].damaged = true;
  return count == 0 ? "" : fmt::format("{} records of the index are lost", count);
}

void rebuild_index(Disk& disk) {
  std::erase_if(disk.mutable_values(), [](const auto& entry) {
    return entry.first.first != persist::StoreTable::bodies && entry.second.damaged;
  });
}

}  // namespace warren::sim
