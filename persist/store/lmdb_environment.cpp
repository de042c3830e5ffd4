#include "persist/store/lmdb_environment.hpp"

#include <fmt/format.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>

#include "base/check.hpp"
#include "persist/disk/disk_file.hpp"

namespace warren::persist {
namespace {

constexpr std::uint64_t kMapStepBytes = 1 << 20;
// Pages of the map count as resident memory once they are read. A larger environment is mapped again after each commit,
// and after this many gets or scanned records.
constexpr std::uint64_t kResidentBytesMax = 512 << 10;
constexpr std::uint64_t kGetsPerMap = 64;
constexpr std::uint64_t kScannedPerMap = 4096;
// LMDB copies every page that it changes, so erases on a full disk need free pages too.
constexpr std::uint64_t kReserveBytesMin = 128 << 10;
constexpr std::uint64_t kReserveBytesMax = 8 << 20;
constexpr std::uint64_t kBlockBytes = 64 << 10;

MDB_val as_lmdb(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }

std::uint64_t map_bytes_above(std::uint64_t bytes) { return ((bytes + bytes / 2) / kMapStepBytes + 1) * kMapStepBytes; }

// Writes zeros instead of only allocating the space, so that later fsyncs change no metadata.
IoResult extend_to(File& file, std::uint64_t end) {
  const std::string zeros(kBlockBytes, '\0');
  for (std::uint64_t at = file.size(); at < end; at += kBlockBytes)
    if (IoResult outcome = file.write(at, zeros); !outcome) return outcome;
  return Done{};
}

}  // namespace

IoResult check_address_space(std::uint64_t bytes) {
  void* const probe = ::mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (probe == MAP_FAILED)
    return IoError{
        IoErrorKind::failed,
        fmt::format("cannot map {} more bytes of the store's index: raise the address space limit (ulimit -v, LimitAS)",
                    bytes)};
  ::munmap(probe, bytes);
  return Done{};
}

LmdbEnvironment::Opened LmdbEnvironment::create_in_memory() {
  FileDescriptor memory(::memfd_create("warren-index", MFD_CLOEXEC));
  if (!memory.is_open()) return errno_error("create", "the store's index in memory", errno);
  const std::string path = fmt::format("/proc/self/fd/{}", memory.number());
  return open(path, std::make_unique<DiskFile>(path, std::move(memory)), {});
}

LmdbEnvironment::Opened LmdbEnvironment::open(std::string path, std::unique_ptr<File> file,
                                              const IndexSummary& summary) {
  std::unique_ptr<LmdbEnvironment> opened(new LmdbEnvironment(std::move(path), std::move(file)));
  opened->summary_ = summary;
  opened->map_bytes_ = map_bytes_above(opened->file_->size());
  if (IoResult outcome = check_address_space(opened->map_bytes_); !outcome) return std::move(outcome.error());
  int error = mdb_env_create(&opened->environment_);
  if (error == 0) error = mdb_env_set_mapsize(opened->environment_, opened->map_bytes_);
  if (error == 0)
    error = mdb_env_open(opened->environment_, opened->path_.c_str(), MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC, 0);
  if (error != 0) return opened->error_of("open", error);
  opened->measure();
  return opened;
}

int LmdbEnvironment::begin(unsigned flags, Transaction& transaction) {
  MDB_txn* begun = nullptr;
  if (const int error = mdb_txn_begin(environment_, nullptr, flags, &begun); error != 0) return error;
  transaction.reset(begun);
  return mdb_dbi_open(begun, nullptr, 0, &database_);
}

// ---- changes ----

Result<std::vector<IndexRecord>, IoError> LmdbEnvironment::commit(std::span<const IndexRecord> changes,
                                                                  std::uint64_t sequence) {
  // On a full disk the commit uses what was reserved before.
  (void)reserve_space(*file_);
  for (;;) {
    IndexSummary summary{sequence, summary_.records, summary_.digest};
    std::vector<IndexRecord> replaced;
    const int error = write(changes, summary, replaced);
    if (error == 0) {
      summary_ = summary;
      measure();
      release_pages();
      return replaced;
    }
    // LMDB reports a short write as EIO, even if the cause is a full disk.
    if (error == EIO)
      if (IoResult probe = extend_to(*file_, file_->size() + 1); !probe) return std::move(probe.error());
    if (error != MDB_MAP_FULL) return error_of("commit to", error);
    const std::uint64_t larger = map_bytes_above(map_bytes_);
    if (IoResult outcome = check_address_space(larger - map_bytes_); !outcome) return std::move(outcome.error());
    map_bytes_ = larger;
    remap();
  }
}

int LmdbEnvironment::write(std::span<const IndexRecord> changes, IndexSummary& summary,
                           std::vector<IndexRecord>& replaced) {
  Transaction transaction(nullptr, mdb_txn_abort);
  if (const int error = begin(0, transaction); error != 0) return error;
  for (const IndexRecord& record : changes)
    if (const int error = change(transaction.get(), record, summary, replaced); error != 0) return error;
  const std::string sealed = seal_record(kSummaryKey, encode_summary(summary));
  MDB_val key = as_lmdb(kSummaryKey);
  MDB_val value = as_lmdb(sealed);
  if (const int error = mdb_put(transaction.get(), database_, &key, &value, 0); error != 0) return error;
  return mdb_txn_commit(transaction.release());
}

int LmdbEnvironment::change(MDB_txn* transaction, const IndexRecord& record, IndexSummary& summary,
                            std::vector<IndexRecord>& replaced) const {
  MDB_val key = as_lmdb(record.key);
  MDB_val value{};
  const int found = mdb_get(transaction, database_, &key, &value);
  if (found != 0 && found != MDB_NOTFOUND) return found;
  if (found == 0) {
    const std::optional<std::string_view> old = unseal_record(record.key, as_view(value));
    if (!old) return MDB_CORRUPTED;
    summary.remove(as_view(value));
    replaced.push_back({record.key, std::string(*old)});
  }
  if (!record.value) return found == 0 ? mdb_del(transaction, database_, &key, nullptr) : 0;
  const std::string sealed = seal_record(record.key, *record.value);
  summary.add(sealed);
  value = as_lmdb(sealed);
  return mdb_put(transaction, database_, &key, &value, 0);
}

// ---- reading ----

Result<std::optional<std::string>, IoError> LmdbEnvironment::get(std::string_view key) {
  if (++gets_ % kGetsPerMap == 0) release_pages();
  Transaction transaction(nullptr, mdb_txn_abort);
  MDB_val wanted = as_lmdb(key);
  MDB_val sealed{};
  int error = begin(MDB_RDONLY, transaction);
  if (error == 0) error = mdb_get(transaction.get(), database_, &wanted, &sealed);
  if (error == MDB_NOTFOUND) return std::optional<std::string>();
  if (error != 0) return error_of("read", error);
  const std::optional<std::string_view> value = unseal_record(key, as_view(sealed));
  if (!value) return error_of("read", MDB_CORRUPTED);
  return std::optional<std::string>(*value);
}

Result<std::uint64_t, IoError> LmdbEnvironment::scan(std::string_view from, const Visit& visit) {
  std::uint64_t skipped = 0;
  for (std::optional<std::string> next(from); next; release_pages()) {
    const std::string first = *std::exchange(next, std::nullopt);
    Transaction transaction(nullptr, mdb_txn_abort);
    MDB_cursor* opened = nullptr;
    int error = begin(MDB_RDONLY, transaction);
    if (error == 0) error = mdb_cursor_open(transaction.get(), database_, &opened);
    if (error != 0) return error_of("read", error);
    const std::unique_ptr<MDB_cursor, void (*)(MDB_cursor*)> cursor(opened, mdb_cursor_close);
    MDB_val key = as_lmdb(first);
    MDB_val sealed{};
    for (std::uint64_t count = 0; !next; ++count) {
      error = mdb_cursor_get(opened, &key, &sealed, count == 0 ? MDB_SET_RANGE : MDB_NEXT);
      if (error == MDB_NOTFOUND) break;
      if (error != 0) return error_of("read", error);
      const std::optional<std::string_view> value = unseal_record(as_view(key), as_view(sealed));
      if (!value)
        ++skipped;
      else if (count >= kScannedPerMap)
        next = as_view(key);
      else if (!visit(as_view(key), *value))
        break;
    }
  }
  return skipped;
}

// ---- the file and its map ----

// The copy functions of LMDB would make the whole map resident.
IoResult LmdbEnvironment::copy_to(File& target) const {
  std::string block;
  for (std::uint64_t at = 0; at < used_bytes_; at += kBlockBytes) {
    // LMDB does not write pages that it frees in the same transaction, so the file may end early.
    block.assign(std::min(kBlockBytes, used_bytes_ - at), '\0');
    if (auto got = file_->read(at, block.data(), block.size()); !got) return std::move(got.error());
    if (IoResult outcome = target.write(at, block); !outcome) return outcome;
  }
  return Done{};
}

IoResult LmdbEnvironment::reserve_space(File& file) const {
  const std::uint64_t reserve = std::clamp(used_bytes_ / 4, kReserveBytesMin, kReserveBytesMax);
  return file.size() >= used_bytes_ + reserve ? Done{} : extend_to(file, used_bytes_ + 2 * reserve);
}

void LmdbEnvironment::measure() {
  MDB_envinfo information{};
  MDB_stat statistics{};
  WARREN_CHECK(mdb_env_info(environment_, &information) == 0 && mdb_env_stat(environment_, &statistics) == 0,
               "the environment is open");
  used_bytes_ = (information.me_last_pgno + 1) * statistics.ms_psize;
}

// Requires: no transaction is open.
void LmdbEnvironment::remap() {
  WARREN_CHECK(mdb_env_set_mapsize(environment_, map_bytes_) == 0,
               "address space for the store's index is available (ulimit -v)");
}

void LmdbEnvironment::release_pages() {
  if (used_bytes_ > kResidentBytesMax) remap();
}

IoError LmdbEnvironment::error_of(std::string_view action, int number) const {
  if (number > 0) return errno_error(action, path_, number);
  const bool is_corrupt = number == MDB_CORRUPTED || number == MDB_PAGE_NOTFOUND;
  return {is_corrupt ? IoErrorKind::corrupt : IoErrorKind::failed,
          fmt::format("cannot {} {}: {}", action, path_, is_corrupt ? "a record is corrupt" : mdb_strerror(number))};
}

}  // namespace warren::persist
