// The dead messages of a FIFO queue: it gives them to the caller at once, or keeps them until their dead letters are
// confirmed.
#pragma once

#include "broker/queue/fifo/fifo_messages.hpp"

namespace warren::broker {

// A part of every FIFO queue. It has no reference to the messages, which would make each queue larger.
class DeadLettering {
 public:
  explicit DeadLettering(const QueueSettings& settings)
      : has_target_(settings.dead_letter.has_value()),
        is_confirmed_(!settings.dead_letters_at_most_once),
        is_mandatory_(has_target_ && settings.dead_letter->is_mandatory) {}

  bool has_target() const { return has_target_; }
  // See DeadLetterTarget.
  bool is_mandatory() const { return is_mandatory_; }

  // Requires: the message is in memory, and neither ready nor unacked any more. This holds for reject() too.
  void discard(FifoMessages& messages, QueuedMessage queued, DeathReason reason, QueueEffects& effects) const;
  void reject(FifoMessages& messages, QueuedMessage queued, QueueEffects& effects) const;
  // Delivers kept messages to kDeadLetterSession, or gives them to the caller if they need no confirm.
  void send(FifoMessages& messages, Instant now, QueueEffects& effects) const;
  // The dead-letter session has published dead letters, or found no queue for them.
  void on_ack(FifoMessages& messages, const Ack& ack, Instant now, QueueEffects& effects) const;
  // Whether messages are dead, or may have expired, and wait only for the broker. A queue that deleted itself now would
  // turn that delay into a loss.
  bool is_behind(const FifoMessages& messages) const;
  // The queue closes.
  void release(FifoMessages& messages, QueueEffects& effects) const;

 private:
  // Returns whether the message stays in the queue: until its dead letter is confirmed, or else until it is sent.
  bool must_keep(const FifoMessages& messages, const QueuedMessage& queued, DeathReason reason, bool needs_confirm,
                 const QueueEffects& effects) const;

  bool has_target_ : 1;
  bool is_confirmed_ : 1;  // dead messages stay until their dead letters are confirmed
  bool is_mandatory_ : 1;
};

}  // namespace warren::broker
