// Types of the write-ahead log (WAL) of one shard: an append-only log in segments, all in one directory.
//
// A batch holds what one step of the shard wrote, as opaque bytes. It is read completely or not at all.
// An LSN counts the bytes of batches, with headers and padding, over all segments. It never decreases, so "durable up
// to LSN x" is one number.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "persist/file.hpp"

namespace warren::persist {

// Segments are numbered from 1, ascending. A number is never reused within one WAL; a recycled file gets a new one.
using SegmentNumber = std::uint64_t;

struct WalSettings {
  std::uint32_t shard = 0;                 // the shard's index, which is part of the file names
  std::uint64_t segment_bytes = 32 << 20;  // file size; a larger batch gets a file of its own size
  // Size of the file that WalWriter::open() creates if none can be reused. Startup waits for its creation. If 0, open()
  // creates no file.
  std::uint64_t first_segment_bytes = 0;
  std::uint32_t recycled_segments_max = 2;  // recycled files kept for reuse
  // Seeds the salts of the segments, and is random for each start. The salt distinguishes batches from data that looks
  // like one.
  std::uint64_t salt_seed = 0;
};

struct BatchLocation {
  SegmentNumber segment = 0;
  std::uint64_t lsn = 0;  // the LSN at which the batch ends
};

// Where recovery starts reading; stored with a checkpoint. With an unknown LSN the reader cannot detect that the first
// segment is missing.
struct WalStart {
  static constexpr std::uint64_t kUnknown = UINT64_MAX;

  WalStart() = default;
  WalStart(SegmentNumber number) : segment(number) {}  // NOLINT(google-explicit-constructor)
  WalStart(SegmentNumber number, std::uint64_t at) : segment(number), lsn(at) {}

  SegmentNumber segment = 1;
  std::uint64_t lsn = kUnknown;  // the LSN at which `segment` begins
  // An LSN that is known from elsewhere to have been durable. Without it, a WAL that has lost its end looks like a
  // shorter one.
  std::uint64_t durable_lsn = 0;
};

struct SegmentFile {
  std::string name;
  std::uint64_t bytes = 0;
  SegmentNumber number = 0;     // the segment that the file holds; 0 if it is not in use
  std::uint64_t first_lsn = 0;  // LSN of its first batch
};

// Lets a writer continue after recovery has read the WAL.
struct WalTail {
  SegmentNumber next_segment = 1;              // higher than all existing segment numbers
  std::uint64_t start_lsn = 0;                 // LSN where reading started
  std::uint64_t next_lsn = 0;                  // LSN after the last batch read
  std::uint64_t next_file_number = 0;          // higher than the numbers of all existing files
  std::vector<SegmentFile> live;               // the segments that are still needed, ordered by number
  std::vector<SegmentFile> recycled_segments;  // the files that may be overwritten
};

// Bytes that were durable and are damaged. The reader has returned none of them.
struct WalCorruption {
  std::uint64_t first_lsn = 0;  // LSN at which the damage begins
  std::uint64_t end_lsn = 0;
  std::string file;          // the damaged file's name; empty if the file is missing
  std::uint64_t offset = 0;  // where the damage begins in `file`
  std::string text;          // a description of the damage for the log
};

struct WalReport {
  WalTail tail;
  std::vector<WalCorruption> damage;
  std::uint64_t batches = 0;
  std::uint64_t payload_bytes = 0;
  // The number of valid batches after an unfinished write. They were never durable, and the reader did not return them.
  std::uint64_t dropped_batches = 0;
};

}  // namespace warren::persist
