// Carries the store records of queues from their owner to the node that writes a backup.
//
//   stream = record*        record = u8 table, u8 length of the key, u32 length of the value, key, value
//
// A stream travels in pieces that may end anywhere, because one message can be larger than an RPC.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "persist/store.hpp"

namespace warren::shard {

// Appends each put operation of `batch` to the stream as a record.
void append_records(ByteBuffer& stream, const persist::StoreBatch& batch);

// Parses one record stream. Buffers at most one incomplete record, and allocates only for bytes that have arrived.
class RecordStreamReader {
 public:
  // Parses the next piece of the stream, and adds each completed record to `batch`. The error is a clause that says
  // what is invalid; the caller must then discard the batch and this reader.
  Result<Done, std::string> read(std::string_view piece, bool is_last, persist::StoreBatch& batch);
  // The number of messages in the records so far, by queue.
  const std::map<QueueId, std::uint64_t>& counts() const { return counts_; }

 private:
  // Checks one record and counts its messages. Returns whether recovery could read the record.
  bool accept(persist::StoreTable table, std::string_view key, std::string_view value);

  ByteBuffer rest_;
  std::map<QueueId, std::uint64_t> counts_;
};

}  // namespace warren::shard
