// Publishes the dead letters of one shard's queues, and the due messages of its delayed queues.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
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
#include "shard/flow/thresholds.hpp"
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
// A target that has not confirmed for a second is *stuck*. Its letters would use up the limits for unconfirmed letters,
// and stop those for healthy targets. So their messages are set aside in the source queue, which can page them out.
// These dead letters stay in memory up to a limit, so that they survive the deletion of their source queue. Beyond the
// limit only a record is kept, and the source queue is asked to resend (recall) the message when the target is ready.
//
// A due message of a delayed queue is handled the same way, but all its target queues must confirm. Only a limited
// amount of rejected due messages waits here. The rest return to their delayed queue as retries, so that the delayed
// queue can continue (shard/delayed).
class DeadLetterPublisher {
 public:
  // Requires: the references outlive this.
  DeadLetterPublisher(const broker::Catalog& catalog, broker::Router& router, broker::RemovalRecorder& removals,
                      const Thresholds& thresholds = kDefaultThresholds)
      : catalog_(catalog), router_(router), removals_(removals), thresholds_(thresholds) {}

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
  DeadLetterAttempt publish_at_least_once(const broker::Delivery& dead,
                                          const std::shared_ptr<const DeadLetterSource>& source, const Now& now,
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

  // A request to the queue that holds a dead message: Queue::set_dead_aside() or Queue::recall_dead().
  struct SourceRequest {
    enum class Kind : std::uint8_t { set_aside, recall };
    Kind kind = Kind::set_aside;
    QueueRef source;
    Position position = 0;
  };
  bool has_source_requests() const { return !to_set_aside_.empty() || !to_recall_.empty(); }
  // Calls ask(request) for each pending request. `ask` returns whether the source queue has accepted it, and must not
  // call this object.
  void ask_sources(const std::function<bool(const SourceRequest&)>& ask);
  // The queue has left this shard, or was deleted. Drops the dead letters that it would have had to resend.
  void on_source_left(QueueId source);
  // The queue has lost messages to corruption, so some recalls may never be answered. Requests its recalls again.
  void repeat_recalls(QueueId source);

  // Publishes the waiting dead letters whose retry is due. Must be called at deadline().
  void publish_due(Instant now, std::vector<broker::AddressedCommand>& queue_commands);
  Instant deadline() const;
  // Whether the queues of this vhost must stop sending dead messages, because too many bytes are unconfirmed.
  bool is_full(VhostId vhost) const { return bytes_.must_give_way(vhost, thresholds_.dead_unconfirmed_bytes); }
  std::size_t unconfirmed() const { return letters_.size(); }
  std::size_t unconfirmed_bytes() const { return bytes_.total_bytes(); }
  std::size_t aside_bytes() const { return aside_bytes_.total_bytes(); }

 private:
  using LetterId = std::uint64_t;  // in the order of dead-lettering
  static constexpr Instant kStuckAfter_ms = 1000;
  // The memory of all records of a letter whose message is set aside, here and in its source queue.
  static constexpr std::size_t kAsideRecordBytes = 448;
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
    broker::MessageRef message = {};                      // null: it must be recalled; implies is_aside
    std::shared_ptr<const DeadLetterSource> origin = {};  // as of the message's death; not set for a due message
    bool is_aside = false;                                // the source queue has set the dead message aside
    std::uint32_t footprint_bytes = 0;                    // of the message; not set for a due message
    WallSeconds died_at_s = 0;                            // for x-death, when the letter is built again
    std::vector<QueueId> recalled_for = {};               // the target queues that wait for a recall of the message
    VhostId vhost = {};                                   // not set for a due message
    std::uint32_t unconfirmed = 0;                        // number of target queues that have not confirmed yet
    bool source_moved = false;  // the source queue resends the message itself, if it still has it
    bool incomplete = false;    // publishing to some target was abandoned, so the message must not be acked
    broker::RouteBasis route = {};
    bool needs_new_route = false;  // a target is missing for an unknown reason, so the source queue must send it again
    std::optional<Due> due = {};   // set for a due message, empty for a dead letter
  };
  // The dead letters that wait for one target queue, after that queue has rejected some or a confirm may have been
  // lost. The backlog is removed when a confirm arrives and no letter is waiting.
  struct Backlog {
    std::map<LetterId, bool> deferred = {};  // value: whether the letter may have been published before
    Instant due = kNever;                    // when to send the next letter; never kNever while letters are waiting
    Instant delay = 0;
    Instant stuck_at = kNever;  // from then on, the messages of the deferred letters are set aside
    bool is_stuck = false;      // stuck_at has passed, and that has begun
    // The letters with a message set aside that have left `deferred`. Each is first recalled, then published.
    std::map<LetterId, bool> recalled = {};  // value: as in `deferred`
    std::set<LetterId> resent = {};          // published, and not answered yet
    std::size_t resend_bytes = 0;            // the sum of resend_weight() over `recalled` and `resent`

