#include "shard/wire/batch_size.hpp"

#include <utility>

namespace warren::shard {

std::size_t BatchSize::add(const broker::Message& message) { return count_item(new_bytes(message)); }

std::size_t BatchSize::add(const broker::PeerRecords& records) {
  std::size_t bytes = records.bytes.size();
  for (const broker::ReferredMessage& one : records.messages) bytes += new_bytes(*one.message);
  return count_item(bytes);
}

std::size_t BatchSize::new_bytes(const broker::Message& message) {
  if (!seen_.insert(reinterpret_cast<std::uintptr_t>(&message), true).second) return 0;
  const bool has_new_body = !message.has_large_body() || seen_.insert(message.body_address(), true).second;
  return has_new_body ? message.footprint_bytes() : message.head_bytes();
}

std::size_t BatchSize::count_item(std::size_t bytes) {
  if (std::exchange(has_item_, true)) later_bytes_ += bytes;
  return bytes;
}

}  // namespace warren::shard
