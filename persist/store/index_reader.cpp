#include "persist/store/index_reader.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <lmdb.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <utility>

#include "base/bytes.hpp"
#include "persist/disk/disk_file.hpp"
#include "persist/store/lmdb_environment.hpp"

namespace warren::persist {
namespace {

// A record in the pipe: length of the key (1 byte), length of the sealed value (4), key, sealed value.
constexpr std::size_t kFrameHeaderBytes = 5;
constexpr std::size_t kPipeBytes = 64 << 10;
constexpr int kSilenceMax_ms = 30'000;

// ---- the child ----
//
// Other threads of the parent may have held locks at the fork. The child therefore calls only LMDB, the checksum and
// system calls. LMDB allocates memory, which glibc keeps usable across a fork.

// Static, so that the signal handler can send what was read before a crash.
std::array<char, kPipeBytes> unsent;
volatile std::size_t unsent_bytes = 0;

void send_unsent() {
  for (std::size_t at = 0; at < unsent_bytes;) {
    const ssize_t sent = retry_on_eintr([&] { return ::write(STDOUT_FILENO, unsent.data() + at, unsent_bytes - at); });
    if (sent <= 0) ::_exit(0);
    at += static_cast<std::size_t>(sent);
  }
  unsent_bytes = 0;
}

void send_to_parent(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t copied = bytes.copy(unsent.data() + unsent_bytes, unsent.size() - unsent_bytes);
    bytes.remove_prefix(copied);
    unsent_bytes = unsent_bytes + copied;
    if (unsent_bytes == unsent.size()) send_unsent();
  }
}

// The parent judges the file by its records alone, so every end of the child is the same.
[[noreturn]] void end_child(int) {
  send_unsent();
  ::_exit(0);
}

void send_records(const char* path, std::uint64_t file_bytes, ReadOrder order) {
  MDB_env* environment = nullptr;
  MDB_txn* transaction = nullptr;
  MDB_dbi database = 0;
  MDB_cursor* cursor = nullptr;
  if (mdb_env_create(&environment) != 0 || mdb_env_set_mapsize(environment, file_bytes) != 0 ||
      mdb_env_open(environment, path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_RDONLY, 0) != 0 ||
      mdb_txn_begin(environment, nullptr, MDB_RDONLY, &transaction) != 0 ||
      mdb_dbi_open(transaction, nullptr, 0, &database) != 0 || mdb_cursor_open(transaction, database, &cursor) != 0)
    return;
  MDB_val key{};
  MDB_val sealed{};
  const MDB_cursor_op step = order == ReadOrder::ascending ? MDB_NEXT : MDB_PREV;
  // A damaged tree may lead to the same pages again and again.
  for (std::uint64_t left = file_bytes; left > 0 && mdb_cursor_get(cursor, &key, &sealed, step) == 0; --left) {
    if (key.mv_size == 0 || key.mv_size > UINT8_MAX || sealed.mv_size > file_bytes) continue;
    if (!unseal_record(as_view(key), as_view(sealed))) continue;
    std::array<char, kFrameHeaderBytes> header{static_cast<char>(key.mv_size)};
    store_big(header.data() + 1, static_cast<std::uint32_t>(sealed.mv_size));
    send_to_parent({header.data(), header.size()});
    send_to_parent(as_view(key));
    send_to_parent(as_view(sealed));
  }
}

[[noreturn]] void run_child(int pipe, const char* path, std::uint64_t file_bytes, ReadOrder order) {
  for (const int crash : {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL}) std::signal(crash, end_child);
  // The child must not keep the lock of the data directory, or print LMDB's failed assertions.
  ::dup2(pipe, STDOUT_FILENO);
  ::closefrom(STDERR_FILENO);
  send_records(path, file_bytes, order);
  end_child(0);
}

// ---- the parent ----

// Checks the records of one child.
class RecordReceiver {
 public:
  RecordReceiver(const std::string& path, ReadOrder order, const VisitIndexRecord& visit)
      : path_(path), order_(order), visit_(visit) {}

