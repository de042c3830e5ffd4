// Large byte buffers that objects and threads share. Equal contents are stored only once per process where possible.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

namespace warren {

// A buffer allocated from the pool. Only its creator writes to it, and only before passing on a SharedBytesRef.
class SharedBytes {
 public:
  // Allocates an uninitialised buffer.
  explicit SharedBytes(std::size_t bytes);
  SharedBytes(const SharedBytes&) = delete;
  SharedBytes& operator=(const SharedBytes&) = delete;
  ~SharedBytes();

  std::string_view view() const { return {data_, size_}; }
  char* data() { return data_; }
  std::size_t size() const { return size_; }
  // Enlarges the buffer and keeps its contents, which may move to another address. Requires: `bytes` >= size().
  void grow(std::size_t bytes);

 private:
  char* data_;
  std::size_t size_;
};

using SharedBytesRef = std::shared_ptr<const SharedBytes>;

// Returns a buffer with these contents: one that is already in memory, or else a new copy. The same contents can reach
// a process in many ways, such as over several connections or from several records on disk, and only a comparison of
// the bytes detects that.
//
// The index is a fixed-size cache that keeps no buffer alive. A miss only costs a second copy, so no decision may
// depend on a hit. A call compares at most one candidate. Thread-safe.
SharedBytesRef intern_bytes(std::string_view contents);
// Returns a buffer with the same contents as `filled`: one that is already in memory, or else `filled` itself.
SharedBytesRef intern_bytes(SharedBytesRef filled);
// Registers a buffer that did not come from intern_bytes(), so that intern_bytes() can return it. Thread-safe.
void offer_bytes(const SharedBytesRef& bytes);

// Returns the size of all SharedBytes of the process. Thread-safe.
std::size_t shared_bytes_in_memory();

}  // namespace warren
