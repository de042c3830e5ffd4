#include "shard/sessions/session_host.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "shard/catalog_replica.hpp"
#include "shard/sessions/close_reasons.hpp"
#include "shard/sessions/session_moves.hpp"

namespace warren::shard {

using broker::session::SessionState;

namespace {

// Output buffers kept for new sessions, and their largest capacity.
constexpr std::size_t kSpareOutputsMax = 64;
constexpr std::size_t kSpareOutputBytesMax = 512 << 10;
// Between two calls of check_paused_clients(). A client is probed only if it is paused for a whole interval.
constexpr Instant kCheckPausedEach_ms = 500;
constexpr std::uint8_t kChecksBeforeProbe = 10;
// A shorter wait for credit is ordinary flow control, of which a client is not notified.
constexpr Instant kReportWaitAfter_ms = 1000;

}  // namespace

SessionHost::SessionHost(const ShardSettings& settings, const broker::Catalog& catalog, broker::Router& router,
                         Rng& rng, const Now& now, Timers& timers, PendingMessages& pending)
    : settings_(settings),
      now_(now),
      timers_(timers),
      commands_(pending.outgoing_commands),
      context_{settings.session,
               catalog,
               router,
               rng,
               SecureRng(settings.secrets_key),
               now,
               broker::session::kNoAlarm,
               false,
               commands_,
               pending.proposals,
               pending.session_messages,
               pending.history,
               pending.log} {
  context_.shards = settings.has_shard_affinity ? settings.shards : 1;
  if (settings.shards > 1) context_.shared_revision = Revision{};
  context_.connections = &connections_;
  context_.logins = &logins_;
}

SessionHost::SessionEntry* SessionHost::look_up(SessionId id) {
  std::unique_ptr<SessionEntry>* found = sessions_.find(id);
  if (found == nullptr) return nullptr;
  cached_id_ = id;
  cached_ = found->get();
  return cached_;
}

SessionHost::Session& SessionHost::add(Session&& session) {
  const SessionId id = session.session_state().self.id;
  SessionEntry& entry = **sessions_.insert(id, std::make_unique<SessionEntry>(std::move(session))).first;
  touch(id, entry);
  return entry.session;
}

std::unique_ptr<SessionHost::SessionEntry> SessionHost::take(SessionId id) {
  cached_id_ = {};
  std::unique_ptr<SessionEntry> entry = sessions_.take(id);
  forget_stranger(id, *entry);
  if (entry->incomplete_bytes != 0) incomplete_.set_bytes(id, {}, 0);
  entry->session.hold_bodies(false);
  entry->session.uncount(connections_);
  const SessionState& state = entry->session.session_state();
  if (state.counted_channels != 0) connections_.change_channels(state.account(), state.counted_channels, 0);
  connections_.change_channel_bytes(state.vhost, state.counted_channel_bytes, 0);
  if (state.vhost && state.client.counts_towards_limits()) connections_.remove(state.vhost, state.account());
  return entry;
}

void SessionHost::make_busy(SessionId id, SessionEntry& entry) {
  entry.busy = true;
  busy_.push_back(id);
  if (entry.session.output().bytes().capacity() != 0 || spare_outputs_.empty()) return;
  entry.session.output() = std::move(spare_outputs_.back());
  spare_outputs_.pop_back();
}

// ---- clients ----

void SessionHost::on(ClientConnected& input) {
  const SessionRef ref{input.session, settings_.identity.self, settings_.shard};
  if (strangers_.size() >= settings_.strangers_max) evict_stranger();
  Session& session = add(Session(ref, std::move(input.peer), settings_.session, now_));
  const broker::session::ClientAddress& client = session.session_state().client;
  if (!client.internal) ++context_.counts.churn().connection_created;
  if (client.user == nullptr) {
    strangers_.add(input.session.value, client.address);
    find(input.session)->is_stranger = true;
  }
  if (refuses_clients_) session.force_close("", context_);
}

void SessionHost::evict_stranger() {
  const SessionId id(strangers_.first_to_evict());
  SessionEntry& entry = *find(id);
  context_.log.push_back({fmt::format("closing a connection from {}, because too many have not logged in yet",
                                      entry.session.session_state().client.address),
                          LogLevel::warning});
  forget_stranger(id, entry);
  touch(id, entry);
  entry.session.abort();
}

void SessionHost::forget_stranger(SessionId id, SessionEntry& entry) {
  if (std::exchange(entry.is_stranger, false)) strangers_.remove(id.value);
}

void SessionHost::on(SessionMoved& input) {
  if (!accepts_session(input, context_.catalog, size())) {
    const SessionRef former = input.session->session_state().self;
    input.is_returned = true;
    return moves_.push_back({former.id, former.shard, std::move(input)});
  }
  Session& session = add(std::move(*input.session));
  session.wait_for_disk(false);  // this shard decides that again
  session.on_moved(settings_.shard, context_);
  const SessionState& state = session.session_state();
  connections_.add(state.vhost, state.account());
  if (const auto reason = refuses_clients_ ? kShutdownReason : close_reason(state, context_.catalog))
    session.force_close(*reason, context_);
}

void SessionHost::move_away(SessionId id, ShardIndex to) {
  std::unique_ptr<Session, SessionDeleter> session(new Session(std::move(take(id)->session)));
  moves_.push_back({id, to, {std::move(session), context_.catalog.revision(), size()}});
}

void SessionHost::on(const ClientBytes& input) {
  SessionEntry* at = find(input.session);
  if (at == nullptr) return;
  touch(input.session, *at);
  at->session.receive(input.bytes, context_);
}

void SessionHost::on(const BackendReplied& input) {
  SessionEntry* at = find(input.session);
  if (at == nullptr) return;
  touch(input.session, *at);
  at->session.on_backend_reply(input.id, *input.reply, context_);
}

void SessionHost::on(ClientBytesSent& input) {
  recycle_output(std::move(input.emptied));
  SessionEntry* at = find(input.session);
  if (at == nullptr) return;
  touch(input.session, *at);
  at->session.on_sent(input.bytes, context_);
}

void SessionHost::on(const PartlySent& input) {
  SessionEntry* at = find(input.session);
  if (at == nullptr) return;
  at->session.on_partial_send(context_);
}

void SessionHost::on(const ClientDisconnected& input) {
  SessionEntry* at = find(input.session);
  if (at == nullptr) return;
  set_sender(input.session);
  if (at->session.outlast_socket(context_))
    touch(input.session, *at);
  else
    end_session(input.session, *at);
}

void SessionHost::on(const ClientHungUp& input) {
  SessionEntry* at = find(input.session);
  if (at == nullptr) return;
  touch(input.session, *at);
  at->session.on_hang_up(context_);
}

void SessionHost::end_session(SessionId id, SessionEntry& entry) {
  entry.session.on_disconnect(context_);
  set_sender({});
  if (!take(id)->session.session_state().client.internal) ++context_.counts.churn().connection_closed;
}

void SessionHost::tick(SessionId id) {
  SessionEntry* at = find(id);
  if (at == nullptr) return;
  at->scheduled_ms = kNever;
  touch(id, *at);
  if (at->session.next_deadline() <= now_.instant_ms) at->session.tick(context_);
}

void SessionHost::close(std::string_view reason, const std::function<bool(const SessionState&)>& matches) {
  sessions_.for_each([&](SessionId id, std::unique_ptr<SessionEntry>& entry) {
    if (!matches(entry->session.session_state())) return;
    touch(id, *entry);
    entry->session.force_close(reason, context_);
  });
}

void SessionHost::close_all(std::string_view reason) {
  close(reason, [](const SessionState&) { return true; });
}

// ---- long work ----

void SessionHost::set_sender(SessionId id) {
  // A session with more commands than one step can process has spent the budget.
  const bool may_be_surplus = (context_.work.spent() || !turns_.idle()) && commands_.size() != sender_commands_from_;
  if (may_be_surplus && sender_ && turns_.take_surplus(sender_, commands_, sender_commands_from_))
    if (SessionEntry* at = find(sender_)) at->session.yield();
  sender_ = id;
  sender_commands_from_ = commands_.size();
}

void SessionHost::execute(const CloseSessions& action) { close_all(action.reason); }

void SessionHost::execute(const CloseSubscribers& action) {
  close(kQueuesLostReason, [&](const SessionState& state) {
    return action.exclusive_owners.contains(state.self) || session(state.self.id)->consumes_from(action.queues);
  });
}

void SessionHost::execute(const ReviewSessions& action) {
  sessions_.for_each([&](SessionId id, std::unique_ptr<SessionEntry>& entry) {
    Session& session = entry->session;
    if (!action.user.empty() && (!session.has_login() || session.session_state().account() != action.user)) return;
    if (const std::optional<std::string> reason = close_reason(session.session_state(), context_.catalog)) {
      touch(id, *entry);
      session.force_close(*reason, context_);
    } else if (session.has_forbidden_consumers(context_)) {
      touch(id, *entry);
      session.apply_new_rights(context_);
    }
  });
}

void SessionHost::execute(const DeleteAbandonedQueues&) {
  const broker::Catalog& catalog = context_.catalog;
  std::set<SessionRef> ended;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      const SessionRef& owner = queue.exclusive_owner;
      if (!queue.exclusive() || owner.node != settings_.identity.self || owner.shard != settings_.shard) return;
      // A session releases its exclusive queues when it begins to close, and never moves to another shard before that.
      const Session* found = session(owner.id);
      if (found == nullptr || !found->session_state().owns_exclusive_queues) ended.insert(owner);
    });
  });
  for (const SessionRef& owner : ended) context_.proposals.push_back({{}, {}, broker::DeleteExclusiveQueues{owner}});
}