  // Reads until the child ends.
  IoResult receive(int pipe) {
    for (ByteBuffer bytes;;) {
      ::pollfd readable{pipe, POLLIN, 0};
      if (retry_on_eintr([&] { return ::poll(&readable, 1, kSilenceMax_ms); }) == 0)
        return errno_error("read", path_, ETIMEDOUT);
      const std::size_t before = bytes.size();
      char* const to = bytes.extend(kPipeBytes);
      const ssize_t got = retry_on_eintr([&] { return ::read(pipe, to, kPipeBytes); });
      if (got < 0) return errno_error("read", path_, errno);
      if (got == 0) return Done{};
      bytes.truncate(before + static_cast<std::size_t>(got));
      std::string_view rest = bytes.view();
      if (IoResult outcome = take_frames(rest); !outcome) return outcome;
      bytes.drop_front(bytes.size() - rest.size());
    }
  }

  IndexFileState state() const { return {summary_, summary_ && summary_->has_records_of(received_)}; }

 private:
  IoResult take_frames(std::string_view& bytes) {
    while (bytes.size() >= kFrameHeaderBytes) {
      const std::size_t key_bytes = static_cast<unsigned char>(bytes[0]);
      const std::size_t sealed_bytes = load_big<std::uint32_t>(bytes.data() + 1);
      if (bytes.size() < kFrameHeaderBytes + key_bytes + sealed_bytes) break;
      bytes.remove_prefix(kFrameHeaderBytes);
      if (IoResult outcome = take(bytes.substr(0, key_bytes), bytes.substr(key_bytes, sealed_bytes)); !outcome)
        return outcome;
      bytes.remove_prefix(key_bytes + sealed_bytes);
    }
    return Done{};
  }

  IoResult take(std::string_view key, std::string_view sealed) {
    const std::optional<std::string_view> value = unseal_record(key, sealed);
    const bool is_in_order = last_key_.empty() || (order_ == ReadOrder::ascending ? key > last_key_ : key < last_key_);
    if (!value || !is_in_order) return Done{};
    last_key_ = key;
    if (key != kSummaryKey) {
      received_.add(sealed);
      return visit_({std::string(key), std::string(*value)});
    }
    auto summary = decode_summary(*value);
    if (!summary) return std::move(summary.error());
    summary_ = *summary;
    return Done{};
  }

  const std::string& path_;
  const ReadOrder order_;
  const VisitIndexRecord& visit_;
  std::string last_key_;
  std::optional<IndexSummary> summary_;
  IndexSummary received_;
};

}  // namespace

Result<IndexFileState, IoError> read_index_file(const std::string& path, std::uint64_t file_bytes, ReadOrder order,
                                                const VisitIndexRecord& visit) {
  if (file_bytes == 0) return IndexFileState{};
  // A lack of address space in the child would look like damage. LMDB needs some of it besides the map.
  constexpr std::uint64_t kWorkingBytes = 4 << 20;
  if (IoResult outcome = check_address_space(file_bytes + kWorkingBytes); !outcome) return std::move(outcome.error());
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return errno_error("create a pipe to read", path, errno);
  const FileDescriptor from_child(ends[0]);
  FileDescriptor to_parent(ends[1]);
  const pid_t child = ::fork();
  if (child == 0) run_child(to_parent.number(), path.c_str(), file_bytes, order);
  if (child < 0) return errno_error("start a process to read", path, errno);
  to_parent = FileDescriptor();

  RecordReceiver receiver(path, order, visit);
  IoResult outcome = receiver.receive(from_child.number());
  if (!outcome) ::kill(child, SIGKILL);
  int status = 0;
  retry_on_eintr([&] { return ::waitpid(child, &status, 0); });
  if (!outcome) return std::move(outcome.error());
  if (WIFSIGNALED(status))
    return IoError{IoErrorKind::failed, fmt::format("cannot read {}: the reader process was terminated by signal {}",
                                                    path, WTERMSIG(status))};
  return receiver.state();
}

}  // namespace warren::persist
