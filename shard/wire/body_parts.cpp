#include "shard/wire/body_parts.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "cluster/peer_protocol.hpp"

namespace warren::shard {

static_assert(kDetachedBodyBytesMin >= broker::Message::kLargeBytes, "a message can share a detached body");

void append_body_part(const broker::MessageRef& message, std::size_t part, broker::session::Output& out) {
  const std::size_t first = part * kBodyPartBytes;
  const std::size_t bytes = std::min(kBodyPartBytes, message->body_bytes() - first);
  store_big(out.bytes().extend(sizeof(std::uint32_t)), message->body_bytes());
  out.append_body(message, static_cast<std::uint32_t>(first), static_cast<std::uint32_t>(bytes));
}

bool BodyAssembler::add(std::string_view part) {
  if (part.size() <= sizeof(std::uint32_t)) return false;
  const std::size_t body_bytes = load_big<std::uint32_t>(part.data());
  part.remove_prefix(sizeof(std::uint32_t));
  if (incomplete_ == nullptr) {
    total_bytes_ += body_bytes;
    if (body_bytes < kDetachedBodyBytesMin || body_bytes > limits::kBodyBytesCeiling) return false;
    if (total_bytes_ > cluster::kBatchBytesMax) return false;
    incomplete_ = std::make_shared<SharedBytes>(body_bytes);
  }
  if (body_bytes != incomplete_->size() || part.size() > body_bytes - filled_bytes_) return false;
  write_bytes(incomplete_->data() + filled_bytes_, part);
  filled_bytes_ += part.size();
  if (filled_bytes_ < body_bytes) return true;
  filled_bytes_ = 0;
  complete_.push_back(intern_bytes(std::exchange(incomplete_, nullptr)));
  return true;
}

std::optional<std::vector<SharedBytesRef>> BodyAssembler::take() {
  if (incomplete_ != nullptr) return std::nullopt;
  total_bytes_ = 0;
  return std::exchange(complete_, {});
}

}  // namespace warren::shard
