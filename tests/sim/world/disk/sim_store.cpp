#include "tests/sim/world/disk/sim_store.hpp"

#include <utility>

#include "base/check.hpp"
#include "tests/sim/world/disk/sim_file.hpp"

namespace warren::sim {
namespace {

using persist::IoError;
using persist::IoErrorKind;
using persist::IoResult;

void check_key(std::string_view key) {
  WARREN_CHECK(!key.empty() && key.size() <= persist::kKeyBytesMax, "a key has one to kKeyBytesMax bytes");
}

std::uint64_t bytes_of(std::string_view key, std::string_view value) { return key.size() + value.size(); }

// Returns by how much the values grow. Erased bytes do not count: a store writes new data before it frees old data.
std::uint64_t growth_of(const persist::StoreBatch& batch) {
  std::uint64_t bytes = 0;
  for (const auto& put : batch.puts) bytes += bytes_of(put.key, put.value.joined());
  return bytes;
}

void apply_batch(const persist::StoreBatch& batch, SimValues& values) {
  for (const auto& erase : batch.erases) values.erase({erase.table, erase.key});
  for (const auto& put : batch.puts) values.insert_or_assign({put.table, put.key}, SimValue{put.value.joined(), false});
}

}  // namespace

IoResult SimStore::commit(const persist::StoreBatch& batch) {
  for (const auto& put : batch.puts) check_key(put.key);
  for (const auto& erase : batch.erases) check_key(erase.key);
  if (!disk_.alive(generation_)) return crashed_error("commit");
  const Disk::Fault fault = disk_.next_fault(disk_.settings().commit_error_each);
  if (fault == Disk::Fault::error) return IoError{IoErrorKind::failed, "cannot commit: the simulated device refuses"};
  const std::uint64_t growth = growth_of(batch);
  if (growth != 0 && !disk_.has_room(growth)) return IoError{IoErrorKind::no_space, "cannot commit: no space is left"};
  if (fault == Disk::Fault::none || disk_.rng().one_in(2)) apply_batch(batch, disk_.mutable_values());
  if (fault == Disk::Fault::interrupted) return crashed_error("commit");
  return Done{};
}

Result<bool, IoError> SimStore::get(persist::StoreTable table, std::string_view key, ByteBuffer& value) {
  check_key(key);
  if (!disk_.alive(generation_)) return crashed_error("get");
  if (disk_.read_fails()) return IoError{IoErrorKind::failed, "cannot get: the simulated device refuses"};
  const auto found = disk_.values().find({table, std::string(key)});
  if (found == disk_.values().end()) return false;
  if (found->second.damaged) return IoError{IoErrorKind::corrupt, "a value is corrupt"};
  value.clear();
  value.append(found->second.bytes);
  return true;
}

Result<std::uint64_t, IoError> SimStore::scan(persist::StoreTable table, std::string_view from, const Visit& visit) {
  if (!disk_.alive(generation_)) return crashed_error("scan");
  if (disk_.read_fails()) return IoError{IoErrorKind::failed, "cannot scan: the simulated device refuses"};
  std::uint64_t damaged = 0;
  const SimValues& values = disk_.values();
  for (auto at = values.lower_bound({table, std::string(from)}); at != values.end() && at->first.first == table; ++at) {
    if (at->second.damaged)
      ++damaged;
    else if (!visit(at->first.second, at->second.bytes))
      break;
  }
  return damaged;
}

IoResult SimStore::scan_keys(persist::StoreTable table, std::string_view from, const VisitKey& visit) {
  if (!disk_.alive(generation_)) return crashed_error("scan");
  if (disk_.read_fails()) return IoError{IoErrorKind::failed, "cannot scan: the simulated device refuses"};
  const SimValues& values = disk_.values();
  for (auto at = values.lower_bound({table, std::string(from)}); at != values.end() && at->first.first == table; ++at)
    if (!visit(at->first.second)) break;
  return Done{};
}

}  // namespace warren::sim
