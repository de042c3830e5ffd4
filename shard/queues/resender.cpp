#include "shard/queues/resender.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/session/checks/route_targets.hpp"

namespace warren::shard {

bool Resender::can_answer(const broker::QueueDefinition& queue) const {
  return broker::session::is_available(catalog_, queue.owner, self_.node) && !sender_.windows().stalled(queue.owner);
}

const broker::QueueDefinition* Resender::find_target(QueueId id) const {
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (queue == nullptr || !broker::session::has_numbered_publishes(*queue)) return nullptr;
  return can_answer(*queue) && (queue->owner != self_.node || stream_of_.contains(id)) ? queue : nullptr;
}

ShardAddress Resender::number(broker::Enqueue& publish, const broker::QueueDefinition& queue) {
  const auto [id, is_new] = stream_of_.insert(queue.ref.id, {});
  if (is_new) {
    do *id = ++last_stream_;
    while (!streams_.insert(*id, Stream{queue.ref, sender_.address_of(queue)}).second);
  }
  Stream& stream = *streams_.find(*id);
  const std::int64_t bytes = broker::delivery_window_bytes(*publish.message);
  stream.bytes += bytes;
  sender_.windows().add_kept(stream.owner, bytes);
  stream.kept.push_back({.message = std::move(publish.message),
                         .publisher = publish.publisher,
                         .channel = publish.channel,
                         .sequence = publish.sequence,
                         .first_sent_in = queue.ref.epoch,
                         .redelivered = publish.redelivered,
                         .is_migrated = publish.is_migrated});
  publish = numbered(*id, stream, stream.kept.size() - 1);
  return stream.owner;
}

broker::Enqueue Resender::numbered(StreamId id, const Stream& stream, std::size_t index) const {
  return {.message = stream.kept[index].message,
          .publisher = {broker::kResenderSession, self_.node, self_.shard},
          .channel = {id, 0},
          .sequence = stream.first + index,
          .redelivered = stream.kept[index].redelivered,
          .is_migrated = stream.kept[index].is_migrated,
          .starts = index == 0,
          .is_awaited = stream.kept[index].sequence != 0};
}

// ---- answers ----

void Resender::on_reply(const broker::QueueEvent& event, Instant now) {
  if (const auto* confirmed = std::get_if<broker::PublishConfirmed>(&event))
    return answer(confirmed->channel.generation, confirmed->first, confirmed->last, true);
  const auto* rejected = std::get_if<broker::PublishRejected>(&event);
  if (rejected == nullptr) return;
  if (rejected->last != 0) return answer(rejected->channel.generation, rejected->first, rejected->last, false);
  if (Stream* stream = streams_.find(rejected->channel.generation)) start_timeout(*stream, now);
}

void Resender::answer(StreamId id, std::uint64_t first, std::uint64_t last, bool is_confirmed) {
  Stream* stream = streams_.find(id);
  if (stream == nullptr) return;
  last = std::min(last, stream->first + stream->kept.size() - 1);
  for (std::uint64_t number = std::max(first, stream->first); number <= last; ++number) {
    KeptPublish& publish = stream->kept[number - stream->first];
    if (publish.sequence != 0)
      is_confirmed ? answer_publisher<broker::PublishConfirmed>(publish)
                   : answer_publisher<broker::PublishRejected>(publish);
    publish.sequence = 0;
    publish.is_answered = true;
  }
  std::int64_t freed_bytes = 0;
  for (; !stream->kept.empty() && stream->kept.front().is_answered; ++stream->first) {
    freed_bytes += broker::delivery_window_bytes(*stream->kept.pop_front().message);
    stream->expires_at = kNever;
  }
  stream->bytes -= freed_bytes;
  sender_.windows().add_kept(stream->owner, -freed_bytes);
  if (!stream->kept.empty()) return;
  stream_of_.erase(stream->queue.id);
  streams_.erase(id);
}

// One event covers consecutive publishes of a channel.
template <class Answer>
void Resender::answer_publisher(const KeptPublish& publish) {
  std::vector<broker::AddressedEvent>& events = pending_.session_events;
  Answer* run =
      events.empty() || events.back().to != publish.publisher ? nullptr : std::get_if<Answer>(&events.back().event);
  if (run != nullptr && run->channel == publish.channel && run->last + 1 == publish.sequence)
    ++run->last;
  else
    events.push_back({publish.publisher, Answer{publish.channel, publish.sequence, publish.sequence}});
}

// ---- failures ----

template <class Wanted>
std::vector<Resender::StreamId> Resender::streams_where(const Wanted& wanted) const {
  std::vector<StreamId> found;
  streams_.for_each([&](StreamId id, const Stream& stream) {
    if (wanted(stream)) found.push_back(id);
  });
  return found;
}

void Resender::on_owner_changed(QueueId id, Instant now) {
  const StreamId* stream = stream_of_.find(id);
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (stream != nullptr && (queue == nullptr || queue->ref != streams_.find(*stream)->queue)) resend(*stream, now);
}

void Resender::on_peer_lost(NodeId node, Instant now) {
  for (const StreamId id : streams_where([node](const Stream& stream) { return stream.owner.node == node; }))
    resend(id, now);
}

void Resender::resend(StreamId id, Instant now) {
  Stream& stream = *streams_.find(id);
  const broker::QueueDefinition* queue = catalog_.queue(stream.queue.id);
  if (queue == nullptr || !can_answer(*queue)) return reject_stream(id);
  sender_.windows().add_kept(stream.owner, -stream.bytes);
  stream.queue = queue->ref;
  stream.owner = sender_.address_of(*queue);
  sender_.windows().add_kept(stream.owner, stream.bytes);
  for (std::size_t index = 0; index < stream.kept.size(); ++index) {
    broker::Enqueue publish = numbered(id, stream, index);
    publish.repeats_from = stream.kept[index].first_sent_in;
    // The former owner may have it, and deliver it on the other side of a partition.
    publish.redelivered |= publish.repeats_from <= queue->history->contested;
    if (sender_.is_local(stream.owner))
      pending_.requeued_commands.push_back({stream.queue, std::move(publish)});
    else
      sender_.send(stream.owner, broker::AddressedCommand{stream.queue, std::move(publish)});
  }
  start_timeout(stream, now);
}

// Only an answer ends the timeout, so a link that is reset again and again does not hold publishers for ever.
void Resender::start_timeout(Stream& stream, Instant now) {
  stream.expires_at = std::min(stream.expires_at, now + timeout_ms_);
  deadline_ = std::min(deadline_, stream.expires_at);
}

void Resender::reject(QueueId queue) {
  if (const StreamId* stream = stream_of_.find(queue)) reject_stream(*stream);
}

void Resender::reject_all() {
  for (const StreamId id : streams_where([](const Stream&) { return true; })) reject_stream(id);
}

bool Resender::reject_expired(Instant now) {
  if (now < deadline_) return false;
  for (const StreamId id : streams_where([now](const Stream& stream) { return stream.expires_at <= now; }))
    reject_stream(id);
  deadline_ = kNever;
  streams_.for_each([this](StreamId, const Stream& stream) { deadline_ = std::min(deadline_, stream.expires_at); });
  return true;
}

}  // namespace warren::shard
