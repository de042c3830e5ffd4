// Long message bodies are sent in parts, ahead of their batch (docs/internals/lanes.md). If they were inside the batch,
// the receiver would have to buffer the whole body and then copy it.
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

// Bodies of at least this size are sent in parts ahead of their batch; shorter ones stay inside the batch.
inline constexpr std::size_t kDetachedBodyBytesMin = 256 << 10;
// The body bytes per part: few enough to be still in the CPU cache when the receiver copies them.
inline constexpr std::size_t kBodyPartBytes = 64 << 10;

inline std::size_t body_part_count(const broker::Message& message) {
  return (message.body_bytes() + kBodyPartBytes - 1) / kBodyPartBytes;
}
// Appends part number `part` of the message's body to `out`, by reference rather than by copying. Requires: `part` is
// below body_part_count().
void append_body_part(const broker::MessageRef& message, std::size_t part, broker::session::Output& out);

// Reassembles the message bodies of one batch from their parts. Holds at most cluster::kBatchBytesMax bytes.
class BodyAssembler {
 public:
  // Adds the next part. Returns false if the part is invalid; this object must not be used afterward.
  [[nodiscard]] bool add(std::string_view part);
  // Returns the bodies completed since the last call, in order. Returns nothing if the last body is still incomplete.
  std::optional<std::vector<SharedBytesRef>> take();

 private:
  std::vector<SharedBytesRef> complete_;
  std::shared_ptr<SharedBytes> incomplete_;  // the body being assembled; null if the next part begins a new body
  std::size_t filled_bytes_ = 0;             // the bytes of incomplete_ received so far; less than its size
  std::size_t total_bytes_ = 0;              // the total size of complete_ and incomplete_
};

}  // namespace warren::shard
