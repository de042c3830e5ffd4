#include "tests/sim/cluster/streams/stream_checks.hpp"

#include <algorithm>
#include <utility>

namespace warren::sim::multi_node {

std::size_t StreamChecks::on_published(std::optional<std::size_t> previous) {
  messages_.push_back({previous});
  return messages_.size() - 1;
}

void StreamChecks::on_delivered(std::size_t message, std::uint64_t offset, std::optional<std::uint64_t> expected) {
  if (offset >= end() && !is_excused()) on_new_offset();
  if (is_excused()) return;
  // Damage may destroy unconfirmed messages that only the owner has. check_complete() looks for the confirmed ones.
  const bool may_skip = has_retention_ || losses_.has_seen_damage();
  if (expected && (may_skip ? offset < *expected : offset != *expected))
    return sim_.fail("a reader continues behind its last delivery", "{}: offset {}, not {}", name_, offset, *expected);
  if (const std::size_t known = by_offset_.emplace(offset, message).first->second; known != message)
    return sim_.fail("an offset names one message", "{}: offset {} is {} and {}", name_, offset, known, message);
  Published& published = messages_.at(message);
  const std::uint64_t known = published.offset.value_or(offset);
  published.offset = std::min(known, offset);
  if (known != offset && !published.may_repeat)
    sim_.fail("a message has one offset", "{}: {} is at {} and {}", name_, message, known, offset);
}

void StreamChecks::check_complete(std::uint64_t end) const {
  if (end < this->end()) return sim_.fail("an offset names one message", "{}: offset {} is gone", name_, end);
  if (const auto confirmed = std::ranges::count_if(messages_, &Published::is_confirmed); std::cmp_less(end, confirmed))
    return sim_.fail("a stream has all confirmed messages", "{}: {} offsets for {}", name_, end, confirmed);
  for (std::size_t number = 0; number < messages_.size(); ++number) {
    const Published& one = messages_[number];
    if (one.is_confirmed && !one.offset && !has_retention_)
      return sim_.fail("a stream has all confirmed messages", "{}: {} is missing", name_, number);
    if (one.offset && one.previous && messages_[*one.previous].is_confirmed && one.is_confirmed &&
        messages_[*one.previous].offset > one.offset)
      return sim_.fail("a stream keeps the order of a channel", "{}: {} precedes {}", name_, number, *one.previous);
  }
}

}  // namespace warren::sim::multi_node
