#include "persist/store/file_store.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "persist/wal/quarantine.hpp"

namespace warren::persist {

// A batch of the index is the number of this format, and then its entries: kind (1 byte), table (1), length of the key
// (1), length of the value (4), key, value. The value of a body is its offset (8), length (4) and CRC-32C (4). Numbers
// are big-endian.
enum class EntryKind : std::uint8_t { erased, value, body };

struct FileStore::Entry {
  EntryKind kind = EntryKind::erased;
  StoreTable table = StoreTable::meta;
  std::string_view key;
  std::string_view value;
};

namespace {

constexpr char kFormat = 1;
constexpr std::size_t kEntryHeaderBytes = 7;
constexpr std::size_t kLocationBytes = 16;
constexpr std::size_t kBatchBytes = 1 << 20;  // of the first batches of a new log
// Room for changes in a new log. It doubles with each log, so that a quiet node allocates little.
constexpr std::uint64_t kRoomBytesMin = 256 << 10;
constexpr std::uint64_t kRoomBytesMax = 1 << 20;
// The end of a log is used only while the disk has no space for a new one: erases need it, and then free space.
constexpr std::uint64_t kReserveBytes = 64 << 10;

void check_key(StoreTable table, std::string_view key) {
  const auto number = static_cast<std::uint8_t>(table);
  WARREN_CHECK(number >= kTableFirst && number <= kTableLast, "the table exists");
  WARREN_CHECK(!key.empty() && key.size() <= kKeyBytesMax, "keys of the store are 1 to 200 bytes long");
}

ByteBuffer new_batch() {
  ByteBuffer batch;
  batch.extend(kBatchHeaderBytes);
  batch.append({&kFormat, 1});
  return batch;
}

void put_entry(ByteBuffer& batch, EntryKind kind, StoreTable table, std::string_view key, std::string_view value) {
  char* to = batch.extend(kEntryHeaderBytes);
  to[0] = static_cast<char>(kind);
  to[1] = static_cast<char>(table);
  to[2] = static_cast<char>(key.size());
  store_big(to + 3, static_cast<std::uint32_t>(value.size()));
  batch.append(key);
  batch.append(value);
}

std::array<char, kLocationBytes> encode(const BodyLocation& location) {
  std::array<char, kLocationBytes> bytes;
  store_big(bytes.data(), location.offset);
  store_big(bytes.data() + 8, location.bytes);
  store_big(bytes.data() + 12, location.checksum);
  return bytes;
}

BodyLocation decode_location(std::string_view bytes) {
  return {load_big<std::uint64_t>(bytes.data()), load_big<std::uint32_t>(bytes.data() + 8),
          load_big<std::uint32_t>(bytes.data() + 12)};
}

IoResult read_only_error() { return IoError{IoErrorKind::failed, "the store is opened for reading only"}; }

}  // namespace

// ---- opening ----

Result<std::unique_ptr<FileStore>, IoError> FileStore::open(Folder& folder, const FileStoreSettings& settings) {
  auto bodies = BodyFile::open(folder);
  if (!bodies) return std::move(bodies.error());
  std::unique_ptr<FileStore> store(new FileStore(folder, settings, std::move(*bodies)));
  if (IoResult outcome = store->load(); !outcome) return std::move(outcome.error());
  store->repair();
  if (settings.compact) store->body_file_.return_free_space();
  store->reusable_bytes_ = store->body_file_.reusable_bytes();
  return store;
}

IoResult FileStore::load() {
  std::vector<BodyLocation> replaced;
  bool newer = false;
  auto state = read_index_log(folder_, [&](std::string_view payload) {
    newer |= !payload.starts_with(kFormat);
    if (!newer) apply(payload, replaced);
  });
  if (!state) return std::move(state.error());
  if (newer)
    return IoError{IoErrorKind::foreign,
                   "the store was written by a newer version of Warren: start that version, or a later one"};
  log_state_ = std::move(*state);
  restore_body_file();
  if (!log_state_.writable || settings_.read_only) return Done{};
  auto log = IndexLogWriter::open(folder_, log_state_);
  if (!log) return std::move(log.error());
  // The last batch may come from a process that was killed before its sync.
  if (log->sync()) log_ = std::move(*log);
  return Done{};
}

// If both files of the index are damaged, it may have a body that was erased, and whose pages have other bodies now.
void FileStore::restore_body_file() {
  for (;;) {
    std::vector<BodyLocation> used;
    entries(StoreTable::bodies).visit({}, [&](auto, std::string_view location) {
      used.push_back(decode_location(location));
      return true;
    });
    const auto overlap = body_file_.restore(std::move(used));
    if (!overlap) return;
    ByteBuffer value;
    const BodyLocation& stale = body_file_.read(overlap->first, value) ? overlap->second : overlap->first;
    std::string stale_key;
    entries(StoreTable::bodies).visit({}, [&](std::string_view key, std::string_view location) {
      if (decode_location(location) != stale) return true;
      stale_key = key;
      return false;
    });
    entries(StoreTable::bodies).erase(stale_key);
    ++log_state_.lost;
  }
}

// A crash during a commit is no damage, and is repaired without a message.
void FileStore::repair() {
  if (log_ || log_state_.header.number + log_state_.damaged_files.size() == 0) return;
  if (log_state_.lost != 0)
    messages_.push_back(
        fmt::format("store: index: {} parts are corrupt in both of its files: definitions and paged-out "
                    "messages may be missing",
                    log_state_.lost));
  const std::vector<std::string> damaged = log_state_.damaged_files;
  const IoResult outcome = settings_.read_only ? read_only_error() : replace_log(0);
  for (const std::string& name : damaged)
    messages_.push_back(fmt::format(
        "store: {} is corrupt: {}", name,
        outcome ? "restored; the corrupt file is kept as " + damaged_index_name(name, log_state_.header.number)
                : "not restored yet: " + outcome.error().message));
}

// ---- the index ----

void FileStore::apply(std::string_view payload, std::vector<BodyLocation>& replaced) {
  payload.remove_prefix(1);
  while (payload.size() >= kEntryHeaderBytes) {
    const char* from = payload.data();
    const std::size_t key_bytes = static_cast<unsigned char>(from[2]);
    const std::size_t value_bytes = load_big<std::uint32_t>(from + 3);
    payload.remove_prefix(kEntryHeaderBytes);
    if (key_bytes + value_bytes > payload.size()) return;
    apply({static_cast<EntryKind>(from[0]), static_cast<StoreTable>(from[1]), payload.substr(0, key_bytes),
           payload.substr(key_bytes, value_bytes)},
          replaced);
    payload.remove_prefix(key_bytes + value_bytes);
  }
}

void FileStore::apply(const Entry& entry, std::vector<BodyLocation>& replaced) {
  const auto number = static_cast<std::uint8_t>(entry.table);
  if (number < kTableFirst || number > kTableLast) return;
  bool is_stored = entry.kind == EntryKind::value;
  if (entry.table == StoreTable::bodies) {
    if (const auto old = tables_[number].find(entry.key)) replaced.push_back(decode_location(*old));
    is_stored = entry.kind == EntryKind::body && entry.value.size() == kLocationBytes;
  }
  is_stored ? tables_[number].put(entry.key, entry.value) : tables_[number].erase(entry.key);
}

template <class VisitEntry>
void FileStore::for_each_entry(VisitEntry&& visit) const {
  for (std::uint8_t number = kTableFirst; number <= kTableLast; ++number) {
    const auto table = static_cast<StoreTable>(number);
    const EntryKind kind = table == StoreTable::bodies ? EntryKind::body : EntryKind::value;
    tables_[number].visit({}, [&](std::string_view key, std::string_view value) {
      visit(kind, table, key, value);
      return true;
    });
  }
}

// Writes a new log with all entries and room for a batch. After an error the old log is still in use, if there was one,
// or the next commit tries again.
IoResult FileStore::replace_log(std::uint64_t payload_bytes) {
  std::uint64_t live_bytes = 0;
  for_each_entry(
      [&](auto, auto, auto key, auto value) { live_bytes += kEntryHeaderBytes + key.size() + value.size(); });
  log_room_ = std::clamp(2 * log_room_, kRoomBytesMin, kRoomBytesMax);
  // Batches add little to the entries, which are at most doubled here.
  const std::uint64_t bytes = 2 * live_bytes + log_room_ + batch_bytes(payload_bytes);
  SegmentHeader header;
  header.number = log_state_.header.number + 1;
  header.salt = salts_.next();
  auto log = IndexLogWriter::create(folder_, header, bytes);
  if (!log && log.error().kind == IoErrorKind::no_space) {
    body_file_.return_free_space();
    log = IndexLogWriter::create(folder_, header, bytes);
  }
  if (!log) return std::move(log.error());
  IoResult outcome = Done{};
  ByteBuffer batch = new_batch();
  for_each_entry([&](EntryKind kind, StoreTable table, std::string_view key, std::string_view value) {
    put_entry(batch, kind, table, key, value);
    if (batch.size() < kBatchBytes || !outcome) return;
    outcome = log->append(batch);
    batch = new_batch();
  });
  if (outcome) outcome = log->append(batch);
  if (!outcome) return outcome;
  // From here on, a file of the new log may have replaced one of the old log.
  log_.reset();
  log_state_.header = header;
  if (outcome = log->publish(folder_, log_state_.damaged_files); !outcome) return outcome;
  log_ = std::move(*log);
  return Done{};
}

// ---- changes ----

IoResult FileStore::commit(const StoreBatch& batch) {
  if (batch.empty()) return Done{};
  if (settings_.read_only) return read_only_error();
  // A failed batch may be in the log that is on the disk. It must go before its pages are written again.
  if (!log_)
    if (IoResult outcome = replace_log(0); !outcome) return outcome;
  ByteBuffer entries = new_batch();
  std::vector<BodyLocation> added;
  for (const auto& erase : batch.erases) {
    check_key(erase.table, erase.key);
    put_entry(entries, EntryKind::erased, erase.table, erase.key, {});
  }
  for (const auto& put : batch.puts) {
    check_key(put.table, put.key);
    if (put.table != StoreTable::bodies) {
      put_entry(entries, EntryKind::value, put.table, put.key, put.value.view());
      continue;
    }
    const auto location = encode(added.emplace_back(body_file_.add(put.value.view())));
    put_entry(entries, EntryKind::body, put.table, put.key, {location.data(), location.size()});
  }
  const std::size_t payload_bytes = entries.size() - kBatchHeaderBytes;
  IoResult outcome = added.empty() ? Done{} : body_file_.flush();
  if (outcome) outcome = append(entries);
  if (outcome) {
    added.clear();
    const std::scoped_lock lock(mutex_);
    apply(entries.view().substr(kBatchHeaderBytes, payload_bytes), added);
  }
  // The batch has replaced these bodies, or did not store them.
  for (const BodyLocation& location : added) pinned_ ? pinned_->push_back(location) : body_file_.release(location);
  reusable_bytes_.store(body_file_.reusable_bytes(), std::memory_order_relaxed);
  return outcome;
}

void FileStore::unpin_bodies() {
  if (!pinned_) return;
  for (const BodyLocation& location : *pinned_) body_file_.release(location);
  pinned_.reset();
  reusable_bytes_.store(body_file_.reusable_bytes(), std::memory_order_relaxed);
}

IoResult FileStore::append(ByteBuffer& entries) {
  const std::uint64_t payload_bytes = entries.size() - kBatchHeaderBytes;
  if (!log_->has_room(payload_bytes + kReserveBytes)) {
    IoResult replaced = replace_log(payload_bytes);
    if (!replaced && !(log_ && log_->has_room(payload_bytes))) return replaced;
  }
  IoResult outcome = log_->append(entries);
  if (outcome) outcome = log_->sync();
  if (!outcome) log_.reset();
  return outcome;
}

// ---- reading ----

Result<bool, IoError> FileStore::get(StoreTable table, std::string_view key, ByteBuffer& value) {
  check_key(table, key);
  value.clear();
  for (std::optional<BodyLocation> failed;;) {
    BodyLocation location;
    {
      const std::scoped_lock lock(mutex_);
      const auto found = entries(table).find(key);
      if (!found) return false;
      if (table != StoreTable::bodies) {
        value.append(*found);
        return true;
      }
      location = decode_location(*found);
    }
    IoResult outcome = body_file_.read(location, value);
    if (outcome) return true;
    // A commit may have replaced the body, and reused its pages, during the read.
    if (outcome.error().kind != IoErrorKind::corrupt) return std::move(outcome.error());
    if (settings_.read_only) return std::move(outcome.error());
    if (failed == location) return body_file_.set_aside(location);
    failed = location;
  }
}

Result<std::uint64_t, IoError> FileStore::scan(StoreTable table, std::string_view from, const Visit& visit) {
  const std::scoped_lock lock(mutex_);
  std::uint64_t skipped = log_state_.lost;
  if (table != StoreTable::bodies) {
    entries(table).visit(from, visit);
    return skipped;
  }
  ByteBuffer value;
  std::optional<IoError> error;
  entries(table).visit(from, [&](std::string_view key, std::string_view location) {
    IoResult outcome = body_file_.read(decode_location(location), value);
    if (outcome) return visit(key, value.view());
    if (outcome.error().kind != IoErrorKind::corrupt) error = std::move(outcome.error());
    ++skipped;
    return !error;
  });
  if (error) return std::move(*error);
  return skipped;
}

IoResult FileStore::scan_keys(StoreTable table, std::string_view from, const VisitKey& visit) {
  const std::scoped_lock lock(mutex_);
  entries(table).visit(from, [&](std::string_view key, auto) { return visit(key); });
  return Done{};
}

}  // namespace warren::persist
