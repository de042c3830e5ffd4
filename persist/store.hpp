// An ordered key-value store with atomic, durable batches. `persist/store` implements it in files; the simulator uses a
// map.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/spliced_bytes.hpp"
#include "persist/io_error.hpp"

namespace warren::persist {

// The tables of the store. The numbers are stored on disk: never reuse one.
enum class StoreTable : std::uint8_t {
  meta = 1,     // schema, identity, counters, checkpoints: a few small records
  catalog = 2,  // durable definitions
  queues = 3,   // per queue: recovery data other than messages
  chunks = 4,   // per chunk: its small index record
  bodies = 5,   // per chunk: its messages; large
};
inline constexpr std::uint8_t kTableFirst = 1;
inline constexpr std::uint8_t kTableLast = 5;

// The maximum size of a key. Keys are never empty.
inline constexpr std::size_t kKeyBytesMax = 200;

// Writes that are applied together or not at all. A later write to the same key wins.
struct StoreBatch {
  struct Put {
    StoreTable table;
    std::string key;
    SplicedBytes value;
  };
  struct Erase {  // a missing key is not an error
    StoreTable table;
    std::string key;
  };
  std::vector<Put> puts;
  std::vector<Erase> erases;  // applied before the puts

  bool empty() const { return puts.empty() && erases.empty(); }
};

// Every value has a checksum over its table, key and bytes; the store never returns a value that does not match. One
// thread at a time calls commit(). get() and scan() may run concurrently with it on other threads, one call at a time
// each, and see the state between two commits.
class Store {
 public:
  virtual ~Store() = default;

  // Applies the batch, which is durable on return. After an error, nothing of the batch is applied.
  virtual IoResult commit(const StoreBatch& batch) = 0;
  // Reads a value. Returns false if the key does not exist, and IoErrorKind::corrupt if its value is damaged.
  virtual Result<bool, IoError> get(StoreTable table, std::string_view key, ByteBuffer& value) = 0;
  // Visits keys from `from` on in order, until visit returns false. Skips damaged values and returns their number. The
  // views are valid during the visit; the visit must not call the store.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  virtual Result<std::uint64_t, IoError> scan(StoreTable table, std::string_view from, const Visit& visit) = 0;
  // Visits the table's keys from `from` on. It reads no values, so it also visits keys whose values are damaged.
  using VisitKey = std::function<bool(std::string_view key)>;
  virtual IoResult scan_keys(StoreTable table, std::string_view from, const VisitKey& visit) = 0;
};

}  // namespace warren::persist
