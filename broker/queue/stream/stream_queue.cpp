#include "broker/queue/stream/stream_queue.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "amqp/properties.hpp"
#include "base/hash.hpp"
#include "broker/queue/undeliverable.hpp"

namespace warren::broker {
namespace {

// Differs between the owners of a stream, and between the processes of one.
std::uint64_t owner_nonce(QueueRef ref, const Now& now) {
  return hash_number(hash_number(ref.epoch.value) + static_cast<std::uint64_t>(now.wall_ms()));
}

// A stream stores no state per message, so a possible duplicate carries its flag in a header.
MessageRef with_redelivered_header(MessageRef message) {
  Result<amqp::Properties, amqp::DecodeError> properties = amqp::decode_properties(message->properties());
  if (!properties) return message;
  properties->has_headers = true;
  properties->headers.set("x-redelivered", true);
  ByteBuffer encoded;
  amqp::encode_properties(*properties, encoded);
  return derive_message(message->exchange(), message->routing_key(), encoded.view(), *message, message->traits());
}

}  // namespace

StreamQueue::StreamQueue(QueueRef ref, const QueueSettings& settings, const Now& now)
    : log_(ref, settings), commits_(owner_nonce(ref, now)), retention_(settings, now), deadline_(now.instant_ms) {}

void StreamQueue::step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) {
  for (AddressedCommand& addressed : commands)
    if (auto* enqueue = std::get_if<Enqueue>(&addressed.command))
      append(*enqueue, now, effects);
    else
      on_request(addressed.command, now, effects);
}

void StreamQueue::append(Enqueue& enqueue, const Now& now, QueueEffects& effects) {
  if (log_.ref().epoch > kLastEpochWithPositions) return confirms_.reject(enqueue);
  if (enqueue.is_numbered() && !confirms_.admit(enqueue, log_.track_senders(), log_.ref(), log_.is_durable(), effects))
    return;
  // A duplicate would stay in the stream. A publisher without confirms would not learn of a nack, and lose its message.
  if (enqueue.may_be_duplicate && enqueue.wants_confirm()) {
    log_.track_senders().on_rejected(enqueue);
    return confirms_.reject(enqueue);
  }
  confirms_.accept(enqueue, log_.is_recorded());
  effects.count(&MessageCounts::publish);
  if (enqueue.redelivered) enqueue.message = with_redelivered_header(std::move(enqueue.message));
  log_.append(std::move(enqueue.message), wal_bypass_for(enqueue), now, effects);
  retention_.on_appended(now);
}

void StreamQueue::on_request(QueueCommand& command, const Now& now, QueueEffects& effects) {
  if (const auto* ack = std::get_if<Ack>(&command)) return readers(now, effects).on(*ack, effects);
  if (const auto* update = std::get_if<WindowUpdate>(&command)) return readers(now, effects).on(*update);
  if (const auto* consume = std::get_if<Consume>(&command)) return readers(now, effects).add(*consume, now, effects);
  const QueueRef ref = log_.ref();
  if (const auto* cancel = std::get_if<Cancel>(&command)) {
    readers(now, effects).on(*cancel);
    return effects.events.push_back({cancel->session, CancelOk{ref, cancel->channel, cancel->consumer}});
  }
  const auto count = static_cast<std::uint32_t>(std::min<std::uint64_t>(depth().ready, UINT32_MAX));
  if (const auto* inspect = std::get_if<Inspect>(&command))
    return effects.events.push_back(
        {inspect->session, InspectReply{ref, inspect->channel, count, static_cast<std::uint32_t>(reader_count())}});
  if (const auto* barrier = std::get_if<Barrier>(&command))
    return effects.events.push_back({barrier->session, BarrierPassed{ref}});
  // RabbitMQ ignores the conditions, and so deletes what the client wanted to keep.
  if (const auto* request = std::get_if<Delete>(&command)) {
    using Status = DeleteReply::DeleteStatus;
    const bool is_in_use = request->if_unused && reader_count() != 0;
    if (!is_in_use && !(request->if_empty && count != 0)) return effects.accept_deletion(ref, *request, count);
    return effects.events.push_back(
        {request->session, DeleteReply{ref, request->channel, is_in_use ? Status::in_use : Status::not_empty, count}});
  }
  // Sessions refuse the other requests themselves.
  reply_undeliverable(ref, command, effects.events);
}

