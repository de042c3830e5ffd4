// Limits the file descriptors that clients may use, so that some always remain for operators, peers and storage.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace warren::server {

// Decides whether enough file descriptors remain to accept a client. Thread-safe.
class DescriptorLimit {
 public:
  // `process_limit`: descriptors that the process may have open.
  explicit DescriptorLimit(std::uint64_t process_limit);

  // Returns whether a client may keep this descriptor. The system assigns the lowest free number, so a high number
  // means that all lower ones are in use.
  bool admits(int descriptor);
  // Returns whether clients are rejected: from the first rejection until `lowest_free` is far enough below the limit.
  bool exhausted(int lowest_free);

 private:
  int clients_end_;  // clients may only use descriptors below this number
  std::atomic<bool> exhausted_ = false;
};

// Raises the limit of this process as far as the system allows, and returns it.
std::uint64_t raise_descriptor_limit();

// Returns how many unauthenticated connections one kind of port may keep, so that descriptors remain for the others.
std::size_t strangers_max();

// Grows the kernel's table of descriptors in advance. In a process with several threads, each doubling blocks the
// accepting thread for an RCU grace period of some 10 ms. Call it before the second thread starts.
void reserve_descriptors();

// Returns the number that the next descriptor would get, or the maximum if none is free.
int lowest_free_descriptor();

}  // namespace warren::server