void SessionHost::execute(const UpdatePartitions& action) {
  notify(broker::PartitionsUpdated{});
  for (const QueueId id : action.queues) send_flushes(id);
}

void SessionHost::repeat_flushes() {
  if (now_.instant_ms < repeat_flushes_at_) return;
  repeat_flushes_at_ = kNever;
  for (const QueueId id : std::exchange(handing_over_, {})) send_flushes(id);
}

void SessionHost::send_flushes(QueueId partitioned) {
  constexpr Instant kRepeatAfter_ms = 2000;
  set_sender({});
  const broker::Catalog& catalog = context_.catalog;
  const broker::QueueDefinition* first = catalog.queue(partitioned);
  if (first == nullptr || first->partitioning->slots == nullptr) return;
  const broker::SlotMap& slots = *first->partitioning->slots;
  const broker::RoutesFlushed flushed{settings_.identity.self, settings_.shard, settings_.shards, slots.version};
  for (const broker::PartitionNumber source : slots.sources()) {
    turns_.send_last({broker::partition_at(catalog, *first, source).ref, flushed}, commands_);
    handing_over_.insert(partitioned);
    repeat_flushes_at_ = std::min(repeat_flushes_at_, now_.instant_ms + kRepeatAfter_ms);
  }
}

void SessionHost::follow_owners(const std::vector<broker::OwnerChanged>& moves,
                                const std::vector<broker::OwnerChanged>& forwarded) {
  notify(broker::OwnersMoved{forwarded});
  set_sender({});
  for (const broker::OwnerChanged& move : moves) {
    const broker::QueueDefinition* queue = context_.catalog.queue(move.queue);
    if (queue == nullptr || queue->type != broker::QueueType::quorum) continue;
    turns_.send_last({queue->ref, broker::ReclaimsSent{settings_.identity.self, settings_.shard, settings_.shards}},
                     commands_);
  }
}

