// Variable-length numbers: one to ten bytes of seven bits each, lowest first. The top bit is set if more bytes follow.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/bytes.hpp"

namespace warren::broker {

inline constexpr std::size_t kVarintBytesMax = 10;

// Writes a varint at `to`, and returns the address after its last byte. Requires: room for kVarintBytesMax bytes.
inline char* put_varint(char* to, std::uint64_t number) {
  while (number >= 0x80) {
    *to++ = static_cast<char>(number | 0x80);
    number >>= 7;
  }
  *to++ = static_cast<char>(number);
  return to;
}

inline void append_varint(ByteBuffer& out, std::uint64_t number) {
  char bytes[kVarintBytesMax];
  out.append({bytes, static_cast<std::size_t>(put_varint(bytes, number) - bytes)});
}

// Reads varints and bytes from a string_view. After an error, ok() is false and further reads return zero or an empty
// view.
class VarintReader {
 public:
  explicit VarintReader(std::string_view bytes) : begin_(bytes.data()), at_(begin_), end_(begin_ + bytes.size()) {}

  bool ok() const { return ok_; }
  bool at_end() const { return at_ == end_; }
  std::size_t offset() const { return static_cast<std::size_t>(at_ - begin_); }

  std::uint8_t octet() {
    if (at_ == end_) return fail();
    return static_cast<std::uint8_t>(*at_++);
  }

  std::uint64_t varint() {
    std::uint64_t number = 0;
    for (unsigned shift = 0; at_ != end_ && shift < 64; shift += 7) {
      const auto byte = static_cast<std::uint8_t>(*at_++);
      number |= std::uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return number;
    }
    return fail();
  }

  // Puts the reader into the error state. For callers that find the decoded data invalid.
  void mark_invalid() { fail(); }

  std::string_view bytes(std::uint64_t count) {
    if (count > static_cast<std::uint64_t>(end_ - at_)) {
      fail();
      return std::string_view();
    }
    const std::string_view view(at_, count);
    at_ += count;
    return view;
  }

 private:
  std::uint8_t fail() {
    ok_ = false;
    at_ = end_;
    return 0;
  }

  const char* begin_;
  const char* at_;
  const char* end_;
  bool ok_ = true;
};

}  // namespace warren::broker
