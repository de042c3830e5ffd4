// Lets a WAL record refer to a large message in an earlier batch (decision 13). When a message is routed to many
// replicated queues, a node receives it once from each owner, at different times, and would otherwise write every copy.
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

// How far back, in log offsets, a WAL record may refer to an earlier message. This limit is part of the WAL format, and
// bounds the memory that a reader needs.
inline constexpr std::uint64_t kEarlierDistanceMax = 8 << 20;

// Remembers where recent messages with large bodies were written in the WAL, so that later records can refer to them.
// It keeps no body in memory.
class WrittenMessages {
 public:
  // Remembers that a message was written at `log_offset`. Requires: its body is large, and offsets ascend across calls.
  void add(const Message& message, std::uint64_t log_offset);
  // Returns the log offset of an earlier message that shares this message's body buffer and is otherwise encoded
  // identically, if a record at `log_offset` is close enough to refer to it. Requires: the body is large.
  std::optional<std::uint64_t> find(const Message& message, std::uint64_t log_offset);
  void clear();

 private:
  struct Written {
    std::weak_ptr<const SharedBytes> body;  // the message's body; this reference prevents its address from being reused
    std::string head;                       // the encoded message without its body
    std::uint64_t log_offset = 0;
  };

  FlatMap<std::uintptr_t, Written> by_body_;  // recently written messages, keyed by Message::body_address()
  std::uint64_t first_offset_ = 0;            // log offset of the oldest entry, if there is one
  ByteBuffer head_;                           // scratch buffer for encoding a message without its body
};

// Keeps the recent messages with large bodies while the WAL is read, because later records may refer to them.
class EarlierMessages {
 public:
  // Remembers the message that was read at `log_offset`. Requires: offsets ascend across calls.
  void add(MessageRef message, std::uint64_t log_offset);
  // Returns the message at `log_offset`, or null if reading began after its batch or skipped that batch as damaged.
  MessageRef find(std::uint64_t log_offset) const;

 private:
  struct Read {
    std::uint64_t log_offset = 0;
    MessageRef message;
  };

  std::deque<Read> messages_;  // remembered messages by ascending offset, within kEarlierDistanceMax of the last
};

}  // namespace warren::broker