StreamReaders& StreamQueue::readers(const Now& now, QueueEffects& effects) {
  if (readers_ == nullptr)
    readers_ = std::make_unique<StreamReaders>(log_, effects.streams->cache,
                                               static_cast<std::uint32_t>(owner_nonce(log_.ref(), now)));
  return *readers_;
}

void StreamQueue::on_committed(const StreamCommitted& commit, const Now& now) {
  commits_.on_reply(commit, log_, now);
  retention_.on_committed(now);
}

void StreamQueue::end_batch(const Now& now, QueueEffects& effects) {
  const bool serves = effects.majority != Majority::lost;
  log_.set_cache(reader_count() == 0 ? nullptr : &effects.streams->cache, now);
  if (serves && readers_ != nullptr) readers_->serve(commits_.is_established(), now, effects);
  if (serves && commits_.has_removed(log_)) {
    const Offset first = log_.offsets().first();
    retention_.apply(log_, now);
    effects.record_removal(RemovalReason::retention, log_.ref().id, log_.offsets().first() - first);
  }
  // Before the confirms: a client that has one finds its message committed. A candidate must not store its offsets
  // yet: they leave no room for messages that it has lost, and may still get back.
  if (effects.phase != QueuePhase::candidate) commits_.end_batch(log_, now, effects);
  confirms_.flush(effects);
  log_.flush(effects);
  deadline_ = std::min(commits_.deadline(), serves && commits_.has_removed(log_) ? retention_.deadline() : kNever);
  if (!serves || readers_ == nullptr || !readers_->has_work()) return;
  if (effects.streams->work.spent())
    effects.streams->interrupted.add(log_.ref().id);
  else
    deadline_ = now.instant_ms;
}

void StreamQueue::apply_settings(const QueueSettings& settings, const Now&, QueueEffects&) {
  log_.apply_settings(settings);
  retention_.apply_settings(settings);
}

void StreamQueue::on_deleted(QueueEffects& effects) {
  if (readers_ != nullptr) std::exchange(readers_, nullptr)->cancel_all(effects);
  log_.clear(effects);
  confirms_.flush(effects);
}

bool StreamQueue::on_node_down(NodeId node, const Now&, QueueEffects&, bool) {
  confirms_.drop_node(node);
  return readers_ != nullptr && readers_->remove_node(node);
}

bool StreamQueue::take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool) {
  if (readers_ != nullptr) readers_->take_chunk_requests(bytes_ahead, loads);
  return false;
}

// Readers skip what a corrupt chunk lacks. It stays in the index, because a removal would reach the intact mirrors.
std::uint32_t StreamQueue::on_chunk_loaded(Priority priority, Position chunk,
                                           const std::vector<StoredMessage>& messages, const Now&,
                                           QueueEffects& effects) {
  if (readers_ == nullptr || !readers_->on_chunk_loaded(chunk, messages)) return 0;
  effects.count_disk_reads(messages.size());
  const std::size_t live = log_.chunks()->live_count(priority, chunk);
  return static_cast<std::uint32_t>(live - std::min(live, messages.size()));
}

bool StreamQueue::visit_ready(Priority, Position after, ReadyVisitor& visitor) const {
  return log_.visit(std::max(after + 1, log_.first_readable()), log_.readable_end(), [&](const LogPiece& piece) {
    return piece.chunk == nullptr ? visitor.on_message(*piece.queued) : visitor.on_paged(piece.first, piece.range);
  });
}

QueueStats StreamQueue::stats() const {
  return {.ready = depth().ready,
          .consumers = reader_count(),
          .ready_body_bytes = log_.body_bytes(),
          .footprint_bytes = sizeof(StreamQueue) + log_.heap_bytes() + confirms_.heap_bytes() +
                             (readers_ == nullptr ? 0 : readers_->heap_bytes())};
}

MessageBreakdown StreamQueue::breakdown() const {
  return {.ready_in_memory = std::min<std::uint64_t>(log_.messages_in_memory(), depth().ready),
          .persistent = log_.is_durable() ? depth().ready : 0};
}

WaitingMessages StreamQueue::waiting(const Now& now) const {
  WaitingMessages found;
  if (readers_ == nullptr) return found;
  log_.visit(readers_->slowest(), log_.readable_end(), [&](const LogPiece& piece) {
    found.oldest_age_s = std::max<std::int64_t>(now.wall_ms() - piece.arrival(now), 0) / 1000;
    return false;
  });
  return found;
}

void StreamQueue::check_invariants() const {
  log_.check_invariants();
  commits_.check_invariants(log_);
  if (readers_ != nullptr) readers_->check_invariants();
}

}  // namespace warren::broker
