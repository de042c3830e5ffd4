#include "tests/sim/cluster/pauses/pause_checks.hpp"

namespace warren::sim::multi_node {

std::size_t PauseChecks::on_published(std::size_t channel, std::size_t queue, bool wants_reply) {
  messages_.push_back({channel, queue, wants_reply});
  return messages_.size() - 1;
}

void PauseChecks::on_delivered(std::size_t number, bool is_redelivered) {
  Message& message = messages_[number];
  const PausedQueue& queue = queues[message.queue];
  const bool was_delivered = std::exchange(message.is_delivered, true);
  if (is_redelivered && queue.is_replicated) return;
  // Without acks, it is the former owner's copy that has the flag, and that one may come first.
  const bool is_repeat = std::exchange(message.has_come_unflagged, true) ||
                         (was_delivered && queue.reading != PausedQueue::Reading::without_acks);
  if (is_repeat || is_redelivered) return sim_.fail("a pause repeats no message", "m{} of {}", number, queue.name);
  const std::size_t last = std::exchange(last_delivered_[{message.channel, message.queue}], number);
  if (last > number) sim_.fail("a pause keeps the order", "m{} of {} follows m{}", number, queue.name, last);
}

std::string PauseChecks::missing() const {
  for (std::size_t number = 0; number < messages_.size(); ++number) {
    const Message& message = messages_[number];
    if (!message.is_delivered) return fmt::format("m{} of {} is missing", number, queues[message.queue].name);
    if (message.lacks_reply) return fmt::format("the reply to m{} is missing", number);
  }
  return {};
}

}  // namespace warren::sim::multi_node
