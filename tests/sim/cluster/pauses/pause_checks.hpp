// The messages of the mix `pauses`, and what their clients may see of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

struct PausedQueue {
  enum class Reading : std::uint8_t { with_acks, without_acks, by_get, by_get_without_acks, stream };

  std::string name;
  bool is_replicated = false;  // it may fail over, and then delivers its unacked messages again
  Reading reading = Reading::with_acks;
  std::size_t reader = 0;  // the only client that reads it

  bool is_polled() const { return reading == Reading::by_get || reading == Reading::by_get_without_acks; }
  bool needs_acks() const { return reading != Reading::without_acks && reading != Reading::by_get_without_acks; }
};

class PauseChecks {
 public:
  explicit PauseChecks(SimContext& sim) : sim_(sim) {}

  // Returns the number of the message. `channel` identifies a channel among those of all clients.
  std::size_t on_published(std::size_t channel, std::size_t queue, bool wants_reply);
  void on_delivered(std::size_t number, bool is_redelivered);
  void on_reply(std::size_t number) { messages_[number].lacks_reply = false; }
  // Describes a message or reply that has not arrived; empty: all have.
  std::string missing() const;
  const PausedQueue& queue_of(std::size_t number) const { return queues[messages_[number].queue]; }
  std::size_t published() const { return messages_.size(); }

  std::vector<PausedQueue> queues;

 private:
  struct Message {
    std::size_t channel = 0;
    std::size_t queue = 0;
    bool lacks_reply = false;
    bool is_delivered = false;
    bool has_come_unflagged = false;
  };

  SimContext& sim_;
  std::vector<Message> messages_;
  std::map<std::pair<std::size_t, std::size_t>, std::size_t> last_delivered_;  // without a flag, by channel and queue
};

}  // namespace warren::sim::multi_node
