// Decides whether a FIFO queue drops or dead-letters a message that is rejected, expires or exceeds a limit.
#pragma once

#include "broker/queue/fifo/fifo_messages.hpp"

namespace warren::broker {

// Drops or dead-letters the messages that a queue discards. The functions take the queue's messages as a parameter,
// because storing a reference would make every queue larger.
class DeadLettering {
 public:
  explicit DeadLettering(const QueueSettings& settings)
      : has_target_(settings.dead_letter.has_value()),
        is_confirmed_(!settings.dead_letters_at_most_once),
        is_mandatory_(has_target_ && settings.dead_letter->is_mandatory) {}

  bool has_target() const { return has_target_; }
  // Whether a message whose dead letter reaches no queue is kept and retried (see DeadLetterTarget).
  bool is_mandatory() const { return is_mandatory_; }

  // Queues a message for dead-lettering, or drops it if there is no dead-letter exchange. Requires: the message is in
  // memory, and no longer ready or unacked.
  void discard(FifoMessages& messages, QueuedMessage queued, DeathReason reason, QueueEffects& effects) const;
  // Dead-letters or drops a rejected message that is paged out.
  void reject_paged(FifoMessages& messages, const UnackedMessage& rejected, QueueEffects& effects) const;

 private:
  void count(const FifoMessages& messages, DeathReason reason, bool is_stored, QueueEffects& effects) const;

  bool has_target_ : 1;
  bool is_confirmed_ : 1;  // stored messages stay until their dead letters are confirmed
  bool is_mandatory_ : 1;
};

}  // namespace warren::broker
