#include "tests/sim/world/disk/disk.hpp"

#include <algorithm>
#include <iterator>

#include "tests/sim/world/disk/sim_file.hpp"
#include "tests/sim/world/disk/sim_store.hpp"

namespace warren::sim {

Disk::Disk(const Disk& other)
    : rng_(other.rng_),
      settings_(other.settings_),
      directories_(other.directories_),
      values_(other.values_),
      generation_(other.generation_),
      operations_(other.operations_),
      countdown_(other.countdown_),
      flips_(other.flips_),
      counting_(other.counting_),
      crashed_(other.crashed_) {
  for (auto& [name, files] : directories_) {
    for (auto& [file_name, file] : files.present) file = std::make_shared<SectorFile>(*file);
    for (auto& [file_name, file] : files.removed) file = std::make_shared<SectorFile>(*file);
  }
}

std::unique_ptr<persist::Directory> Disk::directory(std::string_view name) {
  return std::make_unique<SimDirectory>(*this, directories_[std::string(name)]);
}

std::unique_ptr<persist::Store> Disk::store() { return std::make_unique<SimStore>(*this); }

std::uint64_t Disk::used_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [name, files] : directories_)
    for (const auto& [file_name, file] : files.present) bytes += file->size();
  for (const auto& [key, value] : values_) bytes += key.second.size() + value.bytes.size();
  return bytes;
}

std::uint64_t Disk::free_bytes() const {
  const std::uint64_t used = used_bytes();
  return settings_.capacity_bytes > used ? settings_.capacity_bytes - used : 0;
}

Disk::Fault Disk::next_fault(std::uint64_t error_each) {
  ++operations_;
  if (counting_ && countdown_-- == 0) {
    counting_ = false;
    crashed_ = true;
    return Fault::interrupted;
  }
  return error_each != 0 && rng_.one_in(error_each) ? Fault::error : Fault::none;
}

void Disk::crash_after_operations(std::uint64_t operations) {
  countdown_ = operations;
  counting_ = true;
}

void Disk::crash(CrashKind kind) {
  ++generation_;
  crashed_ = false;
  counting_ = false;
  for (auto& [name, files] : directories_) {
    if (kind == CrashKind::power)
      for (auto& [file_name, file] : files.removed)
        if (rng_.one_in(2)) files.present.try_emplace(file_name, std::move(file));
    files.removed.clear();
    for (auto& [file_name, file] : files.present) file->crash(kind, rng_);
  }
  if (settings_.flip_each != 0 && rng_.one_in(settings_.flip_each)) flip();
}

void Disk::write_back() {
  for (auto& [name, files] : directories_)
    for (auto& [file_name, file] : files.present) file->sync();
}

void Disk::restore(const Disk& snapshot) {
  Disk copy(snapshot);
  for (auto& [name, files] : directories_) files = std::move(copy.directories_[name]);
  values_ = std::move(copy.values_);
  crash(CrashKind::power);
}

bool Disk::flip() {
  std::vector<SectorFile*> files;
  for (const auto& [name, directory] : directories_)
    for (const auto& [file_name, file] : directory.present)
      if (file->size() != 0) files.push_back(file.get());
  std::vector<SimValue*> bodies;  // the store has all other values twice
  for (auto& [name, value] : values_)
    if (name.first == persist::StoreTable::bodies) bodies.push_back(&value);
  const std::size_t choices = files.size() + bodies.size();
  if (choices == 0) return false;
  ++flips_;
  const std::size_t choice = rng_.below(choices);
  if (choice < files.size())
    files[choice]->flip_bit(rng_);
  else
    bodies[choice - files.size()]->damaged = true;
  return true;
}

}  // namespace warren::sim
