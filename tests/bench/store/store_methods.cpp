#include <filesystem>

#include "base/check.hpp"
#include "persist/disk/disk_directory.hpp"
#include "persist/store/file_store.hpp"
#include "tests/bench/store/storage_method.hpp"

namespace warren::bench {

namespace {

using persist::FileStore;
using persist::StoreBatch;
using persist::StoreTable;

constexpr std::uint64_t kCommitBytes = 4 << 20;
constexpr std::uint64_t kRecordsPerCommit = 1'000;

std::string key_of(std::uint64_t number) {
  std::string key(16, '\0');
  store_big(key.data() + 8, number);
  return key;
}

class StoreStorage : public StorageMethod {
 public:
  explicit StoreStorage(const std::string& path) : path_(path) {
    auto directory = persist::DiskDirectory::open(path);
    WARREN_CHECK(directory.ok(), "the directory opens");
    directory_ = std::move(*directory);
    auto opened = FileStore::open(*directory_, path, {});
    WARREN_CHECK(opened.ok(), "the store opens");
    store_ = std::move(*opened);
  }
  std::uint64_t disk_bytes() const override {
    std::uint64_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) bytes += entry.file_size();
    return bytes;
  }

 protected:
  void commit(StoreBatch& batch) {
    WARREN_CHECK(store_->commit(batch).ok(), "the store has space");
    batch.puts.clear();
    batch.erases.clear();
  }
  std::uint64_t get(StoreTable table, std::uint64_t number) {
    const auto found = store_->get(table, key_of(number), value_);
    WARREN_CHECK(found.ok() && *found, "what was written is there");
    return value_.size();
  }

 private:
  std::string path_;
  std::unique_ptr<persist::DiskDirectory> directory_;
  std::unique_ptr<FileStore> store_;
  ByteBuffer value_;
};

class ChunkStorage final : public StoreStorage {
 public:
  ChunkStorage(const std::string& directory, std::uint64_t chunk_bytes, std::uint64_t message_bytes)
      : StoreStorage(directory),
        messages_per_chunk_(chunk_bytes / message_bytes),
        chunks_per_commit_(kCommitBytes / chunk_bytes) {}

  const char* name() const override { return "chunks in the store"; }

  void write(std::uint64_t first, std::uint64_t count, std::string_view message) override {
    StoreBatch batch;
    for (std::uint64_t at = first; at < first + count; at += messages_per_chunk_) {
      ByteBuffer body;
      for (std::uint64_t i = at; i < std::min(at + messages_per_chunk_, first + count); ++i) body.append(message);
      ByteBuffer index;
      index.append(std::string(32, '\0'));
      batch.puts.push_back({StoreTable::bodies, key_of(at), std::move(body)});
      batch.puts.push_back({StoreTable::chunks, key_of(at), std::move(index)});
      if (batch.puts.size() >= 2 * chunks_per_commit_) commit(batch);
    }
    commit(batch);
  }
  std::uint64_t read(std::uint64_t first, std::uint64_t count) override {
    std::uint64_t bytes = 0;
    for (std::uint64_t at = first; at < first + count; at += messages_per_chunk_) bytes += get(StoreTable::bodies, at);
    return bytes;
  }
  void erase(std::uint64_t first, std::uint64_t count) override {
    StoreBatch batch;
    for (std::uint64_t at = first; at < first + count; at += messages_per_chunk_) {
      batch.erases.push_back({StoreTable::bodies, key_of(at)});
      batch.erases.push_back({StoreTable::chunks, key_of(at)});
      if (batch.erases.size() >= 2 * chunks_per_commit_) commit(batch);
    }
    commit(batch);
  }

 private:
  std::uint64_t messages_per_chunk_;
  std::uint64_t chunks_per_commit_;
};

class RecordStorage final : public StoreStorage {
 public:
  using StoreStorage::StoreStorage;

  const char* name() const override { return "a record per message"; }

  void write(std::uint64_t first, std::uint64_t count, std::string_view message) override {
    StoreBatch batch;
    for (std::uint64_t at = first; at < first + count; ++at) {
      ByteBuffer value;
      value.append(message);
      batch.puts.push_back({StoreTable::bodies, key_of(at), std::move(value)});
      if (batch.puts.size() >= kRecordsPerCommit) commit(batch);
    }
    commit(batch);
  }
  std::uint64_t read(std::uint64_t first, std::uint64_t count) override {
    std::uint64_t bytes = 0;
    for (std::uint64_t at = first; at < first + count; ++at) bytes += get(StoreTable::bodies, at);
    return bytes;
  }
  void erase(std::uint64_t first, std::uint64_t count) override {
    StoreBatch batch;
    for (std::uint64_t at = first; at < first + count; ++at) {
      batch.erases.push_back({StoreTable::bodies, key_of(at)});
      if (batch.erases.size() >= kRecordsPerCommit) commit(batch);
    }
    commit(batch);
  }
};

}  // namespace

std::unique_ptr<StorageMethod> make_chunk_storage(const std::string& directory, std::uint64_t chunk_bytes,
                                                  std::uint64_t message_bytes) {
  return std::make_unique<ChunkStorage>(directory, chunk_bytes, message_bytes);
}

std::unique_ptr<StorageMethod> make_record_storage(const std::string& directory) {
  return std::make_unique<RecordStorage>(directory);
}

}  // namespace warren::bench
