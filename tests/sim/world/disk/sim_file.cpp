#include "tests/sim/world/disk/sim_file.hpp"

#include <fmt/core.h>

#include <utility>

namespace warren::sim {
namespace {

using persist::IoError;
using persist::IoErrorKind;
using persist::IoResult;

IoError failed(std::string_view what, std::string_view name) {
  return {IoErrorKind::failed, fmt::format("cannot {} {}: the simulated device refuses", what, name)};
}

IoError missing(std::string_view what, std::string_view name) {
  return {IoErrorKind::failed, fmt::format("cannot {} {}: there is no such file", what, name)};
}

IoError full(std::string_view what, std::string_view name) {
  return {IoErrorKind::no_space, fmt::format("cannot {} {}: no space is left", what, name)};
}

}  // namespace

IoError crashed_error(std::string_view what) { return {IoErrorKind::failed, fmt::format("cannot {}: crashed", what)}; }

// ---- files ----

SimFile::SimFile(Disk& disk, std::string name, std::shared_ptr<SectorFile> content)
    : disk_(disk), generation_(disk.generation()), name_(std::move(name)), content_(std::move(content)) {}

IoResult SimFile::write(std::uint64_t offset, std::string_view bytes) {
  if (!disk_.alive(generation_)) return crashed_error("write");
  const Disk::Fault fault = disk_.next_fault(disk_.settings().write_error_each);
  if (fault == Disk::Fault::none) {
    const std::uint64_t end = offset + bytes.size();
    if (end > content_->size() && !disk_.has_room(end - content_->size())) return full("write", name_);
    content_->write(offset, bytes);
    return Done{};
  }
  content_->write_in_part(offset, bytes, disk_.rng());
  return fault == Disk::Fault::error ? failed("write", name_) : crashed_error("write");
}

IoResult SimFile::sync() {
  if (!disk_.alive(generation_)) return crashed_error("sync");
  switch (disk_.next_fault(disk_.settings().sync_error_each)) {
    case Disk::Fault::none: content_->sync(); return Done{};
    case Disk::Fault::error: content_->fail_sync(disk_.rng()); return failed("sync", name_);
    case Disk::Fault::interrupted: break;
  }
  content_->sync_in_part(disk_.rng());
  return crashed_error("sync");
}

Result<std::uint64_t, IoError> SimFile::read(std::uint64_t offset, char* to, std::uint64_t bytes) {
  if (!disk_.alive(generation_)) return crashed_error("read");
  if (disk_.read_fails()) return failed("read", name_);
  return content_->read(offset, to, bytes);
}

// ---- directories ----

std::unique_ptr<persist::File> SimDirectory::handle(std::string_view name, std::shared_ptr<SectorFile> content) {
  return std::make_unique<SimFile>(disk_, std::string(name), std::move(content));
}

Result<std::unique_ptr<persist::File>, IoError> SimDirectory::open(std::string_view name) {
  if (!disk_.alive(generation_)) return crashed_error("open");
  const auto found = files_.present.find(name);
  if (found == files_.present.end()) return missing("open", name);
  return handle(name, found->second);
}

Result<std::unique_ptr<persist::File>, IoError> SimDirectory::create(std::string_view name, std::uint64_t bytes) {
  if (!disk_.alive(generation_)) return crashed_error("create");
  const Disk::Fault fault = disk_.next_fault(disk_.settings().write_error_each);
  if (fault == Disk::Fault::error) return failed("create", name);
  if (files_.present.contains(name))
    return IoError{IoErrorKind::failed, fmt::format("cannot create {}: it exists", name)};
  if (!disk_.has_room(bytes)) return full("create", name);
  if (fault == Disk::Fault::interrupted) {
    // The file may exist, and may be shorter than requested.
    if (disk_.rng().one_in(2)) files_.present.emplace(name, std::make_shared<SectorFile>(disk_.rng().below(bytes + 1)));
    return crashed_error("create");
  }
  files_.removed.clear();
  return handle(name, files_.present.emplace(name, std::make_shared<SectorFile>(bytes)).first->second);
}

void SimDirectory::move(std::string_view from, std::string_view to) {
  std::shared_ptr<SectorFile> content = files_.present.find(from)->second;
  files_.present.erase(files_.present.find(from));
  files_.present.insert_or_assign(std::string(to), std::move(content));
  files_.removed.clear();
}

IoResult SimDirectory::rename(std::string_view from, std::string_view to) {
  if (!disk_.alive(generation_)) return crashed_error("rename");
  const Disk::Fault fault = disk_.next_fault(disk_.settings().write_error_each);
  if (fault == Disk::Fault::error) return failed("rename", from);
  if (!files_.present.contains(from)) return missing("rename", from);
  if (fault == Disk::Fault::none || disk_.rng().one_in(2)) move(from, to);
  if (fault == Disk::Fault::interrupted) return crashed_error("rename");
  return Done{};
}

IoResult SimDirectory::remove(std::string_view name) {
  if (!disk_.alive(generation_)) return crashed_error("remove");
  const Disk::Fault fault = disk_.next_fault(disk_.settings().write_error_each);
  if (fault == Disk::Fault::error) return failed("remove", name);
  const auto found = files_.present.find(name);
  if (found == files_.present.end()) return missing("remove", name);
  if (fault == Disk::Fault::none || disk_.rng().one_in(2)) {
    files_.removed.emplace_back(found->first, found->second);
    files_.present.erase(found);
  }
  if (fault == Disk::Fault::interrupted) return crashed_error("remove");
  return Done{};
}

Result<std::vector<std::string>, IoError> SimDirectory::list() {
  if (!disk_.alive(generation_)) return crashed_error("list");
  std::vector<std::string> names;
  for (const auto& [name, file] : files_.present) names.push_back(name);
  return names;
}

}  // namespace warren::sim
