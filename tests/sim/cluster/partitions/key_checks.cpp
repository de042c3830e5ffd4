#include "tests/sim/cluster/partitions/key_checks.hpp"

#include <utility>

namespace warren::sim::multi_node {

std::size_t KeyChecks::on_published(Party channel, std::string key) {
  by_key_[key].push_back(messages_.size());
  messages_.push_back({channel, std::move(key)});
  return messages_.size() - 1;
}

void KeyChecks::on_confirm(std::size_t message, bool is_ack) {
  messages_[message].is_confirmed = is_ack;
  ++counts_[is_ack ? "messages confirmed" : "messages nacked"];
  if (is_ack) return;
  sim_.log("message {} is nacked", message);
  if (!has_faults_) sim_.fail("publishers do not notice moves", "message {} was nacked", message);
}

void KeyChecks::on_delivered(std::size_t number, Party consumer, bool redelivered) {
  if (number >= messages_.size()) return sim_.fail("messages are intact", "{} was not published", number);
  Message& message = messages_[number];
  ++counts_["messages got"];
  if (message.first_delivery != 0) {
    ++counts_["messages got again"];
    if (!redelivered && !may_repeat_unflagged_)
      sim_.fail("repeated deliveries are marked redelivered", "message {} came twice", number);
    message.holder = std::exchange(message.was_returned, false) && !has_faults_ ? consumer : 0;
    return;
  }
  message.first_delivery = ++first_deliveries_;
  // An owner may have merged this message from a node that returned late, after its key had moved
  // (docs/known-issues.md).
  if (redelivered && may_repeat_unflagged_) return;
  message.holder = consumer;
  for (const std::size_t other : by_key_[message.key])
    if (const Party holder = messages_[other].holder; holder != 0 && holder != consumer && !message.key.empty())
      return sim_.fail("a key has unacked messages at one consumer", "{} got message {} of key {}, while {} has {}",
                       consumer, number, message.key, holder, other);
}

void KeyChecks::on_released(std::size_t number, Party consumer, bool is_acked) {
  Message& message = messages_[number];
  message.is_acked |= is_acked;
  if (message.holder != consumer) return;
  message.holder = 0;
  message.was_returned = !is_acked;
}

void KeyChecks::on_prefetch_exceeded(Party consumer) {
  if (!has_faults_) sim_.fail("prefetch counts all partitions", "{} has too many messages", consumer);
}

std::string KeyChecks::missing_message() const {
  for (std::size_t number = 0; number < messages_.size(); ++number)
    if (messages_[number].is_confirmed && !messages_[number].is_acked)
      return fmt::format("message {} of key {} has not been acked", number, messages_[number].key);
  return {};
}

// A publish that was nacked or never answered may arrive at any time.
void KeyChecks::check_order() {
  for (const auto& [key, numbers] : by_key_) {
    std::map<Party, std::size_t> last_of_channel;
    for (const std::size_t number : numbers) {
      const Message& message = messages_[number];
      if (key.empty() || !message.is_confirmed) continue;
      std::size_t& last = last_of_channel.try_emplace(message.channel, number).first->second;
      if (message.first_delivery < messages_[last].first_delivery)
        return sim_.fail("the first deliveries of a key are in order", "message {} of key {} came before {}", number,
                         key, last);
      last = number;
    }
  }
}

}  // namespace warren::sim::multi_node
