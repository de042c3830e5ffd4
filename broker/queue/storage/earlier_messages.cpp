#include "broker/queue/storage/earlier_messages.hpp"

#include <algorithm>
#include <utility>

#include "broker/queue/storage/message_codec.hpp"

namespace warren::broker {
namespace {

// A longer head would take too much memory to remember.
constexpr std::size_t kRememberedHeadBytesMax = 1024;

}  // namespace

void WrittenMessages::add(const Message& message, std::uint64_t log_offset) {
  if (message.head_bytes() > kRememberedHeadBytesMax) return;
  // Forgetting all at once is simpler than one by one, and costs a second write of the few messages that are in flight.
  if (!by_body_.empty() && log_offset - first_offset_ > kEarlierDistanceMax) clear();
  if (by_body_.empty()) first_offset_ = log_offset;
  head_.clear();
  append_message_head(head_, message);
  by_body_[message.body_address()] = {message.large_body(), std::string(head_.view()), log_offset};
}

std::optional<std::uint64_t> WrittenMessages::find(const Message& message, std::uint64_t log_offset) {
  const Written* written = by_body_.find(message.body_address());
  if (written == nullptr || log_offset - written->log_offset > kEarlierDistanceMax) return std::nullopt;
  if (message.head_bytes() > kRememberedHeadBytesMax) return std::nullopt;
  head_.clear();
  append_message_head(head_, message);
  if (head_.view() != written->head) return std::nullopt;
  return written->log_offset;
}

void WrittenMessages::clear() { by_body_ = {}; }

void EarlierMessages::add(MessageRef message, std::uint64_t log_offset) {
  while (!messages_.empty() && log_offset - messages_.front().log_offset > kEarlierDistanceMax) messages_.pop_front();
  messages_.push_back({log_offset, std::move(message)});
}

MessageRef EarlierMessages::find(std::uint64_t log_offset) const {
  const auto found = std::ranges::lower_bound(messages_, log_offset, {}, &Read::log_offset);
  return found == messages_.end() || found->log_offset != log_offset ? MessageRef() : found->message;
}

}  // namespace warren::broker
