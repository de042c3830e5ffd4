// Publishes the dead letters of one shard's queues, and the due messages of its delayed queues.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/rng.hpp"
#include "base/time.hpp"
#include "base/vhost_shares.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/resumable_route.hpp"
#include "broker/message.hpp"
#include "broker/queue/delayed/delay_headers.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/settings.hpp"
#include "broker/session/session_messages.hpp"
#include "shard/flow/busy_targets.hpp"
#include "shard/queues/confirmed_publisher.hpp"
#include "shard/queues/dead_letter_source.hpp"

namespace warren::shard {

// Output of the publisher: dead letters, acks and exchange history; and the limits of one call.
struct DeadLetterEffects {
  std::vector<broker::AddressedCommand>& queue_commands;
  std::vector<broker::HistoryMessage>& history;
  broker::ResumableRoute& route;  // new, or that of the last attempt with the same dead message
  WorkBudget& work;               // for the route
  // Dead letters that die again have used up their memory. Those that would multiply once more count as a cycle.
  bool is_overflowing = false;
  const BusyTargets* is_busy = nullptr;  // the letter waits for these targets; null: for none
};

// The result of an attempt to publish a dead letter. Unless it is done, nothing has happened yet.
struct DeadLetterAttempt {
  enum class Outcome : std::uint8_t {
    done,
    searching,  // the work was spent before the route was found
    held,
  };

  Outcome outcome = Outcome::done;
  QueueId busy_target = {};  // for which it is held
};

// The session of kDeadLetterSession. A dead letter whose source queue keeps the message is published until every
// durable target queue has confirmed it; then the message is acked. A target queue that rejects dead letters, or whose
// owner is down, gets them later. If a confirm may be lost, the dead letter is published again and marked as
// redelivered.
//
// A due message is treated alike, but all its target queues must confirm. Only some of them wait here for queues that
// refuse them. The rest go back to their delayed queue as retries, so that it can continue (shard/delayed).
class DeadLetterPublisher {
 public:
  // Requires: the references outlive this.
  DeadLetterPublisher(const broker::Catalog& catalog, broker::Router& router, broker::RemovalRecorder& removals)
      : catalog_(catalog), router_(router), removals_(removals) {}

  // Target queues confirm to `self`. Sequence numbers start after `last_sequence`, because those of a former process
  // must not be used again.
  void start(SessionRef self, std::uint64_t last_sequence) {
    self_ = self;
    publisher_ = ConfirmedPublisher(kChannel, last_sequence);
    once_publisher_ = ConfirmedPublisher(broker::kAtMostOnceChannel, last_sequence);
  }

  // Publishes a dead letter once. If a target queue does not confirm it, it counts as removed.
  DeadLetterAttempt publish_at_most_once(const broker::DeadLetter& letter, const DeadLetterSource& source,
                                         const Now& now, Rng& rng, DeadLetterEffects effects);
  // Publishes the dead letter of a message that stays in its queue until this acks it. Null: the queue has no
  // dead-letter exchange any more, or is a delayed queue.
  DeadLetterAttempt publish_at_least_once(const broker::Delivery& dead, const DeadLetterSource* source, const Now& now,
                                          Rng& rng, DeadLetterEffects effects);

  // A target queue has confirmed or rejected dead letters.
  void on_reply(const broker::QueueEvent& event, Instant now, std::vector<broker::AddressedCommand>& queue_commands);
  // Confirms from that node may be lost.
  void on_peer_reset(NodeId node, Instant now);
  // The node has restarted. Dead letters that former owners of its queues forwarded to its last process may be lost.
  void on_forwarded_lost(NodeId node, Instant now);
  // Queues have new owners, or the same owner in a new epoch. Source queues send again what is not confirmed. `missed`:
  // it is unknown what happened to the former owners since.
  void on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed, Instant now);

  // Publishes waiting dead letters. Must be called at the deadline.
  void publish_due(Instant now, std::vector<broker::AddressedCommand>& queue_commands);
  Instant deadline() const { return retries_.empty() ? next_due_ : 0; }
  // Whether the queues of this vhost must not send more, because too much is unconfirmed.
  bool is_full(VhostId vhost) const { return bytes_.must_give_way(vhost, kBytesMax); }
  std::size_t unconfirmed() const { return letters_.size(); }

 private:
  using LetterId = std::uint64_t;  // in the order of dead-lettering
  static constexpr std::size_t kBytesMax = 64 << 20;
  static constexpr broker::ChannelRef kChannel{1, 1};

