// A real directory for a store, because LMDB needs real files. It knows which bytes a power failure would keep.
#pragma once

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.hpp"
#include "base/rng.hpp"
#include "persist/disk/disk_directory.hpp"
#include "persist/store/file_store.hpp"
#include "tests/persist/disk/temporary_directory.hpp"

namespace warren::persist {

using StoreFiles = std::map<std::string, std::string>;  // bytes by name

// Fsyncs are only recorded. A failed one loses some of the unsynced sectors, as in Linux.
class StoreDirectory final : public Directory {
 public:
  // Called before each write, fsync and rename, except the writes of LMDB itself. Returns whether it fails.
  std::function<bool(std::string_view operation, std::string_view name)> fails = [](auto, auto) { return false; };
  bool is_full = false;  // no file grows, except by the writes of LMDB itself

  explicit StoreDirectory(const StoreFiles& files = {}) : disk_(std::move(*DiskDirectory::open(place_.path()))) {
    replace(files, files);
  }

  const std::string& path() const { return place_.path(); }
  std::unique_ptr<FileStore> open_store(const FileStoreSettings& settings = {}) {
    auto opened = FileStore::open(*this, path(), settings);
    WARREN_CHECK(opened.ok(), opened.error().message.c_str());
    return std::move(*opened);
  }

  StoreFiles files() const {
    StoreFiles files;
    for (const auto& entry : std::filesystem::directory_iterator(path())) {
      std::string& bytes = files[entry.path().filename()] = std::string(entry.file_size(), '\0');
      std::ifstream(entry.path(), std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    }
    return files;
  }
  StoreFiles synced_files() const {
    StoreFiles synced;
    for (const auto& [name, bytes] : synced_) synced[name] = *bytes;
    return synced;
  }
  StoreFiles files_after_power_failure() {
    StoreFiles kept = files();
    for (auto& [name, bytes] : kept) lose_sectors(bytes, *synced_of(name));
    return kept;
  }
  // Requires: no store is open.
  void replace(const StoreFiles& current, const StoreFiles& synced) {
    for (const auto& entry : std::filesystem::directory_iterator(path())) std::filesystem::remove(entry);
    for (const auto& [name, bytes] : current) write_file(place_.file(name), bytes);
    synced_.clear();
    for (const auto& [name, bytes] : synced) *synced_of(name) = bytes;
  }

  Result<std::unique_ptr<File>, IoError> open(std::string_view name) override {
    auto file = disk_->open(name);
    if (!file) return file;
    return std::unique_ptr<File>(std::make_unique<OpenFile>(*this, std::string(name), std::move(*file)));
  }
  Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) override {
    write_file(place_.file(name), *synced_of(std::string(name)) = std::string(bytes, '\0'));
    return open(name);
  }
  IoResult rename(std::string_view from, std::string_view to) override {
    if (fails("rename", from)) return IoError{IoErrorKind::failed, "cannot rename"};
    std::filesystem::rename(place_.file(from), place_.file(to));
    synced_[std::string(to)] = synced_of(std::string(from));
    synced_.erase(std::string(from));
    return Done{};
  }
  IoResult remove(std::string_view name) override { return disk_->remove(name); }
  Result<std::vector<std::string>, IoError> list() override { return disk_->list(); }

 private:
  class OpenFile final : public File {
   public:
    OpenFile(StoreDirectory& directory, std::string name, std::unique_ptr<File> file)
        : directory_(directory), name_(std::move(name)), file_(std::move(file)), synced_(directory.synced_of(name_)) {}

    IoResult write(std::uint64_t offset, std::string_view bytes) override {
      if (directory_.is_full && offset + bytes.size() > size())
        return IoError{IoErrorKind::no_space, "the disk is full"};
      if (!directory_.fails("write", name_)) return file_->write(offset, bytes);
      (void)file_->write(offset, bytes.substr(0, bytes.size() / 2));
      return IoError{IoErrorKind::failed, "cannot write"};
    }
    IoResult sync() override {
      const bool has_failed = directory_.fails("sync", name_);
      std::string bytes(size(), '\0');
      (void)read(0, bytes.data(), bytes.size());
      if (has_failed) {
        directory_.lose_sectors(bytes, *synced_);
        (void)file_->write(0, bytes);
      }
      *synced_ = std::move(bytes);
      return has_failed ? IoError{IoErrorKind::failed, "cannot sync"} : IoResult(Done{});
    }
    Result<std::uint64_t, IoError> read(std::uint64_t offset, char* to, std::uint64_t bytes) override {
      return file_->read(offset, to, bytes);
    }
    std::uint64_t size() const override { return file_->size(); }
    void deallocate(std::uint64_t offset, std::uint64_t bytes) override { file_->deallocate(offset, bytes); }
    std::uint64_t allocated_bytes() const override { return file_->allocated_bytes(); }

   private:
    StoreDirectory& directory_;
    std::string name_;
    std::unique_ptr<File> file_;
    std::shared_ptr<std::string> synced_;
  };

  std::shared_ptr<std::string> synced_of(const std::string& name) {
    return synced_.try_emplace(name, std::make_shared<std::string>()).first->second;
  }
  void lose_sectors(std::string& bytes, std::string synced) {
    constexpr std::size_t kSectorBytes = 512;
    synced.resize(bytes.size());
    const std::uint64_t lost_of_eight = rng_.below(9);
    for (std::size_t at = 0; at < bytes.size(); at += kSectorBytes)
      if (rng_.below(8) < lost_of_eight) synced.copy(bytes.data() + at, kSectorBytes, at);
  }

  TemporaryDirectory place_;
  std::unique_ptr<DiskDirectory> disk_;
  std::map<std::string, std::shared_ptr<std::string>> synced_;
  Rng rng_{1};
};

}  // namespace warren::persist
