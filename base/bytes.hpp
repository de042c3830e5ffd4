// Big-endian numbers, and a byte buffer that grows without zeroing its memory.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/check.hpp"

namespace warren {

// Reads and writes big-endian numbers at any address, aligned or not.
template <class Number>
inline Number load_big(const char* from) {
  Number number;
  std::memcpy(&number, from, sizeof number);
  if constexpr (sizeof number == 2) return static_cast<Number>(__builtin_bswap16(static_cast<std::uint16_t>(number)));
  if constexpr (sizeof number == 4) return static_cast<Number>(__builtin_bswap32(static_cast<std::uint32_t>(number)));
  if constexpr (sizeof number == 8) return static_cast<Number>(__builtin_bswap64(static_cast<std::uint64_t>(number)));
  return number;
}

template <class Number>
inline void store_big(char* to, Number number) {
  const Number swapped = load_big<Number>(reinterpret_cast<const char*>(&number));
  std::memcpy(to, &swapped, sizeof swapped);
}

static_assert(std::endian::native == std::endian::little, "load_big and store_big swap bytes");

// Copies bytes to `to`, and returns a pointer past the copy. Up to 32 bytes are copied without a function call, which
// covers most names, properties and small bodies.
inline char* write_bytes(char* to, std::string_view bytes) {
  const char* const from = bytes.data();
  const std::size_t size = bytes.size();
  const auto copy_both_ends = [&](std::size_t width) {
    std::memcpy(to, from, width);
    std::memcpy(to + size - width, from + size - width, width);
  };
  if (size > 32)
    std::memcpy(to, from, size);
  else if (size >= 16)
    copy_both_ends(16);
  else if (size >= 8)
    copy_both_ends(8);
  else if (size >= 4)
    copy_both_ends(4);
  else if (size >= 2)
    copy_both_ends(2);
  else if (size == 1)
    *to = *from;
  return to + size;
}

// Growing array of bytes.
class ByteBuffer {
 public:
  ByteBuffer() = default;
  ByteBuffer(ByteBuffer&& other) noexcept
      : data_(std::exchange(other.data_, nullptr)),
        size_(std::exchange(other.size_, 0)),
        capacity_(std::exchange(other.capacity_, 0)) {}
  ByteBuffer& operator=(ByteBuffer&& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    std::swap(capacity_, other.capacity_);
    return *this;
  }
  ~ByteBuffer() { std::free(data_); }

  const char* data() const { return data_; }
  char* data() { return data_; }
  std::size_t size() const { return size_; }
  std::size_t capacity() const { return capacity_; }
  bool empty() const { return size_ == 0; }
  std::string_view view() const { return {data_, size_}; }
  void clear() { size_ = 0; }

  // Makes the buffer `bytes` longer. Returns the start of the new part, which is uninitialised.
  char* extend(std::size_t bytes) {
    if (size_ + bytes > capacity_) grow(size_ + bytes);
    char* begin = data_ + size_;
    size_ += bytes;
    return begin;
  }

  void append(std::string_view bytes) {
    if (!bytes.empty()) std::memcpy(extend(bytes.size()), bytes.data(), bytes.size());
  }

  // Shortens the buffer to `bytes`. Requires: bytes <= size().
  void truncate(std::size_t bytes) { size_ = bytes; }

  void drop_front(std::size_t bytes) {
    std::memmove(data_, data_ + bytes, size_ - bytes);
    size_ -= bytes;
  }

  // Frees the memory.
  void release() {
    std::free(std::exchange(data_, nullptr));
    size_ = capacity_ = 0;
  }

 private:
  void grow(std::size_t needed) {
    std::size_t capacity = capacity_ == 0 ? 256 : capacity_;
    while (capacity < needed) capacity *= 2;
    data_ = static_cast<char*>(std::realloc(data_, capacity));
    WARREN_CHECK(data_ != nullptr, "memory for a buffer is available");
    capacity_ = capacity;
  }

  char* data_ = nullptr;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace warren