  struct Due {
    std::int64_t waited_ms = 0;         // see DueMessage
    std::vector<QueueId> refused = {};  // the queues for its retry; empty if it is kept
    bool is_kept = false;               // may wait in backlogs, and counts in kept_weight_
    bool is_repeated = false;           // one of `refused` may have it
  };
  struct Letter {
    QueueRef source;
    Position position = 0;
    broker::ChannelRef channel;
    broker::MessageRef message = {};
    VhostId vhost = {};             // of a dead letter
    std::uint32_t unconfirmed = 0;  // target queues
    bool source_moved = false;      // the source queue sends it again itself
    bool incomplete = false;        // some target queue did not get it, because it was abandoned
    std::optional<Due> due = {};    // none: a dead letter
  };
  // Dead letters for a target queue that has rejected some, or from which a confirm may be lost. Lasts until a confirm
  // comes and nothing waits.
  struct Backlog {
    std::map<LetterId, bool> deferred = {};  // whether it may have been published before
    Instant due = kNever;                    // the next one is sent then; not kNever while something waits
    Instant delay = 0;
  };

  // Where a dead letter goes.
  struct Route {
    broker::MessageRef message = {};                          // the dead letter; null: there is no such exchange
    std::vector<const broker::QueueDefinition*> queues = {};  // that get it
    std::size_t cycles = 0;                                   // further queues that match, but would close a cycle
    std::vector<ExchangeId> histories = {};                   // the exchanges that keep it
  };

  // None: the work is spent.
  std::optional<Route> route(const broker::DeadLetter& letter, const DeadLetterSource& source, const Now& now, Rng& rng,
                             DeadLetterEffects effects);
  // Decides whether the letter leaves now, and if so, adds it to the histories.
  static DeadLetterAttempt begin_publish(const std::optional<Route>& found, const DeadLetterEffects& effects);
  void publish_routed(const broker::Delivery& dead, const DeadLetterSource& from, const Route& found, const Now& now,
                      DeadLetterEffects effects);
  // Whether the source queue must keep a message whose dead letter reaches no queue.
  bool must_keep(QueueId source, const broker::DeadLetterTarget& target) const;
  // Records the copies of a dead letter that no queue gets.
  void record_undelivered(QueueId source, const Route& route);
  void record_unconfirmed(const ConfirmedPublisher::EndedPublishes& ended);
  void send(LetterId id, const broker::QueueDefinition& target, bool repeated, Instant now,
            std::vector<broker::AddressedCommand>& queue_commands);
  void defer(QueueId target, LetterId id, bool repeated, Instant now);
  void repeat_now(const ConfirmedPublisher::EndedPublishes& lost, Instant now);
  void send_deferred(QueueId target, std::size_t count, Instant now,
                     std::vector<broker::AddressedCommand>& queue_commands);
  void on_confirmed(QueueId target, LetterId id, Instant now, std::vector<broker::AddressedCommand>& queue_commands);
  void finish(LetterId id, bool complete, std::vector<broker::AddressedCommand>& queue_commands);
  static void ack(const Letter& letter, std::vector<broker::AddressedCommand>& queue_commands,
                  broker::AckOutcome outcome = broker::AckOutcome::acked);

  // ---- due messages (shard/delayed/due_publishes.cpp) ----

  DeadLetterAttempt publish_delayed(const broker::Delivery& held, const broker::QueueDefinition& source, Instant now,
                                    Rng& rng, DeadLetterEffects effects);
  std::optional<Route> route(const broker::DueMessage& due, const broker::Exchange& exchange, Rng& rng,
                             DeadLetterEffects effects);
  // Returns false if the letter must wait in the backlog of the target instead.
  bool leave_to_retry(QueueId target, LetterId id, bool repeated);
  // Requires: no target is unconfirmed, and some have refused.
  void schedule_retry(LetterId id);
  void send_retries(Instant now, std::vector<broker::AddressedCommand>& queue_commands);

  const broker::Catalog& catalog_;
  broker::Router& router_;
  broker::RemovalRecorder& removals_;
  SessionRef self_;
  ConfirmedPublisher publisher_{kChannel};  // tags are keys of letters_
  ConfirmedPublisher once_publisher_{broker::kAtMostOnceChannel};
  LetterId last_letter_ = 0;
  std::map<LetterId, Letter> letters_;
  std::map<QueueId, Backlog> backlogs_;
  VhostShares bytes_;              // footprints of the dead letters in letters_; delayed queues have their own windows
  std::size_t kept_weight_ = 0;    // at most kRefusedWeightMax
  std::vector<LetterId> retries_;  // for the next publish_due()
  Instant next_due_ = kNever;
};

}  // namespace warren::shard
