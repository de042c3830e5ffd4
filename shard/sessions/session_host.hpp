// Hosts the sessions of one shard: gives them input, takes their effects, and lets sessions with long work take turns.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/rng.hpp"
#include "base/time.hpp"
#include "broker/session/context.hpp"
#include "broker/session/session.hpp"
#include "shard/flow/incomplete_messages.hpp"
#include "shard/pending_messages.hpp"
#include "shard/queues/timers.hpp"
#include "shard/routing/publish_windows.hpp"
#include "shard/sessions/connection_totals.hpp"
#include "shard/sessions/turns.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

struct CloseSessions;
struct DeleteAbandonedQueues;
struct ReviewSessions;
struct UpdatePartitions;

// Sessions append what they send to the pending messages. Requires: all references outlive this.
class SessionHost {
 public:
  using Session = broker::session::Session;
  using SessionContext = broker::session::SessionContext;

  SessionHost(const ShardSettings& settings, const broker::Catalog& catalog, broker::Router& router, Rng& rng,
              const Now& now, Timers& timers, PendingMessages& pending);

  // Must be called at the start of a step of the shard. `refuses_clients`: new ones are closed at once. Returns the
  // interval in which the step counts.
  broker::StatsInterval begin_step(bool refuses_clients) {
    refuses_clients_ = refuses_clients;
    context_.work.refill(settings_.step_units);
    context_.counts.begin_step(settings_.keeps_history ? broker::interval_at(now_.wall_s) : 0, sessions_.size());
    return context_.counts.interval();
  }

  // ---- clients ----

  void on(ClientConnected& input);
  void on(SessionMoved& input);
  void on(const ClientBytes& input);
  void on(ClientBytesSent& input);
  void on(const PartlySent& input);
  void on(const ClientDisconnected& input);
  void on(const BackendReplied& input);
  // The timer of a session has expired.
  void tick(SessionId id);

  // ---- messages ----

  // Gives an event or a message to its session. False: the session is not here.
  template <class Message>
  bool deliver(SessionId id, Message& message) {
    SessionEntry* at = find(id);
    if (at == nullptr) return false;
    touch(id, *at);
    at->session.deliver(message, context_);
    return true;
  }
  // Calls visit(session, context) for every session.
  template <class Visit>
  void for_each(const Visit& visit) {
    sessions_.for_each([&](SessionId id, std::unique_ptr<SessionEntry>& entry) {
      touch(id, *entry);
      visit(entry->session, context_);
    });
  }
  void notify(const broker::PeerChange& change) {
    for_each([&](Session& session, SessionContext& context) { session.on_peer_change(change, context); });
  }
  void execute(const CloseSessions& action);
  void execute(const ReviewSessions& action);
  void execute(const DeleteAbandonedQueues& action);
  void execute(const UpdatePartitions& action);
  // Sends RoutesFlushed again for the open hand-overs: it has no reply, and a partition whose node is starting can miss
  // it. Call at the deadline.
  void repeat_flushes();
  // Lets the sessions use the new owners, and then sends ReclaimsSent to the quorum queues among them.
  // `forwarded`: see broker::OwnersMoved.
  void follow_owners(const std::vector<broker::OwnerChanged>& moves,
                     const std::vector<broker::OwnerChanged>& forwarded);
  // Calls visit(session) for every session, without giving it anything to do.
  template <class Visit>
  void inspect(const Visit& visit) const {
    sessions_.for_each([&](SessionId, const std::unique_ptr<SessionEntry>& entry) { visit(entry->session); });
  }
  // Null: the session is not here.
  const Session* session(SessionId id) const {
    const std::unique_ptr<SessionEntry>* entry = sessions_.find(id);
    return entry == nullptr ? nullptr : &(*entry)->session;
  }
  // Closes the connections for which matches(state) is true.
  void close(std::string_view reason, const std::function<bool(const broker::session::SessionState&)>& matches);
  void close_all(std::string_view reason);

  // ---- long work ----

  // Whether no session has work left from earlier steps.
  bool idle() const { return turns_.idle() && context_.unfinished_commits.empty() && context_.ended_consumers.empty(); }
  void run_turns();
  // Ends the step of every session with input since the last call. False: there was none.
  bool end_steps();
  // The next outgoing commands do not come from a session, until one is given input again. If the former sender has
  // sent more than one step can process, the surplus waits for its turns.
  // The shard must take them in each step.
  std::vector<broker::session::ClientEvent>& events() { return context_.events; }
  void end_sender() { set_sender({}); }
  // The outgoing commands were delivered, except for those that are still there.
  void on_commands_taken();
  // `count` outgoing commands that do not come from a session were inserted at the front.
  void on_commands_inserted(std::size_t count) { sender_commands_from_ += count; }

  // ---- flow control ----

