// Decides when a publisher gets the confirm of a message. A confirm promises that the message survives every failure
// that its queue is meant to survive (docs/internals/failover.md). The rule is here and nowhere else:
//
//   waits for                  if
//   nothing                    no record of the message was written: it is transient and the queue has no mirrors, or a
//                              no-ack consumer has received it
//   the local fsync            the message has a WAL record
//   a commit of the store      this message, or an earlier one of the same queue, has bypassed the WAL (DurableWrites)
//   every mirror that counts   a classic queue has mirrors (blocks_confirms)
//   a majority of the members  the queue has members (mirror/quorum). It records every message
//
// A queue collects the confirms of a batch (BatchConfirms). Those that wait (PendingConfirms) are kept with the WAL, or
// with the replicator if the queue has mirrors. A message that went to several queues is confirmed to the client when
// all of them have confirmed it (session/channel).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// Returns under which conditions the published message may bypass the WAL and go directly to the store. A crash can
// lose such a message while later WAL records survive. If a client moves messages between queues, one of those records
// may be its ack of the original, so both messages would be lost. A client in confirm mode is safe, because it acks
// only after the confirm, when the new message is stored. Without confirms, a message bypasses the WAL only if its
// queue has a backlog. A message in a transaction never does.
inline WalBypass wal_bypass_for(const Enqueue& publish) {
  if (publish.needs_wal) return WalBypass::never;
  return publish.wants_confirm() ? WalBypass::in_backlog_or_if_long : WalBypass::in_backlog;
}

// Computes the last WAL write up to which a queue's records are durable. That is the last fsynced write, unless the
// store has yet to commit messages of this queue that bypassed the WAL. Recovery treats each queue separately, so such
// messages do not endanger the later records of other queues.
struct DurableWrites {
  std::uint64_t synced = 0;
  // For each queue, the first WAL write with a message that bypassed the WAL and is not in the store yet. Null if there
  // are no such messages.
  const std::map<QueueId, std::uint64_t>* first_unstored = nullptr;

  std::uint64_t of(QueueId queue) const {
    if (first_unstored == nullptr) return synced;
    const auto found = first_unstored->find(queue);
    return found == first_unstored->end() ? synced : std::min(synced, found->second - 1);
  }
};

// Collects one queue's confirms and nacks for the publishes of one batch, and coalesces them. Each event covers a *run*
// of consecutive publishes of a channel with the same answer. If 7, 8 and 10 are accepted and 9 is rejected, the runs
// are 7..8, 9 and 10. The runs of each channel keep the order of its publishes.
class BatchConfirms {
 public:
  // Adds a confirm for the publish. `is_recorded`: the queue has written a record of the message, for the WAL or for
  // its mirrors. That record is only buffered until the batch ends, so the confirm must wait until it is durable.
  // Without a record, the confirm does not wait.
  void accept(const Enqueue& publish, bool is_recorded) {
    add(publish, is_recorded ? Answer::confirm_recorded : Answer::confirm);
  }
  // Adds a nack for the publish. A nack never waits for the WAL or mirrors, because there is no message to lose.
  void reject(const Enqueue& publish) { add(publish, Answer::reject); }
  // Adds a confirm for a publish whose message the queue has accepted earlier. That message may be neither fsynced nor
  // replicated yet, so the confirm waits for all of the queue's records so far.
  void accept_repeat(const Enqueue& publish, QueueId queue, bool is_durable, QueueEffects& effects);
  // Checks in the sender table whether a numbered publish is a resend. Returns true if it is new; the caller then
  // enqueues it, and calls accept() or reject(). Otherwise this call answers the publish, which must not be enqueued.
  bool admit(Enqueue& publish, SenderTable& senders, QueueRef queue, bool is_durable, QueueEffects& effects);
  // Drops the collected confirms and nacks for the sessions of `node`, because those sessions no longer exist.
  void drop_node(NodeId node);
  // Appends the collected PublishConfirmed and PublishRejected events.
  void flush(QueueEffects& effects);
  std::size_t heap_bytes() const { return runs_.capacity() * sizeof(Run); }

 private:
  // The reply to a publish. `confirm` is sent with the queue's other events, and `confirm_recorded` only once the batch
  // is durable.
  enum class Answer : std::uint8_t { confirm, confirm_recorded, reject };
  struct Run {
    SessionRef session;
    ChannelRef channel;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    Answer answer = Answer::confirm;
  };