void SessionHost::on_commands_taken() {
  sender_ = {};
  sender_commands_from_ = commands_.size();
}

void SessionHost::run_turns(bool is_behind) {
  if (idle()) return;
  context_.work.refill(settings_.step_units);  // whatever else the step had to do
  for (std::size_t left = turns_.size(); left > 0 && !context_.work.spent(); --left) {
    const SessionId id = turns_.next();
    SessionEntry* at = find(id);
    set_sender({});
    if (is_behind && turns_.holds_commands(id)) {
      turns_.end_turn();
      continue;
    }
    if (turns_.release(id, commands_)) {
      context_.work.spend(static_cast<std::uint64_t>(settings_.step_units));
      sender_commands_from_ = commands_.size();
    }
    turns_.end_turn();
    if (at == nullptr) continue;
    touch(id, *at);
    if (!context_.work.spent()) at->session.take_turn(context_);
  }
  continue_commits();
  reroute();
  Ring<broker::session::EndedConsumers>& ended = context_.ended_consumers;
  while (!ended.empty() && ended.front().free_some(context_.work)) ended.pop_front();
}

void SessionHost::continue_commits() {
  Ring<broker::session::UnfinishedCommit>& commits = context_.unfinished_commits;
  while (!commits.empty() && !context_.work.spent()) {
    // Earlier publishes of this session that wait for their turn go first.
    set_sender(commits.front().publisher.id);
    continue_commit(commits.front(), context_);
    if (commits.front().publishes.empty()) commits.pop_front();
  }
  set_sender({});
}