  // The alarms that block publishers, a set of Alarm. Returns whether they have changed.
  bool set_alarms(std::uint8_t alarms) { return std::exchange(context_.alarms, alarms) != alarms; }
  // Every connection is read only up to its next publish, or again without that limit.
  void pause_publishers(bool on) { context_.publishers_paused = on; }
  bool publishers_paused() const { return context_.publishers_paused; }
  // Stops reading the publisher until it has credit for the destination. Sessions of other shards are ignored.
  void pause_publisher(SessionRef publisher, Destination destination);
  // A message of this many bytes has gone to a full destination, which other clients may have filled. So each
  // connection has a little credit of its own, once per wait limit. Returns false if that is used up, and it must be
  // paused.
  bool use_own_credit(SessionRef publisher, std::int64_t bytes);
  // Sends connection.blocked to those that have been paused like that for a second. `reason_of` returns a short string.
  void report_waits(const std::function<std::string(const Destination&)>& reason_of);
  // See Session::wait_for_disk(). Returns false if the session is not here.
  bool wait_for_disk(SessionId id, bool on);
  // Publishers that were paused may continue if none of their destinations is full.
  void resume_publishers(const std::function<bool(const Destination&)>& is_full);
  // Whether the session is here, and its client has not read so much that its consumers should get no more.
  bool is_backlogged(SessionId id) {
    const SessionEntry* at = find(id);
    return at != nullptr && at->session.session_state().pending_output_bytes() > kBacklogBytes;
  }
  // Closes the connections with the most bytes of open transactions and unread direct replies if these hold the memory
  // alarm: neither can be paged out. Call after each measurement of the memory. `has_alarm`: of this node.
  void close_alarm_holders(bool has_alarm);
  // The time at which the shard must make a step, whatever its input.
  Instant deadline() const { return std::min({incomplete_.deadline(), next_report_at_, repeat_flushes_at_}); }

  std::size_t size() const { return sessions_.size(); }
  broker::session::ConnectionCounts& connections() { return connections_; }
  const broker::session::ConnectionCounts& connections() const { return connections_; }
  ConnectionTotals& totals() { return totals_; }
  const broker::ClientCounts& counts() const { return context_.counts; }
  const std::string& node_name() const { return settings_.identity.name; }
  bool has_alarm() const { return (context_.alarms & broker::session::kBlockingAlarms) != 0; }
  Instant consumer_timeout_ms() const { return settings_.session.consumer_timeout_ms; }

  // Appends the writes, closes, moves and changes of reading of all sessions with input in this step.
  void collect_effects(ShardEffects& effects);

 private:
  static constexpr std::size_t kBacklogBytes = 16 << 20;

  // A session, and what the driver knows of it.
  struct SessionEntry {
    explicit SessionEntry(Session&& hosted) : session(std::move(hosted)) {}

    Session session;
    Instant scheduled_ms = kNever;
    std::size_t incomplete_bytes = 0;            // as last reported to incomplete_
    bool busy = false;                           // is in busy_
    bool reading = true;                         // as last reported to the driver
    bool dirty = false;                          // has had input since its last end_step()
    bool closing = false;                        // CloseSocket was emitted
    bool aborting = false;                       // with at_once
    std::vector<Destination> full_destinations;  // to which it has published; it is not read until they have room
    std::int64_t own_credit_bytes = 0;           // see use_own_credit()
    Instant credit_renews_at = 0;
    Instant report_at = kNever;  // when to notify the client, if it still waits for them
  };

  SessionEntry* find(SessionId id) { return id == cached_id_ && cached_id_ ? cached_ : look_up(id); }
  SessionEntry* look_up(SessionId id);
  Session& add(Session&& session);
  // Removes the session, and stops counting its connection.
  void end_session(SessionId id, SessionEntry& entry);
  std::unique_ptr<SessionEntry> take(SessionId id);
  void move_away(SessionId id, ShardIndex to);
  void touch(SessionId id, SessionEntry& entry) {
    set_sender(id);
    entry.dirty = any_dirty_ = true;
    if (!entry.busy) make_busy(id, entry);
  }
  void make_busy(SessionId id, SessionEntry& entry);
  // The following queue commands come from this session (none: not from a session).
  void set_sender(SessionId id);
  void continue_commits();
  void limit_incomplete_messages();
  void collect_effects(SessionId id, SessionEntry& entry, ShardEffects& effects);
  void send_flushes(QueueId partitioned);
  void recycle_output(broker::session::Output output);

  const ShardSettings& settings_;
  const Now& now_;
  Timers& timers_;
  std::vector<broker::AddressedCommand>& commands_;  // outgoing ones
  SessionContext context_;
  broker::session::ConnectionCounts connections_;
  ConnectionTotals totals_{settings_.shard, settings_.shards,
                           settings_.session.connection_max || settings_.session.channel_max_per_node};
  access::LoginThrottle logins_;
  FlatMap<SessionId, std::unique_ptr<SessionEntry>> sessions_;
  SessionId cached_id_;  // the session that find() returned last
  SessionEntry* cached_ = nullptr;
  std::vector<SessionId> busy_;    // with work left before the step ends
  std::vector<SessionId> paused_;  // that are not read
  std::vector<broker::session::Output> spare_outputs_;
  std::vector<MoveSession> moves_;  // of this step
  IncompleteMessages incomplete_;
  std::set<QueueId> handing_over_;      // partitioned queues that had a hand-over at their last send_flushes()
  Instant repeat_flushes_at_ = kNever;  // never: there is none
  Instant check_holders_at_ = kNever;   // never: the node has no memory alarm
  Instant next_report_at_ = kNever;     // no wait has to be reported earlier
  Turns turns_{settings_.step_units};
  SessionId sender_;  // that sent commands_ from sender_commands_from_ on
  std::size_t sender_commands_from_ = 0;
  bool any_dirty_ = false;
  bool refuses_clients_ = false;
};

}  // namespace warren::shard
