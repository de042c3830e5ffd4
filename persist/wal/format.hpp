// The format of the WAL on disk. Numbers are big-endian.
//
// A file is called `<shard>.<slot>`, both decimal. It is created once with its full size and then overwritten for one
// segment after the other. Only its header says which segment it holds.
//
// Segment
//   0     header
//   512   a second copy of the header, in case one is damaged
//   4096  batches without gaps; the last one is followed by old contents of the file
//
// Segment header: 64 bytes
//   0   8  magic "WARRENJL"
//   8   4  format version
//   12  4  CRC-32C of the other 60 bytes, seed 0
//   16  8  segment number
//   24  8  LSN of the first batch
//   32  8  LSN that was durable when the segment was started
//   40  8  salt: random
//   48  4  shard
//   52  12 zero
// Magic, version and checksum stay in place in every version.
//
// Batch: 40 bytes of header, payload, zeros up to the next multiple of 8
//   0   4  magic: the upper half of the segment's salt
//   4   4  CRC-32C of the next 32 bytes, seeded with the lower half of the salt
//   8   4  CRC-32C of the payload, with the same seed
//   12  4  payload length
//   16  8  segment number
//   24  8  LSN of this batch; it determines the offset in the file
//   32  8  LSN that was durable when the batch was written
// The salt keeps a reader from accepting old batches in a reused file, or message bodies that imitate batches.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "persist/wal/wal.hpp"

namespace warren::persist {

inline constexpr std::uint32_t kWalVersion = 2;
inline constexpr std::uint64_t kFirstBatchOffset = 4096;  // offset of the first batch
inline constexpr std::uint64_t kHeaderCopyOffset = 512;   // offset of the segment header's second copy
inline constexpr std::uint64_t kSegmentHeaderBytes = 64;
// The length of the file prefix that contains both copies of the segment header.
inline constexpr std::uint64_t kSegmentHeadersBytes = 1024;
inline constexpr std::uint64_t kBatchHeaderBytes = 40;
inline constexpr std::uint64_t kBatchPayloadBytesMax = 1u << 31;

struct SegmentHeader {
  SegmentNumber number = 0;
  std::uint64_t first_lsn = 0;
  std::uint64_t durable_lsn = 0;
  std::uint64_t salt = 0;
  std::uint32_t shard = 0;
  std::uint32_t version = kWalVersion;
};

struct BatchHeader {
  std::uint32_t payload_crc = 0;
  std::uint32_t payload_bytes = 0;
  std::uint64_t first_lsn = 0;
  std::uint64_t durable_lsn = 0;
};

// Size of a batch with its header and padding.
constexpr std::uint64_t batch_bytes(std::uint64_t payload_bytes) {
  return (kBatchHeaderBytes + payload_bytes + 7) / 8 * 8;
}

// File offset of an LSN in the segment that begins at LSN `begin`.
constexpr std::uint64_t offset_in_segment(std::uint64_t begin, std::uint64_t position) {
  return kFirstBatchOffset + (position - begin);
}

// Writes the first kFirstBatchOffset bytes of a segment to `to`: both copies of the header, padded with zeros.
void write_segment_headers(const SegmentHeader& header, char* to);
// Reads one copy of the header, or returns nullopt if it is damaged. For another format version, only `version` is
// valid. Requires: at least kSegmentHeaderBytes.
std::optional<SegmentHeader> read_segment_header(std::string_view bytes);

// Reads the newer intact copy of the header, or returns nullopt if both are damaged. Requires: at least
// kSegmentHeadersBytes.
std::optional<SegmentHeader> read_segment_headers(std::string_view bytes);

// Writes a batch header of kBatchHeaderBytes to `to`, including the header's checksum.
void write_batch_header(const SegmentHeader& segment, const BatchHeader& batch, char* to);
// Reads the batch header at this LSN of the segment, or returns nullopt if its checksum is wrong. Does not check the
// payload. Requires: at least kBatchHeaderBytes.
std::optional<BatchHeader> read_batch_header(const SegmentHeader& segment, std::uint64_t begin, std::string_view bytes);
// Returns the checksum of a batch's payload. For a payload in several pieces, pass the first and continue with
// crc32c().
std::uint32_t payload_crc(const SegmentHeader& segment, std::string_view payload);
// The first four bytes of every batch in the segment.
std::uint32_t batch_magic(const SegmentHeader& segment);

struct SegmentFileName {
  std::uint32_t shard = 0;
  std::uint32_t file_number = 0;
};

std::string segment_file_name(SegmentFileName name);
// Parses the name of a WAL file. Returns nullopt for any other name.
std::optional<SegmentFileName> parse_segment_file_name(std::string_view name);

}  // namespace warren::persist
