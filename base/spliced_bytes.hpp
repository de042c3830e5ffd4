// A sequence of bytes that refers to its long parts instead of copying them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/shared_bytes.hpp"

namespace warren {

// A byte buffer into which shared buffers are *spliced*: inserted by reference, without copying. It keeps them alive.
class SplicedBytes {
 public:
  SplicedBytes() = default;
  // Implicit, because a plain buffer is a sequence without splices.
  SplicedBytes(ByteBuffer buffer) : buffer_(std::move(buffer)) {}

  // The buffer of copied bytes. Bytes appended to it follow all splices so far. Requires: the caller removes no bytes
  // that precede a splice.
  ByteBuffer& buffer() { return buffer_; }
  const ByteBuffer& buffer() const { return buffer_; }
  // Appends bytes without copying them.
  void splice(SharedBytesRef bytes) {
    const std::size_t sum = spliced_bytes() + bytes->size();
    splices_.push_back({buffer_.size(), sum, std::move(bytes)});
  }

  bool has_splices() const { return !splices_.empty(); }
  std::size_t size() const { return buffer_.size() + spliced_bytes(); }

  // Calls visit(std::string_view) for each contiguous piece, in order. A piece is empty only if a spliced buffer is.
  template <class Visit>
  void for_each_piece(const Visit& visit) const {
    std::size_t at = 0;
    for (const Splice& splice : splices_) {
      if (splice.offset != at) visit(buffer_.view().substr(at, splice.offset - at));
      visit(splice.bytes->view());
      at = splice.offset;
    }
    if (at != buffer_.size()) visit(buffer_.view().substr(at));
  }

  // Returns a copy of the whole sequence.
  std::string joined() const {
    std::string whole;
    whole.reserve(size());
    for_each_piece([&](std::string_view piece) { whole.append(piece); });
    return whole;
  }

 private:
  struct Splice {
    std::size_t offset = 0;     // the splice precedes this byte of the buffer
    std::size_t sum_bytes = 0;  // total size of this splice and all earlier ones
    SharedBytesRef bytes;
  };

  std::size_t spliced_bytes() const { return splices_.empty() ? 0 : splices_.back().sum_bytes; }

  ByteBuffer buffer_;
  std::vector<Splice> splices_;  // sorted by offset
};

}  // namespace warren
