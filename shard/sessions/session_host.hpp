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

#include "base/crowd.hpp"
#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/rng.hpp"
#include "base/time.hpp"
#include "broker/session/context.hpp"
#include "broker/session/session.hpp"
#include "shard/flow/incomplete_messages.hpp"
#include "shard/flow/last_resort.hpp"
#include "shard/pending_messages.hpp"
#include "shard/queues/timers.hpp"
#include "shard/routing/publish_windows.hpp"
#include "shard/sessions/connection_totals.hpp"
#include "shard/sessions/turns.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

struct CloseSessions;
struct CloseSubscribers;
struct DeleteAbandonedQueues;
struct ReviewSessions;
struct UpdatePartitions;

// Owns the sessions of one shard and passes input to them. The sessions append their outgoing commands to `pending`.
// Requires: all references outlive this.
class SessionHost {
 public:
  using Session = broker::session::Session;
  using SessionContext = broker::session::SessionContext;

  SessionHost(const ShardSettings& settings, const broker::Catalog& catalog, broker::Router& router, Rng& rng,
              const Now& now, Timers& timers, PendingMessages& pending);

  // Must be called at the start of each step of the shard. `refuses_clients`: new connections are closed immediately.
  // Returns the statistics interval that the step belongs to.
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
  void on(const ClientHungUp& input);
  void on(const BackendReplied& input);
  // Call when the session's timer has expired.
  void tick(SessionId id);

  // ---- messages ----

