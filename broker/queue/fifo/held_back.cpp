#include "broker/queue/fifo/held_back.hpp"

#include "base/check.hpp"

namespace warren::broker {

void HeldGroup::release(Position first, Position last) {
  take(first, last, [this](UnackedMessage&& held) {
    const Priority priority = messages_.priority_of(held);
    messages_.ready().requeue(priority, {std::move(held.queued), held.body_bytes});
  });
}

std::size_t HeldBack::size() const {
  std::size_t messages = 0;
  for (const HeldGroup& group : groups_) messages += group.size();
  return messages;
}

std::uint64_t HeldBack::body_bytes() const {
  std::uint64_t bytes = 0;
  for (const HeldGroup& group : groups_) bytes += group.body_bytes();
  return bytes;
}

void HeldBack::check_invariants() const {
  std::array<std::size_t, kReasons> messages{};
  std::array<std::uint64_t, kReasons> bytes{};
  groups_.front().messages_.unacked().for_each([&](const UnackedMessage& one) {
    const std::optional<HoldReason> reason = hold_reason(one);
    if (!reason) return;
    ++messages[static_cast<std::size_t>(*reason)];
    bytes[static_cast<std::size_t>(*reason)] += HeldGroup::body_bytes_of(one);
  });
  for (std::size_t at = 0; at < kReasons; ++at)
    WARREN_CHECK(messages[at] == groups_[at].size() && bytes[at] == groups_[at].body_bytes(),
                 "messages that are held back are counted");
}

}  // namespace warren::broker
