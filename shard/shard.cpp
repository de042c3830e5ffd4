#include "shard/shard.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "base/features.hpp"
#include "broker/catalog/assignment/invariants.hpp"
#include "broker/queue/partitioned/partition.hpp"
#include "shard/sessions/close_reasons.hpp"

namespace warren::shard {
namespace {

// Messages of a discarded generation that could not be sent are retried after this time.
constexpr Instant kReplayRetry_ms = 20;

// Producers and repairs count their ids from here, so that no peer knows one of them from a former process.
std::uint32_t first_id(const ShardSettings& settings) {
  return static_cast<std::uint32_t>(Rng(settings.seed ^ settings.identity.incarnation).next());
}

LogLine loss_line(const broker::QueueDefinition* queue, std::uint32_t messages, const persist::IoError& error) {
  std::string text = fmt::format("store: {} messages of queue '{}' lost: {}", messages,
                                 queue == nullptr ? "" : queue->name, error.message);
  return fault_line(LastingFault::data_damaged, std::move(text), LogLevel::warning);
}

std::size_t spare_capacity(const QueueHost& queues, QueueId id, Instant now) {
  const broker::Partition* partition = queues.has(id) ? queues.queue(id).describe().partition : nullptr;
  return partition == nullptr ? 0 : partition->spare_capacity(now);
}

// A new replica passes through the WAL, whose files are kept, so it needs its size a second time, up to the size of all
// WALs. And a disk that the planner has filled to the brim would raise its alarm with the next publishes, so the limit
// of free space is kept twice.
std::uint64_t room_for_replicas(std::uint64_t free_bytes, const ShardSettings& settings) {
  const std::uint64_t wal_bytes =
      settings.storage.segment_bytes * (settings.storage.segments_kept + 3) * settings.shards;
  const std::uint64_t spare = free_bytes - std::min(free_bytes, settings.disk_free_limit_bytes);
  const std::uint64_t reserve = std::max(settings.disk_free_limit_bytes, std::min(wal_bytes, spare / 2));
  return spare - std::min(spare, reserve);
}

bool has_unverified_member(const QueueHost& queues, const broker::Catalog& catalog) {
  bool is_found = false;
  queues.for_each([&](QueueId id) {
    const broker::QueueDefinition* queue = catalog.queue(id);
    is_found |= queue != nullptr && queue->has_members() && !queue->mirrors.empty() &&
                queues.replica_state(id)->trust == broker::Trust::unverified;
  });
  return is_found;
}

}  // namespace

Shard::Shard(ShardSettings settings)
    : settings_(std::move(settings)),
      replica_(settings_.identity),
      router_(catalog(), settings_.identity.self,
              [this](QueueId partition) { return spare_capacity(queues_, partition, now_.instant_ms); }),
      rng_(settings_.seed),
      shard_sender_(settings_.identity.self, settings_.shard, settings_.shards, settings_.controller.wait_limit_ms,
                    settings_.bulk_window_bytes, settings_.peer_batch_bytes, settings_.thresholds),
      wal_tracker_(settings_.storage, settings_.thresholds),
      queues_(catalog(), router_, timers_, settings_.storage, settings_.thresholds, settings_.shard,
              settings_.identity.self, &deferred_consumers_, settings_.controller.wait_limit_ms),
      reconciler_(settings_, catalog(), queues_, wal_tracker_),
      repairs_(catalog(), queues_, settings_.identity.self, first_id(settings_)),
      scrubber_(queues_, settings_.storage),
      store_scheduler_(wal_tracker_, queues_, repairs_, settings_.shard),
      sessions_(settings_, catalog(), router_, rng_, now_, timers_, pending_),
      control_(make_control_port({.settings = settings_,
                                  .now = now_,
                                  .rng = rng_,
                                  .replica = replica_,
                                  .follower = *this,
                                  .pending = pending_,
                                  .sender = shard_sender_,
                                  .wal_tracker = wal_tracker_,
                                  .sessions = sessions_,
                                  .publishers = publishers_,
                                  .queries = queries_,
                                  .flow = flow_})),
      publishers_(catalog(), router_, rng_, pending_),
      order_barriers_(settings_.controller.wait_limit_ms, settings_.thresholds),
      resender_(catalog(), shard_sender_, pending_, queues_.removals(), {settings_.identity.self, settings_.shard},
                settings_.controller.wait_limit_ms, first_id(settings_)),
      forwarder_(settings_, catalog(), pending_, shard_sender_, sessions_, queues_.removals()),
      flow_({.settings = settings_,
             .catalog = catalog(),
             .wal_tracker = wal_tracker_,
             .store_scheduler = store_scheduler_,
             .order_barriers = order_barriers_,
             .resender = resender_,
             .windows = shard_sender_.windows(),
             .sessions = sessions_,
             .queues = queues_,
             .pending = pending_,
             .control = *control_}) {
  // Random, because numbers of a former process must not be used again. Half of the range is left.
  queues_.dead_letters().start(address_of(broker::Service::dead_letters), rng_.next() >> 1);
  queues_.suspend(settings_.suspended_queues);
  publishers_.set_limit(settings_.thresholds.history_bytes);
  // Must come before the catalog: new writes follow what the WAL holds.
  wal_tracker_.restore(std::exchange(settings_.wal, {}));
  wal_tracker_.ensure_buffer();
  control_->restore_catalog();
  settings_.catalog_image.reset();
  settings_.initial_commands.clear();
}

void Shard::step(ShardInput input, const Now& now, ShardEffects& effects) {
  now_ = now;
  router_.begin_step();
  publishers_.publisher().begin_step(settings_.thresholds.internal_publish_units());
  shard_sender_.begin_step(now.instant_ms, catalog().counters().generations.current());
  queues_.begin_step(sessions_.begin_step(is_stopping_ || replica_.refuses_clients()), now);
  wal_tracker_.ensure_buffer();
  wal_tracker_.allow_direct_writes(own_alarms() == 0);
  control_->begin_step();
  std::visit([this](auto& any) { on(any); }, input);
  // After the input, whose searches for regular expressions would leave nothing to the queues.
  delivery_.begin_step(settings_.step_units);
  control_->after_input();
  for (const NodeId node : flow_.update_stalled_nodes(now_.instant_ms)) {
    resender_.on_peer_lost(node, now_.instant_ms);
    flow_.check_paused_publishers();
  }
  // Other commands wait behind the copies of dead letters, so those must not pile up.
  constexpr std::size_t kPendingCommandsMax = 8192;
  const bool is_behind = !is_stopping_ && pending_.queue_commands.size() > kPendingCommandsMax;
  queues_.dead_letters().set_conditions({.is_behind = is_behind,
                                         .is_congested = !is_stopping_ && flow_.is_overwhelmed(),
                                         .is_busy = is_stopping_ ? BusyTargets() : flow_.busy_targets()});
  // A session that ends its step may send messages, and these may give other sessions more to do.
  do {
    while (publish_events() || route_all() || control_->run()) {}
  } while (sessions_.end_steps() || publish_events() || report_use());
  collect_effects(effects);
}

bool Shard::report_use() {
  if (!sessions_.take_served_user()) return false;
  const std::uint64_t generation = catalog().counters().generations.current();
  if (generation == used_generation_ || catalog().feature_level() < kUsedSideWins.level) return false;
  used_generation_ = generation;
  control_->report_use(generation);
  return true;
}

bool Shard::publish_events() {
  if (!sessions_.events().empty()) [[unlikely]] {
    const bool is_busy =
        !replica_.queues_run() || shard_sender_.full() || flow_.is_congested() || flow_.alarms().blocking() != 0;
    return publishers_.publish_client_events(sessions_.events(), now_, is_busy);
  }
  return replica_.queues_run() && publishers_.publish_node_events(settings_.identity.name, now_, shard_sender_.full());
}

bool Shard::may_publish_waiting() const {
  return publishers_.publisher().has_waiting() && pending_.outgoing_commands.empty() && !flow_.is_overwhelmed() &&
         !shard_sender_.windows().is_any_node_overwhelmed() && blocking_alarms() == 0;
}

std::uint64_t Shard::waiting_publishes() const {
  std::uint64_t count = resender_.unconfirmed();
  catalog().for_each_node([&](const broker::NodeDefinition& node) {
    shard_sender_.windows().for_each_unconfirmed(node.id, [&count](QueueId, std::uint64_t more) { count += more; });
  });
  return count;
}

std::vector<WaitingBytes> Shard::waiting_bytes() const {
  const Thresholds& ceilings = settings_.ceilings;
  const DeadLetterService& dead = queues_.dead_letters();
  return {{"unsynced writes", wal_tracker_.unsynced_bytes() - wal_tracker_.oversized_bytes(), ceilings.unsynced_bytes},
          {"resender", resender_.kept_bytes(), static_cast<std::size_t>(ceilings.resender_bytes())},
          {"order barriers", order_barriers_.held_bytes(), static_cast<std::size_t>(ceilings.barrier_bytes())},
          {"queue gate", queues_.gate().held_bytes(), static_cast<std::size_t>(ceilings.gate_bytes())},
          {"provisional routes", sessions_.provisional_bytes(), 2 * ceilings.provisional_bytes},
          {"ending queues", forwarder_.ending().kept_bytes(), ceilings.ending_bytes},
          {"catch-ups", queues_.catch_up_budget().used_bytes(), ceilings.catch_up_bytes},
          {"deferred batches", queues_.mirrors().deferred_bytes(), ceilings.deferred_bytes},
          {"dead letters in flight", dead.in_flight_bytes(), ceilings.dead_in_flight_bytes},
          {"records of dead messages", dead.record_bytes(), ceilings.dead_record_bytes},
          {"orphaned dead messages", dead.orphan_bytes(), ceilings.dead_orphan_bytes}};
}

void Shard::check_invariants() {
  // Until the queues run, the catalog may be what damage has left of it, which only names the peers.
  if (replica_.queues_run() && std::exchange(checked_catalog_, catalog().version()) != catalog().version())
    broker::check_assignments(catalog());
  queues_.check_invariants();
  sessions_.check_invariants();
}

// ---- inputs ----

void Shard::on(Tick&) {
  control_->on_tick();
  if (now_.instant_ms >= reconciler_.change_deadline()) reconciler_.end_generation_change(host_effects());
  if (!order_barriers_.idle()) {
    for (const OrderBarriers::Probe& probe : order_barriers_.expire(now_.instant_ms)) send_probe(probe);
    release_barriers();
  }
  for (const NodeId owner : order_barriers_.take_expired_owners(now_.instant_ms)) fail_forwarded(owner);
  if (resender_.reject_expired(now_.instant_ms)) flow_.check_paused_publishers();
  flow_.report_waits();
  sessions_.check_paused_clients();
  store_scheduler_.retry_requests();
  while (timers_.next_ms() <= now_.instant_ms) {
    const Timers::TimerEntry timer = timers_.take();
    if (timer.kind == Timers::Kind::queue)
      queues_.tick(QueueId(timer.number), now_, host_effects());
    else
      sessions_.tick(SessionId(timer.number));
  }
  sessions_.repeat_flushes();
  sessions_.run_turns(delivery_.interrupted() && !pending_.outgoing_commands.empty());
  if (may_publish_waiting()) publishers_.publisher().publish_waiting();
  const SessionRef inspector = address_of(broker::Service::message_jobs);
  const bool publishers_wait = flow_.is_congested() || blocking_alarms() != 0;
  queries_.messages().step({catalog(), queues_, inspector, now_, publishers_wait, host_effects()});
  queues_.sweep_queues(SweepScope::rest, now_, host_effects());
  queues_.free_dropped(settings_.step_units / 4);  // the rest of the step is for clients
}

void Shard::on(ResourceUsage& input) {
  if (input.limits) {
    settings_.memory_high_watermark_bytes = input.limits->memory_high_watermark_bytes;
    settings_.disk_free_limit_bytes = input.limits->disk_free_limit_bytes;
    const std::uint64_t used = input.memory_used_bytes;
    settings_.follow_memory(used - std::min(used, input.message_bytes),
                            std::max(used, settings_.memory_high_watermark_bytes) - used);
    wal_tracker_.free_spare_buffers();
    shard_sender_.windows().on_thresholds_changed();
    publishers_.set_limit(settings_.thresholds.history_bytes);
  }
  flow_.alarms().check(input, settings_.memory_high_watermark_bytes, settings_.disk_free_limit_bytes);
  queries_.record_usage(input, sessions_.counts().interval());
  control_->report_space(queues_.measure_sizes(), room_for_replicas(input.disk_free_bytes, settings_));
  flow_.update_alarms();
  flow_.check_paused_publishers();
  sessions_.relieve_memory({input.memory_used_bytes, settings_.memory_high_watermark_bytes});
}

void Shard::on(RunQuery& input) {
  if (input.query.kind == manage::QueryKind::empty_queues && !replica_.queues_run())
    queries_.list_empty_on_disk(input.query_id, catalog(), settings_);
  else
    queries_.start(input, catalog(), queues_, sessions_, now_);
}

void Shard::on(Shutdown&) {
  is_stopping_ = true;
  // An orderly stop shows the next process that no write is missing, so its elections wait less. That would be wrong
  // for a replica that this process has recovered after a crash, and has not verified.
  if (wal_tracker_.has_stopped_in_order() || (replica_.queues_run() && !has_unverified_member(queues_, catalog())))
    store_scheduler_.stop();
  queues_.transfer_all(now_, host_effects());
  control_->on_shutdown();
  sessions_.close_all(kShutdownReason);
}

void Shard::on(WalDurable& input) {
  for (ByteBuffer& buffer : input.buffers) wal_tracker_.return_buffer(std::move(buffer));
  wal_tracker_.set_disk_latency(input.latency_us);
  wal_tracker_.on_durable(input.write, pending_.session_events);
  queues_.on_wal_durable(host_effects());
  control_->on_wal_durable();
  flow_.check_paused_publishers();
}

void Shard::on(WalHealth& input) {
  flow_.alarms().causes.wal = !input.writable;
  control_->warn_once(input.writable ? "wal: writes succeed again" : input.error);
  flow_.update_alarms();
  control_->on_storage_health();
}

void Shard::on(StoreJobDone& input) {
  if (input.error && !store_scheduler_.is_failing()) pending_.warn(input.error->message);
  wal_tracker_.release_before(store_scheduler_.on_job_done(std::move(input), now_));
  if (wal_tracker_.has_direct_writes() && !store_scheduler_.is_failing()) {
    wal_tracker_.on_stored(pending_.session_events);
    queues_.on_wal_durable(host_effects());
  }
  flow_.update_alarms();
  control_->on_storage_health();
  flow_.check_paused_publishers();
}

void Shard::on(ChunkReply& input) {
  queues_.dead_letters().on_read_ended(input.load.queue.id);
  const broker::ChunkRequest& load = input.load;
  const bool damaged = input.error && input.error->kind == persist::IoErrorKind::corrupt;
  if (input.error && !load.is<broker::ForReplay>() && repairs_.on_damaged(input)) return;
  if (load.is<broker::ForScrub>()) return scrubber_.on_chunk_loaded(input, now_.instant_ms);
  if (input.error && !damaged) return store_scheduler_.on_read_failed(load);
  if (load.is<broker::ForReread>() || load.is<broker::ForSupply>())
    return repairs_.on_chunk_loaded(input, now_, repair_effects());
  if (load.is<broker::ForScan>()) return queries_.messages().on_chunk_loaded(input, queues_);
  if (load.is<broker::ForReplay>()) return reconciler_.replay().on_chunk_loaded(load, input.messages);
  deliver_chunk(input);
}

void Shard::deliver_chunk(const ChunkReply& reply) {
  const std::uint32_t lost = queues_.on_chunk_loaded(reply, now_, host_effects());
  if (reply.error && lost != 0)
    pending_.log.push_back(loss_line(catalog().queue(reply.load.queue.id), lost, *reply.error));
}

// ---- the end of a step ----

void Shard::collect_effects(ShardEffects& effects) {
  if (control_->report_fatal_error(effects)) return;
  sessions_.collect_effects(effects);
  if (auto changed = sessions_.totals().count(catalog(), sessions_.connections()))
    control_->report_clients(*std::move(changed));
  collect_storage_effects(effects);
  shard_sender_.flush(catalog().revision(), pending_.held_batches.catalog_number(), effects);
  queries_.collect_results(catalog(), queues_, sessions_, now_, effects.query_results);
  control_->end_step(effects);
  queues_.removals().end_step(now_.instant_ms, pending_.log);
  pending_.add_log(queues_.take_log());
  pending_.add_log(queues_.deletions().take_log());
  for (const LogLine& line : pending_.log) queries_.timeline().add(line, now_);
  for (LogLine& line : std::exchange(pending_.log, {})) effects.log.push_back(std::move(line));
  effects.wake_at_ms = deadline();
}

// The next job may erase a chunk. A crash would then lose its messages, or leave their deduplication keys behind, if
// the WAL had not recorded the change by then. A WAL that cannot write is not awaited, because it may need the space
// that only the store can free.
bool Shard::must_store_wait() const { return wal_tracker_.holds_up_store() && !flow_.alarms().causes.wal; }

void Shard::collect_storage_effects(ShardEffects& effects) {
  if (!settings_.storage.enabled) return;
  if (!reconciler_.clocks().idle()) reconciler_.clocks().record(queues_, now_, host_effects().wal);
  effects.wal_needs_sync = wal_tracker_.needs_sync();
  effects.wal_awaited_items = wal_tracker_.awaited_items();
  if (std::optional<SplicedBytes> write = wal_tracker_.take_write()) effects.wal_writes.push_back(*std::move(write));
  std::vector<broker::ChunkRequest>& requests = store_scheduler_.chunk_requests();
  queues_.request_chunks(requests, store_scheduler_.is_paging() && queues_.paging().is_overfull());
  if (replica_.queues_run() && scrubber_.is_due(now_.instant_ms)) scrubber_.step(now_.instant_ms, requests);
  effects.loads.insert(effects.loads.end(), requests.begin(), requests.end());
  requests.clear();
  // Until the queues run, it is unknown which WAL segments they need.
  const bool may_commit = replica_.queues_run() && !must_store_wait();
  if (std::optional<StoreJob> job = may_commit ? store_scheduler_.next(now_) : std::nullopt)
    effects.jobs.push_back(*std::move(job));
  // An idle store means that nothing more can be paged out, so waiting would not help.
  queues_.pace_catch_ups(store_scheduler_.is_busy() && queues_.paging().is_overfull());
  effects.free_before_segment = wal_tracker_.take_released();
}

Instant Shard::deadline() const {
  const Instant now = now_.instant_ms;
  if (!sessions_.idle() || delivery_.interrupted() || queues_.has_background_work() || may_publish_waiting())
    return now;
  if ((queues_.has_later_work() || !pending_.inbound_replication.empty()) && may_queues_serve()) return now;
  const Instant store_deadline = must_store_wait() ? kNever : store_scheduler_.deadline(now);
  Instant next =
      std::min({timers_.next_ms(), store_deadline, reconciler_.change_deadline(), reconciler_.clocks().deadline(),
                order_barriers_.deadline(), shard_sender_.windows().deadline(now), queries_.deadline(now),
                sessions_.deadline(), resender_.deadline(), queues_.removals().deadline(),
                repairs_.idle() && queues_.has_open_repairs() ? now_.instant_ms : repairs_.deadline(),
                scrubber_.deadline(), control_->deadline()});
  if (may_queues_serve()) next = std::min(next, std::max(now, queues_.dead_letters().deadline()));
  if (!reconciler_.is_changing_generation())
    next = std::min(next, std::max(reconciler_.replay().deadline(), now + kReplayRetry_ms));
  return next;
}

}  // namespace warren::shard

template struct warren::OutOfLine<warren::shard::ShardInputVariant>;