  // Delivers an event or a message to its session. Returns false if the session is not on this shard.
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
    reroute();  // before the publishes that the change may release
    for_each([&](Session& session, SessionContext& context) { session.on_peer_change(change, context); });
  }
  void execute(const CloseSessions& action);
  void execute(const CloseSubscribers& action);
  void execute(const ReviewSessions& action);
  void execute(const DeleteAbandonedQueues& action);
  void execute(const UpdatePartitions& action);
  // Resends RoutesFlushed for the unfinished hand-overs between partitions. That command has no reply, and a partition
  // whose node is starting can miss it. Call at deadline().
  void repeat_flushes();
  // Switches the sessions to the new owners of the moved queues, and then sends ReclaimsSent to each moved quorum
  // queue. `forwarded`: the moves after which the former owner may forward this shard's publishes.
  void follow_owners(const std::vector<broker::OwnerChanged>& moves,
                     const std::vector<broker::OwnerChanged>& forwarded);
  // Calls visit(session) for every session, with read-only access.
  template <class Visit>
  void inspect(const Visit& visit) const {
    sessions_.for_each([&](SessionId, const std::unique_ptr<SessionEntry>& entry) { visit(entry->session); });
  }
  // Returns the session with this id, or null if it is not on this shard.
  const Session* session(SessionId id) const {
    const std::unique_ptr<SessionEntry>* entry = sessions_.find(id);
    return entry == nullptr ? nullptr : &(*entry)->session;
  }
  // Closes the connections for which matches(state) is true.
  void close(std::string_view reason, const std::function<bool(const broker::session::SessionState&)>& matches);
  void close_all(std::string_view reason);

  // ---- long work ----

  // Whether no session has work left from earlier steps.
  bool idle() const {
    return turns_.idle() && context_.unfinished_commits.empty() && context_.ended_consumers.empty() &&
           !context_.provisional.is_due(context_);
  }
  // Gives the sessions with leftover work their turns. `is_behind`: the queues have not yet processed the commands of
  // earlier steps. Sessions then keep their deferred commands, because commands may cost far more than estimated, and
  // other clients would wait behind all of them.
  void run_turns(bool is_behind);
  // Calls end_step() on every session that has received input since the last call. Returns false if there was none.
  bool end_steps();
  // Whether any session has served a user since the last call.
  bool take_served_user() { return std::exchange(context_.has_served_user, false); }
  // The client events that sessions have produced for amq.rabbitmq.event. The shard must take them in each step.
  std::vector<broker::session::ClientEvent>& events() { return context_.events; }
  // Stops attributing outgoing commands to a session, until a session receives input again. If the previous sender has
  // sent more commands than one step can process, the surplus is deferred to its later turns.
  void end_sender() { set_sender({}); }
  // Call after the shard has delivered outgoing commands. Commands that remain in the list are no longer attributed to
  // a session.
  void on_commands_taken();
  // Call after inserting `count` commands that do not come from a session at the front of the outgoing commands.
  void on_commands_inserted(std::size_t count) { sender_commands_from_ += count; }

  // ---- flow control ----

  // Sets the alarms that block publishers (a set of Alarm), and returns whether they have changed.
  bool set_alarms(std::uint8_t alarms) { return std::exchange(context_.alarms, alarms) != alarms; }
  // While `on` is set, each connection is read only up to its next publish.
  void pause_publishers(bool on) { context_.publishers_paused = on; }
  bool publishers_paused() const { return context_.publishers_paused; }
  // Stops reading the publisher until it has credit for the destination. Sessions of other shards are ignored.
  void pause_publisher(SessionRef publisher, Destination destination);
  // Charges a publish to a full destination against the connection's own small credit, which is renewed once per wait
  // limit. That credit spares light publishers when other clients have filled the destination. Returns false if the
  // credit is used up, so that the publisher must be paused.
  bool use_own_credit(SessionRef publisher, std::int64_t bytes);
  // Sends connection.blocked to publishers that have been paused for a full destination for one second. `reason_of`
  // returns the reason as an AMQP short string.
  void report_waits(const std::function<std::string(const Destination&)>& reason_of);
  // While `on` is set, blocks the connection as an alarm would, because it has published to a queue whose disk has
  // failed. Returns false if the session is not on this shard.
  bool wait_for_disk(SessionId id, bool on);
  // Resumes each paused publisher for which none of its destinations is full any more.
  void resume_publishers(const std::function<bool(const Destination&)>& is_full);
  // Whether the session is on this shard and has so much unsent output that its consumers should receive no more
  // deliveries.
  bool is_backlogged(SessionId id) {
    const SessionEntry* at = find(id);
    if (at == nullptr) return false;
    const broker::session::SessionState& state = at->session.session_state();
    return state.pending_output_bytes() > settings_.thresholds.session_backlog_bytes ||
           (has_long_output(state) && exceeds_output_share(state, context_));
  }
  // Asks the driver to check whether the clients of long-paused sessions have disconnected, if other clients may be
  // waiting for their unacked messages. A socket that is not read does not reveal a disconnect. Call at deadline().
  void check_paused_clients();
  // Ends a memory alarm that neither consumers nor paging can end; see LastResort. Call after each memory measurement.
  void relieve_memory(const LastResort::Measurement& memory);
  // The time by which the shard must run a step, even without input.
  Instant deadline() const {
    return std::min({incomplete_.deadline(), next_report_at_, repeat_flushes_at_, check_paused_at_});
  }

  std::size_t size() const { return sessions_.size(); }
  std::size_t provisional_bytes() const { return context_.provisional.bytes(); }
  void check_invariants() const { context_.provisional.check_invariants(context_); }
  broker::session::ConnectionCounts& connections() { return connections_; }
  const broker::session::ConnectionCounts& connections() const { return connections_; }
  ConnectionTotals& totals() { return totals_; }
  const broker::ClientCounts& counts() const { return context_.counts; }
  const std::string& node_name() const { return settings_.identity.name; }
  bool has_alarm() const { return (context_.alarms & broker::session::kBlockingAlarms) != 0; }
  std::uint64_t vhost_channel_bytes_max() const { return settings_.session.vhost_channel_bytes_max; }
  Instant consumer_timeout_ms() const { return settings_.session.consumer_timeout_ms; }

  // Appends to `effects` the socket writes, closes, moves and SetReading changes of all sessions that received input in
  // this step.
  void collect_effects(ShardEffects& effects);

 private:
  // A session and the host's bookkeeping for it.
  struct SessionEntry {
    explicit SessionEntry(Session&& hosted) : session(std::move(hosted)) {}

    Session session;
    Instant scheduled_ms = kNever;
    std::size_t incomplete_bytes = 0;  // the memory of partly received messages, as last reported to incomplete_
    bool busy = false;                 // the session is listed in busy_
    bool reading = true;               // whether the socket is being read, as last reported to the driver
    bool dirty = false;                // the session has received input since its last end_step()
    bool closing = false;              // CloseSocket was emitted
    std::uint8_t paused_checks = 0;    // number of check_paused_clients() calls during the current pause; wraps around
    bool is_stranger = false;          // the session has not authenticated yet, and is listed in strangers_
    bool aborting = false;             // CloseSocket was emitted with at_once
    // Full destinations that the session has published to; reading stops until they have room.
    std::vector<Destination> full_destinations;
    std::int64_t own_credit_bytes = 0;  // the bytes that the connection may still publish to full destinations
    Instant credit_renews_at = 0;
    Instant report_at = kNever;  // when to send connection.blocked if the session is still paused
  };

  SessionEntry* find(SessionId id) { return id == cached_id_ && cached_id_ ? cached_ : look_up(id); }
  SessionEntry* look_up(SessionId id);
  Session& add(Session&& session);
  // Removes the session, and stops counting its connection.
  void end_session(SessionId id, SessionEntry& entry);
  std::unique_ptr<SessionEntry> take(SessionId id);
  void move_away(SessionId id, ShardIndex to);
  void evict_stranger();
  void forget_stranger(SessionId id, SessionEntry& entry);
  void touch(SessionId id, SessionEntry& entry) {
    set_sender(id);
    entry.dirty = any_dirty_ = true;
    if (!entry.busy) make_busy(id, entry);
  }
  void make_busy(SessionId id, SessionEntry& entry);
  // Attributes the following outgoing commands to this session, or to no session if `id` is empty. Defers the previous
  // sender's commands that exceed one step's work budget.
  void set_sender(SessionId id);
  void continue_commits();
  // Routes the provisionally routed publishes again (see ProvisionalRoutes), until the step's work budget is spent.
  void reroute();
  void limit_incomplete_messages();
  void close_for_blocked_work(SessionId id);
  void collect_effects(SessionId id, SessionEntry& entry, ShardEffects& effects);
  void send_flushes(QueueId partitioned);
  void recycle_output(broker::session::Output output);

  const ShardSettings& settings_;
  const Now& now_;
  Timers& timers_;
  std::vector<broker::AddressedCommand>& commands_;  // PendingMessages::outgoing_commands
  SessionContext context_;
  broker::session::ConnectionCounts connections_;
  ConnectionTotals totals_{settings_.shard, settings_.shards,
                           settings_.session.connection_max || settings_.session.channel_max_per_node};
  access::LoginThrottle logins_;
  FlatMap<SessionId, std::unique_ptr<SessionEntry>> sessions_;
  SessionId cached_id_;  // the session that find() returned last
  SessionEntry* cached_ = nullptr;
  std::vector<SessionId> busy_;    // sessions whose effects must be collected at the end of this step
  std::vector<SessionId> paused_;  // sessions whose sockets are not being read
  std::vector<broker::session::Output> spare_outputs_;
  std::vector<MoveSession> moves_;  // the sessions that move to another shard in this step
  IncompleteMessages incomplete_;
  std::set<QueueId> handing_over_;        // partitioned queues that had a hand-over at their last send_flushes()
  Instant repeat_flushes_at_ = kNever;    // when repeat_flushes() is due; kNever if no hand-over is in progress
  Instant check_paused_at_ = kNever;      // when check_paused_clients() is due; kNever if no session is paused
  std::vector<SessionId> socket_checks_;  // the sockets to check in this step
  LastResort last_resort_;
  Instant next_report_at_ = kNever;  // lower bound for the report_at of all sessions
  Turns turns_{settings_.step_units};
  SessionId sender_;  // the session that sent the commands_ from index sender_commands_from_ on
  std::size_t sender_commands_from_ = 0;
  bool any_dirty_ = false;
  bool refuses_clients_ = false;
  Crowd strangers_;  // the sessions that have not authenticated yet
};

}  // namespace warren::shard
