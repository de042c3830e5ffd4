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

// The outputs of one DeadLetterPublisher call (dead letters, acks and exchange history), and the limits for that call.
struct DeadLetterEffects {
  std::vector<broker::AddressedCommand>& queue_commands;
  std::vector<broker::HistoryMessage>& history;
  broker::ResumableRoute& route;  // fresh, or left by the previous attempt for the same dead message
  WorkBudget& work;               // budget for routing
  // Set if repeatedly dead-lettered messages have exceeded their memory limit. Such a message is then dropped as a
  // cycle if it would go to more than one queue.
  bool is_overflowing = false;
  const BusyTargets* is_busy = nullptr;  // tells which target queues the dead letter must wait for; null: none
};

// The result of an attempt to publish a dead letter. Unless it is done, nothing has happened yet.
struct DeadLetterAttempt {
  enum class Outcome : std::uint8_t {
    done,
    searching,  // the work budget ran out before routing finished
    held,
  };

  Outcome outcome = Outcome::done;
  QueueId busy_target = {};  // if the outcome is `held`, the busy queue that the dead letter waits for
};

// Acts as the session kDeadLetterSession, which consumes dead messages. With at-least-once dead-lettering, the source
// queue keeps the message while this class republishes it until every durable target queue has confirmed it; then the
// message is acked. A target queue that rejects dead letters, or whose owner is down, receives them later. If a confirm
// may be lost, the dead letter is published again and marked as redelivered.
//
// A due message of a delayed queue is handled the same way, but all its target queues must confirm. Only a limited
// amount of rejected due messages waits here. The rest return to their delayed queue as retries, so that the delayed
// queue can continue (shard/delayed).
class DeadLetterPublisher {
 public:
  // Requires: the references outlive this.
  DeadLetterPublisher(const broker::Catalog& catalog, broker::Router& router, broker::RemovalRecorder& removals)
      : catalog_(catalog), router_(router), removals_(removals) {}

  // Target queues send their confirms to `self`. Sequence numbers start after `last_sequence`, because the numbers of
  // an earlier process must not be reused.
  void start(SessionRef self, std::uint64_t last_sequence) {
    self_ = self;
    publisher_ = ConfirmedPublisher(kChannel, last_sequence);
    once_publisher_ = ConfirmedPublisher(broker::kAtMostOnceChannel, last_sequence);
  }

  // Publishes a dead letter without retries. If a target queue does not confirm it, the message is recorded as removed.
  DeadLetterAttempt publish_at_most_once(const broker::DeadLetter& letter, const DeadLetterSource& source,
                                         const Now& now, Rng& rng, DeadLetterEffects effects);
  // Publishes the dead letter of a message that stays in its queue until this publisher acks it. `source` is null if
  // the queue no longer has a dead-letter exchange, or is a delayed queue.
  DeadLetterAttempt publish_at_least_once(const broker::Delivery& dead, const DeadLetterSource* source, const Now& now,
                                          Rng& rng, DeadLetterEffects effects);

  // A target queue has confirmed or rejected dead letters.
  void on_reply(const broker::QueueEvent& event, Instant now, std::vector<broker::AddressedCommand>& queue_commands);
  // The batch stream with the node was reset, so its confirms may be lost. Schedules the affected at-least-once dead
  // letters for republishing.
  void on_peer_reset(NodeId node, Instant now);
  // Dead letters that former queue owners forwarded to the node may be lost, for example because the node has
  // restarted. Schedules the at-least-once ones for republishing.
  void on_forwarded_lost(NodeId node, Instant now);
  // Queues have new owners, or the same owner in a new epoch. A source queue that has moved resends its unconfirmed
  // dead messages itself. `missed`: the changes come from a snapshot, so the fate of the former owners is unknown.
  void on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed, Instant now);

  // Publishes the waiting dead letters whose retry is due. Must be called at deadline().
  void publish_due(Instant now, std::vector<broker::AddressedCommand>& queue_commands);
  Instant deadline() const { return retries_.empty() ? next_due_ : 0; }
  // Whether the queues of this vhost must stop sending dead messages, because too many bytes are unconfirmed.
  bool is_full(VhostId vhost) const { return bytes_.must_give_way(vhost, kBytesMax); }
  std::size_t unconfirmed() const { return letters_.size(); }

 private:
  using LetterId = std::uint64_t;  // in the order of dead-lettering
  static constexpr std::size_t kBytesMax = 64 << 20;
  static constexpr broker::ChannelRef kChannel{1, 1};

  struct Due {
    std::int64_t waited_ms = 0;         // see DueMessage
    std::vector<QueueId> refused = {};  // target queues that refused the message and get a retry; empty if is_kept
    bool is_kept = false;               // waits here in backlogs_ instead of being retried; counts in kept_weight_
    bool is_repeated = false;           // a queue in `refused` may have stored the message already
  };
  struct Letter {
    QueueRef source;
    Position position = 0;
    broker::ChannelRef channel;
    broker::MessageRef message = {};
    VhostId vhost = {};             // not set for a due message
    std::uint32_t unconfirmed = 0;  // number of target queues that have not confirmed yet
    bool source_moved = false;      // the source queue has a new epoch, and resends the message itself
    bool incomplete = false;        // publishing to some target was abandoned, so the message must not be acked
    std::optional<Due> due = {};    // set for a due message, empty for a dead letter
  };
  // The dead letters that wait for one target queue, after that queue has rejected some or a confirm may have been
  // lost. The backlog is removed when a confirm arrives and no letter is waiting.
  struct Backlog {
    std::map<LetterId, bool> deferred = {};  // value: whether the letter may have been published before
    Instant due = kNever;                    // when to send the next letter; never kNever while letters are waiting
    Instant delay = 0;
  };

  // Where a dead letter goes.
  struct Route {
    broker::MessageRef message = {};                          // the dead letter; null: there is no such exchange
    std::vector<const broker::QueueDefinition*> queues = {};  // the queues that receive the dead letter
    std::size_t cycles = 0;                                   // further queues that match, but would close a cycle
    std::vector<ExchangeId> histories = {};                   // exchanges that record it in their history
  };

  // Builds and routes the dead letter. Returns nothing if the work budget runs out first.
  std::optional<Route> route(const broker::DeadLetter& letter, const DeadLetterSource& source, const Now& now, Rng& rng,
                             DeadLetterEffects effects);
  // Decides whether the routed letter can be published now, and if so, adds it to the exchange histories.
  static DeadLetterAttempt begin_publish(const std::optional<Route>& found, const DeadLetterEffects& effects);
  void publish_routed(const broker::Delivery& dead, const DeadLetterSource& from, const Route& found, const Now& now,
                      DeadLetterEffects effects);
  // Whether the source queue must keep a message whose dead letter reaches no queue.
  bool must_keep(QueueId source, const broker::DeadLetterTarget& target) const;
  // Records a removal if the dead letter is unroutable, or for each of its copies that is dropped to break a cycle.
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
  // Notes that `target` has not accepted a due message, which will be retried through its delayed queue. Returns false
  // if the letter must wait in the target's backlog instead.
  bool leave_to_retry(QueueId target, LetterId id, bool repeated);
  // Schedules the return of a due message to its delayed queue, for a retry. Requires: all target queues have answered,
  // and some have refused the message.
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
  std::size_t kept_weight_ = 0;    // total due_weight() of the kept due messages; at most kRefusedWeightMax
  std::vector<LetterId> retries_;  // due messages that the next publish_due() returns to their delayed queues
  Instant next_due_ = kNever;
};

}  // namespace warren::shard
