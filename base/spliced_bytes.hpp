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

// Consists of a buffer, and of shared bytes that are *spliced* in between the bytes of that buffer. It keeps them
// alive.
class SplicedBytes {
 public:
  SplicedBytes() = default;
  // Implicit, because a buffer is such a sequence without splices.
  SplicedBytes(ByteBuffer buffer) : buffer_(std::move(buffer)) {}

  // The copied bytes. Those that are appended follow all splices so far. Requires: bytes before a splice stay.
  ByteBuffer& buffer() { return buffer_; }
  const ByteBuffer& buffer() const { return buffer_; }
  // Appends bytes without copying them.
  void splice(SharedBytesRef bytes) {
    const std::size_t sum = spliced_bytes() + bytes->size();
    splices_.push_back({buffer_.size(), sum, std::move(bytes)});
  }

  bool has_splices() const { return !splices_.empty(); }
  std::size_t size() const { return buffer_.size() + spliced_bytes(); }

  // Calls visit(std::string_view) for the contiguous pieces in their order. None is empty, unless a splice is.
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
    std::size_t offset = 0;     // it precedes this byte of the buffer
    std::size_t sum_bytes = 0;  // of this splice and all earlier ones
    SharedBytesRef bytes;
  };

  std::size_t spliced_bytes() const { return splices_.empty() ? 0 : splices_.back().sum_bytes; }

  ByteBuffer buffer_;
  std::vector<Splice> splices_;  // their offsets do not fall
};

}  // namespace warren