    bool has_letters() const { return !deferred.empty() || !recalled.empty(); }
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
  void publish_routed(const broker::Delivery& dead, const std::shared_ptr<const DeadLetterSource>& from,
                      const Route& found, const Now& now, DeadLetterEffects effects);
  // Whether the source queue must keep a message whose dead letter reaches no queue.
  bool must_keep(QueueId source, const broker::DeadLetterTarget& target, Instant now) const;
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
  void on_target_gone(QueueId target, LetterId id, std::vector<broker::AddressedCommand>& queue_commands);
  void finish(LetterId id, bool complete, std::vector<broker::AddressedCommand>& queue_commands);
  static void ack(const Letter& letter, std::vector<broker::AddressedCommand>& queue_commands,
                  broker::AckOutcome outcome = broker::AckOutcome::acked);

  // ---- stuck targets (dead_letters_aside.cpp) ----

  Backlog& backlog_of(QueueId target, Instant now);
  // Marks the targets of late publishes as stuck.
  void find_late_publishes(Instant now);
  // If the backlog is stuck by now, asks to set aside the messages of its deferred letters.
  void check_stuck(Backlog& backlog, Instant now);
  void set_aside(LetterId id, const std::function<bool(const SourceRequest&)>& ask);
  // Whether a deferred letter may leave its backlog now, without overtaking a recalled one or exceeding the memory
  // limit for recalls.
  static bool may_leave(const Letter& letter, const Backlog& backlog);
  static std::size_t resend_weight(const Letter& letter);
  void recall(LetterId id, QueueId target, bool repeated);
  // Rebuilds a dead letter from the message that its source queue has resent, and publishes it to the waiting targets.
  void publish_recalled(const broker::Delivery& dead, Instant now,
                        std::vector<broker::AddressedCommand>& queue_commands);
  // A publish of the letter to this target has been answered or lost.
  void end_resend(QueueId target, LetterId id);
  // Removes the letters that are set aside and have `source_moved` from all backlogs, without acking them.
  void drop_abandoned();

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
  const Thresholds& thresholds_;
  SessionRef self_;
  ConfirmedPublisher publisher_{kChannel};  // tags are keys of letters_
  ConfirmedPublisher once_publisher_{broker::kAtMostOnceChannel};
  LetterId last_letter_ = 0;
  std::map<LetterId, Letter> letters_;
  std::map<QueueId, Backlog> backlogs_;
  VhostShares bytes_;  // footprints of the messages in letters_; delayed queues have their own windows
  // The letters without a message, by source queue and position. None has `source_moved`.
  std::map<std::pair<QueueId, Position>, LetterId> aside_;
  VhostShares aside_bytes_;             // kAsideRecordBytes for each letter with is_aside
  std::size_t kept_aside_bytes_ = 0;    // the part of bytes_ that belongs to letters with is_aside
  std::vector<LetterId> to_set_aside_;  // for ask_sources(); some may have finished since
  std::vector<LetterId> to_recall_;     // likewise
  std::size_t kept_weight_ = 0;         // total due_weight() of the kept due messages; at most kRefusedWeightMax
  std::vector<LetterId> retries_;       // due messages that the next publish_due() returns to their delayed queues
  Instant next_due_ = kNever;
};

}  // namespace warren::shard
