#include "persist/store/file_store.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "persist/store/lmdb_index.hpp"

namespace warren::persist {
namespace {

// The record of a body: offset (8 bytes), length (4) and CRC-32C (4), big-endian.
constexpr std::size_t kLocationBytes = 16;

std::string index_key(StoreTable table, std::string_view key) {
  return std::string(1, static_cast<char>(table)).append(key);
}

std::string checked_index_key(StoreTable table, std::string_view key) {
  const auto number = static_cast<std::uint8_t>(table);
  WARREN_CHECK(number >= kTableFirst && number <= kTableLast, "the table exists");
  WARREN_CHECK(!key.empty() && key.size() <= kKeyBytesMax, "keys of the store are 1 to 200 bytes long");
  return index_key(table, key);
}

std::string encode_location(const BodyLocation& location) {
  std::string bytes(kLocationBytes, '\0');
  store_big(bytes.data(), location.offset);
  store_big(bytes.data() + 8, location.bytes);
  store_big(bytes.data() + 12, location.checksum);
  return bytes;
}

BodyLocation decode_location(std::string_view bytes) {
  WARREN_CHECK(bytes.size() == kLocationBytes, "the record of a body is a location");
  return {load_big<std::uint64_t>(bytes.data()), load_big<std::uint32_t>(bytes.data() + 8),
          load_big<std::uint32_t>(bytes.data() + 12)};
}

}  // namespace

// ---- opening ----

FileStore::FileStore(const FileStoreSettings& settings, BodyFile bodies, std::unique_ptr<LmdbIndex> index)
    : settings_(settings), body_file_(std::move(bodies)), index_(std::move(index)) {}

FileStore::~FileStore() = default;

Result<std::unique_ptr<FileStore>, IoError> FileStore::open(Directory& directory, const std::string& path,
                                                            const FileStoreSettings& settings) {
  auto bodies = BodyFile::open(directory);
  if (!bodies) return std::move(bodies.error());
  auto loaded = load_index(directory, path);
  if (!loaded) return std::move(loaded.error());
  std::unique_ptr<FileStore> store(
      new FileStore(settings, std::move(*bodies), std::make_unique<LmdbIndex>(directory, path, std::move(*loaded))));
  if (IoResult outcome = store->restore_body_file(); !outcome) return std::move(outcome.error());
  store->messages_ = store->index_->repair(settings.read_only);
  if (settings.compact) store->body_file_.return_free_space();
  store->reusable_bytes_ = store->body_file_.reusable_bytes();
  return store;
}

// If both files of the index are damaged, it may have a body that was erased, and whose pages have other bodies now.
IoResult FileStore::restore_body_file() {
  for (;;) {
    std::vector<BodyLocation> used;
    auto scanned = scan_index(StoreTable::bodies, {}, [&](std::string_view, std::string_view location) {
      used.push_back(decode_location(location));
      return true;
    });
    if (!scanned) return std::move(scanned.error());
    const auto overlap = body_file_.restore(std::move(used));
    if (!overlap) return Done{};
    ByteBuffer value;
    const BodyLocation& stale = body_file_.read(overlap->first, value) ? overlap->second : overlap->first;
    std::string stale_key;
    scanned = scan_index(StoreTable::bodies, {}, [&](std::string_view key, std::string_view location) {
      if (decode_location(location) != stale) return true;
      stale_key = key;
      return false;
    });
    if (!scanned) return std::move(scanned.error());
    if (IoResult outcome = index_->discard(index_key(StoreTable::bodies, stale_key)); !outcome) return outcome;
  }
}

// ---- changes ----

void FileStore::return_free_space() {
  body_file_.return_free_space();
  reusable_bytes_.store(body_file_.reusable_bytes(), std::memory_order_relaxed);
}

template <class Step>
auto FileStore::with_space(const Step& step) {
  auto outcome = step();
  if (outcome || outcome.error().kind != IoErrorKind::no_space) return outcome;
  return_free_space();
  return step();
}

IoResult FileStore::commit(const StoreBatch& batch) {
  if (batch.empty()) return Done{};
  if (settings_.read_only) return IoError{IoErrorKind::failed, "the store is opened for reading only"};
  // No file of the index may refer to pages that are written now.
  if (IoResult outcome = with_space([this] { return index_->prepare(); }); !outcome) return outcome;
  if (!uncertain_.empty()) release(std::exchange(uncertain_, {}));

  std::vector<IndexRecord> changes;
  changes.reserve(batch.erases.size() + batch.puts.size());
  std::vector<BodyLocation> added;
  for (const auto& erase : batch.erases) changes.push_back({checked_index_key(erase.table, erase.key)});
  for (const auto& put : batch.puts)
    changes.push_back({checked_index_key(put.table, put.key),
                       put.table == StoreTable::bodies ? encode_location(added.emplace_back(body_file_.add(put.value)))
                                                       : put.value.joined()});
  if (IoResult outcome = added.empty() ? Done{} : body_file_.flush(); !outcome) {
    release(added);
    return outcome;
  }
  auto replaced = with_space([&] { return index_->commit(changes); });
  if (!replaced) {
    uncertain_ = std::move(added);
    return std::move(replaced.error());
  }
  std::vector<BodyLocation> unused;
  for (const IndexRecord& record : *replaced)
    if (static_cast<StoreTable>(record.key[0]) == StoreTable::bodies) unused.push_back(decode_location(*record.value));
  release(unused);
  return Done{};
}

void FileStore::unpin_bodies() {
  if (pinned_) release(*std::exchange(pinned_, std::nullopt));
}

void FileStore::release(const std::vector<BodyLocation>& bodies) {
  for (const BodyLocation& location : bodies) {
    if (pinned_)
      pinned_->push_back(location);
    else
      body_file_.release(location);
  }
  reusable_bytes_.store(body_file_.reusable_bytes(), std::memory_order_relaxed);
}

// ---- reading ----

Result<bool, IoError> FileStore::get(StoreTable table, std::string_view key, ByteBuffer& value) {
  const std::string wanted = checked_index_key(table, key);
  value.clear();
  for (std::optional<BodyLocation> failed;;) {
    auto found = index_->get(wanted);
    if (!found) return std::move(found.error());
    if (!*found) return false;
    if (table != StoreTable::bodies) {
      value.append(**found);
      return true;
    }
    const BodyLocation location = decode_location(**found);
    IoResult outcome = body_file_.read(location, value);
    if (outcome) return true;
    // A commit may have replaced the body, and reused its pages, during the read.
    if (outcome.error().kind != IoErrorKind::corrupt) return std::move(outcome.error());
    if (settings_.read_only) return std::move(outcome.error());
    if (failed == location) return body_file_.quarantine(location);
    failed = location;
  }
}

Result<FileStore::BodyLocations, IoError> FileStore::body_locations() {
  BodyLocations locations;
  const auto lost = scan_index(StoreTable::bodies, {}, [&](std::string_view key, std::string_view location) {
    locations.emplace_back(key, decode_location(location));
    return true;
  });
  if (!lost) return lost.error();
  if (*lost != 0) return IoError{IoErrorKind::corrupt, "the index of the store is damaged"};
  return locations;
}

IoResult FileStore::read_pinned(const BodyLocations& locations, std::string_view key, ByteBuffer& value) const {
  const auto found =
      std::ranges::lower_bound(locations, key, {}, [](const auto& entry) { return std::string_view(entry.first); });
  if (found == locations.end() || found->first != key)
    return IoError{IoErrorKind::corrupt, "a chunk or message body is missing from the store"};
  return body_file_.read(found->second, value);
}

Result<std::uint64_t, IoError> FileStore::scan_index(StoreTable table, std::string_view from, const Visit& visit) {
  return index_->scan(index_key(table, from), [&](std::string_view key, std::string_view value) {
    return static_cast<StoreTable>(key[0]) == table && visit(key.substr(1), value);
  });
}

Result<std::uint64_t, IoError> FileStore::scan(StoreTable table, std::string_view from, const Visit& visit) {
  std::uint64_t skipped = index_->has_loss() ? 1 : 0;
  ByteBuffer body;
  std::optional<IoError> error;
  const auto scanned = scan_index(table, from, [&](std::string_view key, std::string_view value) {
    if (table != StoreTable::bodies) return visit(key, value);
    IoResult outcome = body_file_.read(decode_location(value), body);
    if (outcome) return visit(key, body.view());
    if (outcome.error().kind != IoErrorKind::corrupt) error = std::move(outcome.error());
    ++skipped;
    return !error;
  });
  if (!scanned) return scanned.error();
  if (error) return std::move(*error);
  return skipped + *scanned;
}

IoResult FileStore::scan_keys(StoreTable table, std::string_view from, const VisitKey& visit) {
  auto scanned = scan_index(table, from, [&](std::string_view key, std::string_view) { return visit(key); });
  return scanned ? IoResult(Done{}) : std::move(scanned.error());
}

}  // namespace warren::persist
