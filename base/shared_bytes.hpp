// Large runs of bytes that several objects and threads share, and that exist once in a process as far as possible.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

namespace warren {

// Owns memory of the pool. Only its creator writes to it, and only before it passes on a SharedBytesRef.
class SharedBytes {
 public:
  // The contents are uninitialised.
  explicit SharedBytes(std::size_t bytes);
  SharedBytes(const SharedBytes&) = delete;
  SharedBytes& operator=(const SharedBytes&) = delete;
  ~SharedBytes();

  std::string_view view() const { return {data_, size_}; }
  char* data() { return data_; }
  std::size_t size() const { return size_; }
  // Keeps the contents, which may get another address. Requires: `bytes` is at least size().
  void grow(std::size_t bytes);

 private:
  char* data_;
  std::size_t size_;
};

using SharedBytesRef = std::shared_ptr<const SharedBytes>;

// Returns an object with these contents: one that is in memory already, or else a copy. The same contents reach a
// process by many ways, as over several connections and from several records on disk, and only they show that.
//
// The index is a cache of fixed size that keeps no contents alive. A miss costs a second copy and nothing else, so no
// decision may depend on a hit. A call compares at most one candidate. Thread-safe.
SharedBytesRef intern_bytes(std::string_view contents);
// Does the same for contents that have an object already: returns that one, unless an equal one is in memory.
SharedBytesRef intern_bytes(SharedBytesRef filled);
// Lets intern_bytes() find an object that was filled in another way. Thread-safe.
void offer_bytes(const SharedBytesRef& bytes);

// Returns the size of all SharedBytes of the process. Thread-safe.
std::size_t shared_bytes_in_memory();

}  // namespace warren