  void add(const Enqueue& publish, Answer answer) {
    if (publish.sequence == 0) return;  // the publisher wants no confirm
    if (!runs_.empty() && extend(runs_.back(), publish, answer)) return;
    add_to_older_or_new(publish, answer);
  }
  static bool extend(Run& run, const Enqueue& publish, Answer answer) {
    if (publish.sequence != run.last + 1 || answer != run.answer) return false;
    if (publish.channel != run.channel || publish.publisher != run.session) return false;
    ++run.last;
    return true;
  }
  void add_to_older_or_new(const Enqueue& publish, Answer answer);

  std::vector<Run> runs_;
};

// Whether the confirms of a classic queue wait for a mirror (mirror::MirrorProgress). They must wait for every mirror
// that the controller might make the owner, and this node learns of the controller's decisions late. So confirms wait
// for more mirrors than the locally known in-sync set.
template <class Mirror>
bool blocks_confirms(const Mirror& mirror) {
  return mirror.in_sync              // It may become the owner until the controller has committed its removal.
         || mirror.join_proposed     // The controller may have committed it as in sync, and this node not know it yet.
         || mirror.has_caught_up();  // Otherwise it would lack messages that are confirmed before it is proposed.
}

// Returns the last batch that is durable on every mirror for which blocks_confirms() is true. `last_batch`: the last
// batch that was sent.
template <class Mirrors>
std::uint64_t durable_on_mirrors(const Mirrors& mirrors, std::uint64_t last_batch) {
  for (const auto& mirror : mirrors)
    if (blocks_confirms(mirror)) last_batch = std::min(last_batch, mirror.durable_batch());
  return last_batch;
}

// Confirms that wait for a WAL fsync, for mirrors, or for both. Each is released when both the WAL write and the
// replication batch that contain its record are durable. Confirms are released in publish order, so a ready confirm
// still waits for earlier ones. The class also tracks which WAL writes are durable.
class PendingConfirms {
 public:
  struct Pending {
    std::uint64_t write = 0;  // the WAL write with the message's record; 0 if only mirrors store the message
    std::uint64_t batch = 0;  // the replication batch with the message's record; 0 if the queue has no mirrors
    Instant since = 0;        // when the confirm began to wait
    AddressedEvent event;
  };

  bool empty() const { return pending_.empty(); }
  // front() returns the oldest pending confirm, and pop() removes it. Both require !empty().
  const Pending& front() const { return pending_.front(); }
  AddressedEvent pop() { return pending_.pop_front().event; }

  // Records that all WAL writes up to `write` are durable. A lower number than before has no effect.
  void on_wal_durable(std::uint64_t write) { durable_write_ = std::max(durable_write_, write); }
  std::uint64_t durable_write() const { return durable_write_; }

  // Adds the confirms of a batch, and leaves `confirms` empty.
  void add(std::vector<AddressedEvent>& confirms, std::uint64_t write, std::uint64_t batch = 0, Instant now = 0) {
    for (AddressedEvent& confirm : confirms) pending_.push_back({write, batch, now, std::move(confirm)});
    confirms.clear();
  }
  void add(AddressedEvent confirm, std::uint64_t write) { pending_.push_back({write, 0, 0, std::move(confirm)}); }
  // Moves the confirms that no longer need to wait to `events`, and returns the replication batch of the last of them.
  // `durable_batch`: the last batch that enough mirrors have on disk; 0 if the queue has no mirrors.
  std::uint64_t release(std::uint64_t durable_batch, std::vector<AddressedEvent>& events) {
    std::uint64_t released = 0;
    while (!pending_.empty()) {
      const Pending& next = pending_.front();
      const bool is_synced = next.write <= durable_write_;
      if (!is_synced || next.batch > durable_batch) break;
      released = next.batch;
      events.push_back(pop());
    }
    return released;
  }
  // Drops the pending confirms for the sessions of `node`.
  void drop_node(NodeId node) {
    for (std::size_t left = pending_.size(); left > 0; --left)
      if (Pending one = pending_.pop_front(); one.event.to.node != node) pending_.push_back(std::move(one));
  }
  // Whether the oldest confirm waits only for mirrors, because its batch is later than `durable_batch`. False while the
  // confirm also waits for the local fsync. Requires: !empty().
  bool waits_beyond(std::uint64_t durable_batch) const {
    return front().write <= durable_write_ && durable_batch < front().batch;
  }
  // Checks the consistency of the pending confirms. `released_batch`: the last nonzero result of release().
  // `last_batch`: the last replication batch that was sent.
  void check_invariants(std::uint64_t released_batch, std::uint64_t last_batch) const;

 private:
  std::uint64_t durable_write_ = 0;
  Ring<Pending> pending_;  // the waiting confirms, in ascending order of replication batch
};

}  // namespace warren::broker