void SessionHost::reroute() {
  broker::session::ProvisionalRoutes& routes = context_.provisional;
  while (!context_.work.spent() && routes.is_due(context_)) {
    const std::optional<broker::session::Rerouted> rerouted = routes.next(context_);
    if (!rerouted) continue;
    const SessionId publisher = rerouted->route.publisher.id;
    SessionEntry* at = find(publisher);
    at == nullptr ? set_sender(publisher) : touch(publisher, *at);
    if (at == nullptr || !at->session.deliver(*rerouted, context_)) enqueue_added(*rerouted, 0, context_);
    any_dirty_ = true;  // so that the shard routes the commands in this step
  }
  routes.release_settled();
}

bool SessionHost::end_steps() {
  if (context_.provisional.is_due(context_)) [[unlikely]]
    reroute();
  limit_incomplete_messages();
  if (!std::exchange(any_dirty_, false)) return false;
  for (std::size_t i = 0; i < busy_.size(); ++i)  // a session may make others busy
    if (SessionEntry* at = find(busy_[i]); at != nullptr && std::exchange(at->dirty, false)) {
      set_sender(busy_[i]);
      at->session.end_step(context_);
      if (at->session.session_state().has_lost_socket && !at->session.is_finishing_methods()) {
        end_session(busy_[i], *at);
        continue;
      }
      const std::size_t bytes = at->session.incomplete_bytes();
      if (std::exchange(at->incomplete_bytes, bytes) == bytes) continue;
      if (!incomplete_.set_bytes(busy_[i], at->session.session_state().vhost, bytes)) continue;
      at->session.hold_bodies(false);
      touch(busy_[i], *at);
    }
  return true;
}

// ---- flow control ----

void SessionHost::pause_publisher(SessionRef publisher, Destination destination) {
  if (publisher.node != settings_.identity.self || publisher.shard != settings_.shard) return;
  SessionEntry* at = find(publisher.id);
  if (at == nullptr || std::ranges::count(at->full_destinations, destination) != 0) return;
  if (at->full_destinations.empty()) {
    paused_.push_back(publisher.id);  // the destination may get room in this step
    at->report_at = now_.instant_ms + kReportWaitAfter_ms;
    next_report_at_ = std::min(next_report_at_, at->report_at);
  }
  at->full_destinations.push_back(destination);
  touch(publisher.id, *at);
  at->session.pause_input(true);
}

