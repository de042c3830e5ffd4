// Lets a WAL record refer to a large message in an earlier batch (decision 13). A node gets a message that goes to many
// replicated queues once from each owner, at different times, and would otherwise write it as often.
//
// The *log offset* of a message is the LSN of its batch, plus the offset of its encoding in that batch's records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "base/flat_map.hpp"
#include "broker/message.hpp"

namespace warren::broker {

// The longest distance of a reference, in log offsets. It is part of the format, and bounds the memory of a reader.
inline constexpr std::uint64_t kEarlierDistanceMax = 8 << 20;

// The writer's side: where the recent messages with large bodies are. It keeps no body in memory.
class WrittenMessages {
 public:
  // Requires: the body is large, and the offsets of the calls ascend.
  void add(const Message& message, std::uint64_t log_offset);
  // Returns the log offset of a message with the same body in memory and an equal head, if a record at `log_offset` may
  // refer to it. Requires: the body is large.
  std::optional<std::uint64_t> find(const Message& message, std::uint64_t log_offset);
  void clear();

 private:
  struct Written {
    std::weak_ptr<const SharedBytes> body;  // keeps its address from being used again
    std::string head;                       // encoded
    std::uint64_t log_offset = 0;
  };

  FlatMap<std::uintptr_t, Written> by_body_;  // by Message::body_address()
  std::uint64_t first_offset_ = 0;            // of the oldest one, unless there is none
  ByteBuffer head_;                           // for the call in progress
};

// The reader's side: the messages with large bodies that the next records may refer to.
class EarlierMessages {
 public:
  // Requires: the offsets of the calls ascend.
  void add(MessageRef message, std::uint64_t log_offset);
  // Null: reading has begun after its batch, or has skipped that batch as damaged.
  MessageRef find(std::uint64_t log_offset) const;

 private:
  struct Read {
    std::uint64_t log_offset = 0;
    MessageRef message;
  };

  std::deque<Read> messages_;  // ascending, within kEarlierDistanceMax of the last one
};

}  // namespace warren::broker
