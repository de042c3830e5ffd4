// Routes messages: batches from other shards and nodes, and everything that this shard sends.
#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <variant>

#include "broker/queue/undeliverable.hpp"
#include "shard/shard.hpp"

namespace warren::shard {
namespace {

// Null: the command is another one, or a publish of the broker itself.
broker::Enqueue* client_publish(broker::AddressedCommand& addressed) {
  auto* publish = std::get_if<broker::Enqueue>(&addressed.command);
  return publish != nullptr && broker::is_client(publish->publisher.id) ? publish : nullptr;
}

}  // namespace

// ---- received batches ----

void Shard::on(BatchReceived& input) {
  control_->on_batch(input.batch);
  on_batch({settings_.identity.self, input.batch.from}, input.batch);
}

void Shard::on_batch(ShardAddress from, ShardBatch& batch) {
  shard_sender_.on_credit(from, batch.credit_bytes);
  pending_.held_batches.receive(from, batch, catalog(), accept_batches());
  release_held_batches();
  flow_.check_paused_publishers();
}

// ---- routing ----

bool Shard::may_queues_serve() const {
  return replica_.queues_run() && !replica_.lists_former_process() && !control_->may_have_lost_queues();
}

bool Shard::route_all() {
  const bool may_serve = may_queues_serve();
  if (may_serve) {
    shard_sender_.return_credit();
    for (auto& [from, message] : std::exchange(pending_.inbound_replication, {}))
      if (!repairs_.on_replication(from, message, now_, repair_effects()))
        queues_.on_replication(from, message, now_, host_effects());
  }
  repair_chunks();
  for (const ChunkReply& reply : queues_.take_released_chunks()) deliver_chunk(reply);
  replay_divergent(may_serve);
  sessions_.end_sender();
  if (!deferred_consumers_.idle() && may_serve && !delivery_.interrupted()) resume_deferred_consumer();
  const bool for_queues = may_serve && !delivery_.interrupted() && (pending_.has_commands() || queues_.has_work());
  if (!for_queues && pending_.session_events.empty() && pending_.session_messages.empty() &&
      pending_.proposals.empty() && pending_.history.empty())
    return false;
  if (for_queues) deliver_queue_commands();
  // Must come before proposals: a binding made after a publish gets the published message from the history.
  if (!pending_.history.empty()) store_history();
  deliver_session_events();
  forwarder_.deliver_session_messages();
  for (const broker::DeletionResult& result : std::exchange(pending_.deletion_results, {}))
    queues_.on_deletion_result(result, host_effects());
  for (broker::CatalogProposal& proposal : std::exchange(pending_.proposals, {}))
    if (!queues_.postpone(proposal, now_, host_effects())) control_->propose(std::move(proposal));
  return true;
}

// The queue gets the command in this round, so the next consumer resumes only if the session still has room.
void Shard::resume_deferred_consumer() {
  const auto is_backlogged = [this](const SessionRef& session) {
    return shard_sender_.is_local({session.node, session.shard}) ? sessions_.is_backlogged(session.id)
                                                                 : shard_sender_.is_backlogged(session);
  };
  while (const auto consumer = deferred_consumers_.take_resumed(is_backlogged))
    if (const broker::QueueDefinition* queue = catalog().queue(consumer->queue); queue && queues_.has(consumer->queue))
      return pending_.queue_commands.push_back({queue->ref, broker::WindowUpdate{consumer->handle, 0}});
}

void Shard::deliver_queue_commands() {
  const auto deliver = [this](std::span<broker::AddressedCommand> commands) { deliver_or_forward(commands); };
  delivery_.run(pending_.requeued_commands, deliver);
  if (!delivery_.interrupted()) {  // a publisher's newer messages must not overtake its returned ones
    delivery_.run(pending_.queue_commands, deliver);
    if (delivery_.interrupted()) delivery_.refill(settings_.step_units);  // neither list delays the other
    delivery_.run(pending_.outgoing_commands, [this, is_alone = catalog().node_count() <= 1](auto commands) {
      if (flow_.has_unhealthy_disks()) flow_.block_for_disks(commands);
      if (!order_barriers_.idle()) return deliver_behind_barriers(commands);
      if (is_alone && resender_.idle()) return deliver_or_forward(commands);
      deliver_outgoing(commands);
    });
  }
  sessions_.on_commands_taken();
  queues_.end_batch(now_, rng_, host_effects());
  forwarder_.send_replication();
  sessions_.pause_publishers(flow_.is_congested());
}

void Shard::deliver_behind_barriers(std::span<broker::AddressedCommand> commands) {
  const QueueId queue = commands.front().to.id;
  for (broker::AddressedCommand& command : commands) {
    const broker::Enqueue* publish = client_publish(command);
    const SessionRef publisher = publish == nullptr ? SessionRef{} : publish->publisher;
    const std::int64_t bytes = publish == nullptr ? 0 : broker::waiting_publish_bytes(*publish->message);
    if (order_barriers_.hold(command))
      flow_.pause_if_full(publisher, queue, bytes);
    else
      deliver_outgoing({&command, 1});
  }
}

void Shard::deliver_outgoing(std::span<broker::AddressedCommand> commands) {
  const QueueId id = commands.front().to.id;
  const broker::QueueDefinition* queue = resender_.find_target(id);
  if (queue == nullptr) {
    if (std::ranges::any_of(commands, client_publish)) resender_.on_unnumbered(id, now_.instant_ms);
    return deliver_or_forward(commands);
  }
  // In the usual case, a queue of this shard gets all commands in one call.
  const bool is_one_call =
      commands.front().to == queue->ref && queues_.has(id) && queue->owner == settings_.identity.self;
  std::size_t admitted = 0;  // the commands for that call, which omits held publishes
  for (broker::AddressedCommand& command : commands) {
    broker::Enqueue* publish = client_publish(command);
    if (publish != nullptr) {
      const SessionRef publisher = publish->publisher;
      const std::optional<ShardAddress> owner = resender_.number(*publish, *queue, now_.instant_ms);
      command.to = queue->ref;
      if (shard_sender_.full() || resender_.is_full(id))
        flow_.pause_if_full(publisher, id, broker::waiting_publish_bytes(*publish->message));
      if (!owner) continue;
      if (!shard_sender_.is_local(*owner)) {
        shard_sender_.send(*owner, std::move(command));
        continue;
      }
    }
    if (!is_one_call)
      deliver_or_forward({&command, 1});
    else if (broker::AddressedCommand& place = commands[admitted++]; &place != &command)
      place = std::move(command);
  }
  if (admitted != 0) deliver_or_forward(commands.first(admitted));
}

void Shard::deliver_or_forward(std::span<broker::AddressedCommand> commands) {
  if (!shard_sender_.windows().stalled().empty()) [[unlikely]] {
    if (commands.size() > 1) {
      for (broker::AddressedCommand& command : commands) deliver_or_forward({&command, 1});
      return;
    }
    if (flow_.reject_if_stalled(commands.front())) return;
  }
  if (queues_.step(commands, now_, host_effects())) return;
  for (broker::AddressedCommand& command : commands) forwarder_.forward(command);
}

void Shard::deliver_session_events() {
  pending_.current_events.swap(pending_.session_events);
  for (broker::AddressedEvent& addressed : pending_.current_events) {
    const ShardAddress to{addressed.to.node, addressed.to.shard};
    // The session may be one of this node's former process, which had more shards.
    const bool is_gone =
        to.node == settings_.identity.self ? to.shard >= settings_.shards : !catalog().node_available(to.node);
    if (is_gone) {
      const auto* dead = std::get_if<broker::Delivery>(&addressed.event);
      if (addressed.to.id == broker::kDeadLetterSession && dead != nullptr)
        queues_.dead_letters().on_replicated(*dead);
      else
        broker::reply_undeliverable(addressed.event, addressed.to, pending_.queue_commands);
    } else if (!shard_sender_.is_local(to)) {
      const SessionRef session = addressed.to;
      if (shard_sender_.send(to, std::move(addressed))) deferred_consumers_.set_backlogged(session);
    } else if (const std::optional<broker::Service> service = broker::service_of(addressed.to.id)) {
      deliver_to_service(*service, addressed.event);
    } else if (!sessions_.deliver(addressed.to.id, addressed.event)) {
      broker::reply_undeliverable(addressed.event, addressed.to, pending_.queue_commands);
    } else if (sessions_.is_backlogged(addressed.to.id)) [[unlikely]] {
      deferred_consumers_.set_backlogged(addressed.to);
    }
  }
  pending_.current_events.clear();
}

void Shard::deliver_to_service(broker::Service service, const broker::QueueEvent& event) {
  using enum broker::Service;
  switch (service) {
    case resender: resender_.on_reply(event, now_.instant_ms); return flow_.check_paused_publishers();
    case stream_commits:
      if (const auto* commit = std::get_if<broker::StreamCommitted>(&event)) queues_.on_stream_committed(*commit, now_);
      return;
    case order_barriers:
      if (const auto* passed = std::get_if<broker::BarrierPassed>(&event))
        order_barriers_.on_reply(*passed, catalog().queue(passed->queue.id) != nullptr);
      return release_barriers();
    case divergent_replay: return reconciler_.replay().on_reply(event, now_.instant_ms);
    case message_jobs: return queries_.messages().on_reply(event);
    case dead_letters: return queues_.dead_letters().on_reply(event);
  }
}

void Shard::store_history() {
  for (broker::HistoryMessage& message : std::exchange(pending_.history, {}))
    control_->store_history(std::move(message));
  sessions_.pause_publishers(flow_.is_congested());
}

void Shard::repair_chunks() {
  if (!repairs_.idle()) {
    repairs_.step(now_, repair_effects());
    for (const ChunkReply& reply : repairs_.take_replies()) deliver_chunk(reply);
  }
  if (!repairs_.idle() || queues_.has_open_repairs()) queues_.set_open_repairs(repairs_.open_repairs());
  // Answers to other nodes do not wait for work of the queues here.
  if (!pending_.outbound_replication.empty()) forwarder_.send_replication();
}

void Shard::replay_divergent(bool may_publish) {
  DivergentReplay& replay = reconciler_.replay();
  if (replay.deadline() <= now_.instant_ms && may_publish && !reconciler_.is_changing_generation() &&
      !flow_.is_congested() && !shard_sender_.full())
    replay.step(now_, pending_.outgoing_commands, host_effects());
  if (!replay.has_results(wal_tracker_.durable_write())) [[likely]]
    return;
  DivergentReplay::Results results = replay.take_results(wal_tracker_.durable_write());
  pending_.add_log(std::move(results.log), LogLevel::warning, LogCategory::queue);
  for (cluster::DivergentReplayed& ended : results.finished)
    publishers_.events().emit(std::move(ended), settings_.identity.name, now_);
  control_->report_replayed(std::move(results.obsolete_keys));
}

void Shard::send_probe(const OrderBarriers::Probe& probe) {
  if (!catalog().node_running(probe.route.node) && !catalog().node_available(probe.route.node)) return;
  const broker::Barrier barrier{address_of(broker::Service::order_barriers)};
  shard_sender_.send(probe.route, broker::AddressedCommand{probe.queue, barrier});
}

void Shard::release_barriers() {
  for (const broker::RouteAbandoned& route : order_barriers_.take_abandoned()) sessions_.notify(route);
  for (const QueueId queue : order_barriers_.take_resendable()) resender_.on_owner_changed(queue, now_.instant_ms);
  std::vector<broker::AddressedCommand> released = order_barriers_.take_released();
  sessions_.on_commands_inserted(released.size());
  pending_.outgoing_commands.insert(pending_.outgoing_commands.begin(), std::make_move_iterator(released.begin()),
                                    std::make_move_iterator(released.end()));
  if (!released.empty()) flow_.resume_publishers();
}

}  // namespace warren::shard
