// The records of the store's index as LMDB holds them. LMDB has no checksums, so the records bring their own.
//
//   record   its value is followed by a CRC-32C of key and value (4 bytes)
//   summary  the record with the key 0x00: format (1 byte), sequence (8), records (8), digest (8)
//
// Numbers are big-endian. Every transaction rewrites the summary, so a missing or outdated record is noticed too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "persist/io_error.hpp"

namespace warren::persist {

inline constexpr std::string_view kSummaryKey{"\0", 1};

// A key with its value. In a list of changes, a record without a value erases its key. Keys have 1 to 255 bytes.
struct IndexRecord {
  std::string key;
  std::optional<std::string> value = {};
};

// Describes all other records of a database.
struct IndexSummary {
  std::uint64_t sequence = 0;  // counts the commits of the store
  std::uint64_t records = 0;
  std::uint64_t digest = 0;  // the sum of the records' checksums

  // Adds a record to the summary. Requires: `sealed` is a value with its checksum.
  void add(std::string_view sealed);
  void remove(std::string_view sealed);
  bool has_records_of(const IndexSummary& other) const { return records == other.records && digest == other.digest; }
};

// Returns the value with its checksum.
std::string seal_record(std::string_view key, std::string_view value);
// Returns the value inside `sealed`, or nothing if the checksum does not match.
std::optional<std::string_view> unseal_record(std::string_view key, std::string_view sealed);

std::string encode_summary(const IndexSummary& summary);
// Decodes a summary. Returns IoErrorKind::foreign for another format version.
Result<IndexSummary, IoError> decode_summary(std::string_view value);

}  // namespace warren::persist