bool SessionHost::use_own_credit(SessionRef publisher, std::int64_t bytes) {
  const bool is_here = publisher.node == settings_.identity.self && publisher.shard == settings_.shard;
  SessionEntry* at = is_here ? find(publisher.id) : nullptr;
  if (at == nullptr) return false;
  if (now_.instant_ms >= at->credit_renews_at) {
    at->own_credit_bytes = settings_.thresholds.own_credit_bytes;
    at->credit_renews_at = now_.instant_ms + settings_.controller.wait_limit_ms;
  }
  at->own_credit_bytes -= bytes;
  return at->own_credit_bytes >= 0;
}

void SessionHost::report_waits(const std::function<std::string(const Destination&)>& reason_of) {
  if (now_.instant_ms < next_report_at_) return;
  next_report_at_ = kNever;
  for (const SessionId id : paused_) {
    SessionEntry* at = find(id);
    if (at == nullptr || at->full_destinations.empty()) continue;
    if (at->report_at <= now_.instant_ms) {
      at->report_at = kNever;
      touch(id, *at);
      at->session.report_wait(reason_of(at->full_destinations.front()));
    }
    next_report_at_ = std::min(next_report_at_, at->report_at);
  }
}

bool SessionHost::wait_for_disk(SessionId id, bool on) {
  SessionEntry* at = find(id);
  if (at == nullptr) return false;
  at->session.wait_for_disk(on);
  if (on) return true;
  touch(id, *at);
  at->session.update_reading(context_);
  return true;
}

void SessionHost::resume_publishers(const std::function<bool(const Destination&)>& is_full) {
  for (const SessionId id : paused_)
    if (SessionEntry* at = find(id)) {
      std::erase_if(at->full_destinations, [&](const Destination& destination) { return !is_full(destination); });
      touch(id, *at);
      at->session.pause_input(!at->full_destinations.empty());
      at->session.update_reading(context_);
    }
}

void SessionHost::limit_incomplete_messages() {
  using Kind = IncompleteMessages::Decision::Kind;
  const IncompleteMessages::Conditions conditions{settings_.thresholds.incomplete_bytes,
                                                  settings_.session.max_message_size, has_alarm()};
  for (const auto& [id, kind] : incomplete_.decide(conditions, now_.instant_ms)) {
    SessionEntry& entry = *find(id);
    touch(id, entry);
    entry.session.hold_bodies(kind == Kind::hold);
    if (kind == Kind::close_too_large || kind == Kind::close_too_slow)
      entry.session.force_close(kind == Kind::close_too_large ? kIncompleteTooLargeReason : kIncompleteTooSlowReason,
                                context_, amqp::ReplyCode::resource_error);
  }
}

void SessionHost::check_paused_clients() {
  if (now_.instant_ms < check_paused_at_) return;
  check_paused_at_ = kNever;
  // The list may name a session twice.
  for (const SessionId id : std::set<SessionId>(paused_.begin(), paused_.end())) {
    SessionEntry* at = find(id);
    if (at == nullptr || !at->session.holds_resources()) continue;
    // A client that has closed its socket may still have unsent publishes, which a probe destroys. So only a long pause
    // with unacked deliveries is worth one. The write after a probe would fail and drop even the input that has
    // arrived, so checks and probes alternate.
    const std::uint8_t checks = at->paused_checks++;
    if (checks % 2 == 0 || checks < kChecksBeforeProbe || !at->session.has_unacked_deliveries()) {
      socket_checks_.push_back(id);
      continue;
    }
    touch(id, *at);
    at->session.probe_client();
  }
}

