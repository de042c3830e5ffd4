// Dead-lettering for a FIFO queue: dead messages are either handed to the caller at once (at most once), or kept in the
// queue until their dead letters are confirmed (at least once).
#pragma once

#include "broker/queue/fifo/fifo_messages.hpp"

namespace warren::broker {

// The dead-lettering logic of one FIFO queue. Its functions take the queue's messages as a parameter, because storing a
// reference would make every queue larger.
class DeadLettering {
 public:
  explicit DeadLettering(const QueueSettings& settings)
      : has_target_(settings.dead_letter.has_value()),
        is_confirmed_(!settings.dead_letters_at_most_once),
        is_mandatory_(has_target_ && settings.dead_letter->is_mandatory) {}

  bool has_target() const { return has_target_; }
  // Whether a message whose dead letter reaches no queue is kept and retried (see DeadLetterTarget).
  bool is_mandatory() const { return is_mandatory_; }

  // discard() dead-letters a message, or drops it if there is no dead-letter exchange. reject() does so for a rejected
  // message, in order of rejection. Both require: the message is in memory, and no longer ready or unacked.
  void discard(FifoMessages& messages, QueuedMessage queued, DeathReason reason, QueueEffects& effects) const;
  void reject(FifoMessages& messages, QueuedMessage queued, QueueEffects& effects) const;
  // Sends the dead messages that the queue has kept: as deliveries to kDeadLetterSession if they need a confirm, and
  // otherwise through QueueEffects::dead_letters.
  void send(FifoMessages& messages, Instant now, QueueEffects& effects) const;
  // Handles an ack from the dead-letter session: removes the messages whose dead letters were published, or schedules a
  // retry if the dead letters were unroutable.
  void on_ack(FifoMessages& messages, const Ack& ack, Instant now, QueueEffects& effects) const;
  // Whether dead or possibly expired messages are still waiting for the broker to dead-letter them (and not for a
  // missing route). The queue must postpone auto-delete and expiry meanwhile, or these messages would be lost.
  bool is_behind(const FifoMessages& messages) const;
  // Called when the queue is deleted. Hands the unsent dead messages that are in memory to the caller, which publishes
  // them without waiting for confirms.
  void release(FifoMessages& messages, QueueEffects& effects) const;

 private:
  // Sends the waiting and the unroutable messages, as far as the shard has room. Requires: there are dead messages.
  static void send_waiting(FifoMessages& messages, Instant now, QueueEffects& effects);
  // Returns whether a dead message must stay in the queue for now: until its dead letter is confirmed if
  // `needs_confirm`, and otherwise until the dead letter is sent.
  bool must_keep(const FifoMessages& messages, const QueuedMessage& queued, DeathReason reason, bool needs_confirm,
                 const QueueEffects& effects) const;

  bool has_target_ : 1;
  bool is_confirmed_ : 1;  // dead messages stay until their dead letters are confirmed
  bool is_mandatory_ : 1;
};

}  // namespace warren::broker
