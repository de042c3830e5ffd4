// Long bodies travel ahead of their batch, in parts (docs/internals/lanes.md). Inside the batch, the receiver would
// need a buffer for the whole body, and then a copy of it.
//
//   part   size of the whole body (4 octets, big-endian), and its next bytes
//
// The parts of a body follow each other without gaps, and so do the bodies of a batch.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/shared_bytes.hpp"
#include "broker/message.hpp"
#include "broker/session/output.hpp"

namespace warren::shard {

// Shorter bodies stay in their batch.
inline constexpr std::size_t kDetachedBodyBytesMin = 256 << 10;
// A part has this much of its body, so it is still in the CPU's cache when the receiver copies it.
inline constexpr std::size_t kBodyPartBytes = 64 << 10;

inline std::size_t body_part_count(const broker::Message& message) {
  return (message.body_bytes() + kBodyPartBytes - 1) / kBodyPartBytes;
}
// Appends a part that refers to the body. Requires: `part` is below body_part_count().
void append_body_part(const broker::MessageRef& message, std::size_t part, broker::session::Output& out);

// Puts the bodies of one batch together. It holds at most cluster::kBatchBytesMax.
class BodyAssembler {
 public:
  // False: the part is invalid, and this object must not be used any more.
  [[nodiscard]] bool add(std::string_view part);
  // Returns the bodies since the last call, in their order. None: the last one is incomplete.
  std::optional<std::vector<SharedBytesRef>> take();

 private:
  std::vector<SharedBytesRef> complete_;
  std::shared_ptr<SharedBytes> incomplete_;  // null: the next part begins a body
  std::size_t filled_bytes_ = 0;             // of incomplete_; less than its size
  std::size_t total_bytes_ = 0;              // of complete_ and incomplete_
};

}  // namespace warren::shard
