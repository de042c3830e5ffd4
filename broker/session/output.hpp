// Output for the socket of a client or of another node: copies short data and refers to large message bodies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "broker/message.hpp"

namespace warren::broker::session {

// A reference to part of a message body, which is sent at a given offset within Output's copied bytes.
struct BodySlice {
  std::size_t offset = 0;  // the slice is sent before the copied byte at this offset
  MessageRef message;
  std::uint32_t first = 0;
  std::uint32_t bytes = 0;
};

// An ordered sequence of output bytes, which is filled during one step and then taken by the driver.
class Output {
 public:
  Output() = default;
  Output(Output&& other) noexcept
      : bytes_(std::move(other.bytes_)),
        slices_(std::move(other.slices_)),
        slice_bytes_(std::exchange(other.slice_bytes_, 0)) {}
  Output& operator=(Output&& other) noexcept {
    bytes_ = std::move(other.bytes_);
    slices_ = std::move(other.slices_);
    slice_bytes_ = std::exchange(other.slice_bytes_, 0);
    return *this;
  }

  ByteBuffer& bytes() { return bytes_; }
  const ByteBuffer& bytes() const { return bytes_; }
  const std::vector<BodySlice>& slices() const { return slices_; }

  // Appends a part of the message's body by reference. Requires: first + bytes is within the body.
  void append_body(const MessageRef& message, std::uint32_t first, std::uint32_t bytes) {
    slices_.push_back({bytes_.size(), message, first, bytes});
    slice_bytes_ += bytes;
  }

  // Calls visit(std::string_view) for the pieces in their order, until it returns false. A piece may be empty.
  template <class Visit>
  void for_each_piece(const Visit& visit) const {
    std::size_t at = 0;
    for (const BodySlice& slice : slices_) {
      if (!visit(bytes_.view().substr(at, slice.offset - at))) return;
      if (!visit(slice.message->body().substr(slice.first, slice.bytes))) return;
      at = slice.offset;
    }
    visit(bytes_.view().substr(at));
  }

  bool empty() const { return bytes_.empty() && slices_.empty(); }
  std::size_t size() const { return bytes_.size() + slice_bytes_; }

  // Clears the output and frees the memory.
  void release() {
    *this = Output();
    bytes_.release();
  }

  // Clears the output and keeps the memory for reuse.
  void clear() {
    bytes_.clear();
    slices_.clear();
    slice_bytes_ = 0;
  }

 private:
  ByteBuffer bytes_;
  std::vector<BodySlice> slices_;
  std::size_t slice_bytes_ = 0;
};

}  // namespace warren::broker::session