void SessionHost::relieve_memory(const LastResort::Measurement& memory) {
  const LastResort::Action action = last_resort_.on_measurement(memory, now_.instant_ms);
  if (action == LastResort::Action::none) return;
  if (action == LastResort::Action::drop_caches) {
    context_.log.push_back(
        {"memory: the alarm persists; dropping caches and the history of statistics", LogLevel::warning});
    spare_outputs_.clear();
    context_.counts.drop_exchange_histories();
    sessions_.for_each([](SessionId, std::unique_ptr<SessionEntry>& entry) { entry->session.drop_caches(); });
  }
  std::vector<LastResort::Holder> holders;
  sessions_.for_each([&](SessionId, std::unique_ptr<SessionEntry>& entry) {
    const Session& session = entry->session;
    const SessionState& state = session.session_state();
    if (!session.running() || state.client.internal) return;
    holders.push_back({state.self.id, session.transaction_bytes() + state.unread_reply_bytes()});
  });
  for (const SessionId id : LastResort::choose(std::move(holders), settings_.thresholds.incomplete_bytes))
    close_for_blocked_work(id);
}

void SessionHost::close_for_blocked_work(SessionId id) {
  SessionEntry& entry = *find(id);
  touch(id, entry);
  Session& session = entry.session;
  const bool is_for_replies = session.transaction_bytes() < session.session_state().unread_reply_bytes();
  session.force_close(is_for_replies ? kUnreadRepliesReason : kOpenTransactionsReason, context_,
                      amqp::ReplyCode::resource_error);
  // A client that does not read would keep the replies in memory until the close times out.
  if (is_for_replies) session.abort();
}

// ---- the end of a step ----

void SessionHost::collect_effects(ShardEffects& effects) {
  std::erase_if(paused_, [this](SessionId id) {
    const SessionEntry* at = find(id);
    return at == nullptr || at->session.wants_reading();
  });
  for (const SessionId id : busy_)
    if (SessionEntry* at = find(id)) collect_effects(id, *at, effects);
  busy_.clear();
  if (!paused_.empty()) check_paused_at_ = std::min(check_paused_at_, now_.instant_ms + kCheckPausedEach_ms);
  for (const SessionId id : socket_checks_) effects.socket_checks.push_back(id);
  socket_checks_.clear();
  for (MoveSession& move : moves_) effects.moves.push_back(std::move(move));
  moves_.clear();
  for (auto& request : context_.backend_requests) effects.backend_requests.push_back(std::move(request));
  context_.backend_requests.clear();
}

void SessionHost::collect_effects(SessionId id, SessionEntry& entry, ShardEffects& effects) {
  entry.busy = false;
  Session& session = entry.session;
  if (entry.is_stranger && session.has_login()) forget_stranger(id, entry);
  if (const auto to = session.session_state().wanted_shard; to && session.running()) return move_away(id, *to);
  if (session.output().empty()) {
    recycle_output(std::move(session.output()));
  } else if (session.session_state().unsent_bytes == 0) {
    session.on_output_taken(session.output().size(), context_);
    effects.writes.push_back({id, std::move(session.output())});
  }
  if (entry.reading != session.wants_reading()) {
    entry.reading = session.wants_reading();
    effects.readings.push_back({id, entry.reading});
    entry.paused_checks = 0;
    if (!entry.reading) paused_.push_back(id);
  }
  if ((session.wants_close() && !entry.closing) || (session.wants_abort() && !entry.aborting)) {
    entry.closing = true;
    entry.aborting = session.wants_abort();
    effects.closes.push_back({id, entry.aborting});
  }
  if (session.wants_turn()) turns_.request(id);
  const Instant deadline = session.next_deadline();
  if (deadline >= entry.scheduled_ms) return;
  entry.scheduled_ms = deadline;
  timers_.schedule(deadline, Timers::Kind::session, id.value);
}

void SessionHost::recycle_output(broker::session::Output output) {
  const std::size_t capacity = output.bytes().capacity();
  if (capacity == 0 || capacity > kSpareOutputBytesMax || spare_outputs_.size() >= kSpareOutputsMax) {
    output.release();
    return;
  }
  output.clear();
  spare_outputs_.push_back(std::move(output));
}

}  // namespace warren::shard
