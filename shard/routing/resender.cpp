#include "shard/routing/resender.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/queue/move_timeouts.hpp"
#include "broker/session/checks/route_targets.hpp"

namespace warren::shard {
namespace {

// Whether this node owns a mirrored queue, and is about to continue without the other node of its pair, which has the
// mirror. What the queue accepts meanwhile cannot be confirmed, and would have to be enqueued again after the forced
// recovery (SenderTable::doubt_through).
bool awaits_partner(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId self) {
  return catalog.cluster_state().will_continue_alone && queue.owner == self && !queue.has_members() &&
         !queue.in_sync.empty() && !catalog.peer(queue.in_sync.front()).is_overdue;
}

}  // namespace

bool Resender::can_answer(const broker::QueueDefinition& queue) const {
  return broker::session::is_available(catalog_, queue.owner, self_.node) && !sender_.windows().stalled(queue.owner);
}

bool Resender::must_hold(const broker::QueueDefinition& queue) const {
  return !broker::session::is_available(catalog_, queue.owner, self_.node) && catalog_.is_awaited(queue);
}

const broker::QueueDefinition* Resender::find_target(QueueId id) const {
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (queue == nullptr || !catalog_.has_numbered_publishes(*queue)) return nullptr;
  return can_answer(*queue) || must_hold(*queue) ? queue : nullptr;
}

void Resender::on_unnumbered(QueueId id, Instant now) {
  if (Instant* sent_at = unnumbered_at_.find(id))
    *sent_at = now;
  else if (const broker::QueueDefinition* queue = catalog_.queue(id); queue != nullptr && can_answer(*queue))
    unnumbered_at_.insert(id, now);
}

bool Resender::has_unnumbered(QueueId queue, Instant now) const {
  const Instant* sent_at = unnumbered_at_.find(queue);
  return sent_at != nullptr && now < *sent_at + std::max(timeout_ms_, broker::timeouts::kDefaultWaitLimit_ms);
}

std::optional<ShardAddress> Resender::number(broker::Enqueue& publish, const broker::QueueDefinition& queue,
                                             Instant now) {
  const auto [id, is_new] = producer_ids_.insert(queue.ref.id, {});
  if (is_new) {
    do *id = ++last_producer_;
    while (!producers_.insert(*id, Producer{queue.ref, sender_.address_of(queue)}).second);
  }
  Producer& producer = *producers_.find(*id);
  if ((is_new && must_hold(queue)) || (awaits_partner(catalog_, queue, self_.node) && publish.wants_confirm())) {
    producer.is_held = true;
    start_timeout(producer, now);
  }
  kept_bytes_ += broker::waiting_publish_bytes(*publish.message);
  producer.kept.push_back({.message = std::move(publish.message),
                           .publisher = publish.publisher,
                           .channel = publish.channel,
                           .sequence = publish.sequence,
                           .first_sent_in = producer.is_held ? Epoch() : queue.ref.epoch,
                           .redelivered = publish.redelivered,
                           .origin = publish.origin,
                           .needs_wal = publish.needs_wal,
                           .route = publish.route});
  publish = numbered(*id, producer, producer.kept.size() - 1);
  return producer.is_held ? std::nullopt : std::optional(producer.owner);
}

broker::Enqueue Resender::numbered(ProducerId id, const Producer& producer, std::size_t index) const {
  return {.message = producer.kept[index].message,
          .publisher = {broker::session_id(broker::Service::resender), self_.node, self_.shard},
          .channel = broker::channel_of(id),
          .sequence = producer.first + index,
          .redelivered = producer.kept[index].redelivered,
          .origin = producer.kept[index].origin,
          .needs_wal = producer.kept[index].needs_wal,
          .route = producer.kept[index].route,
          .starts = index == 0,
          .is_awaited = producer.kept[index].sequence != 0};
}

// ---- answers ----

void Resender::on_reply(const broker::QueueEvent& event, Instant now) {
  if (const auto* confirmed = std::get_if<broker::PublishConfirmed>(&event))
    return answer(producer_of(confirmed->channel), confirmed->first, confirmed->last, true);
  if (const auto* rejected = std::get_if<broker::PublishRejected>(&event))
    return answer(producer_of(rejected->channel), rejected->first, rejected->last, false);
  // It is not known yet where to send them. If the catalog does not say so in time, they are rejected.
  if (const auto* request = std::get_if<broker::ResendRequested>(&event))
    if (Producer* producer = producers_.find(request->producer)) start_timeout(*producer, now);
}

void Resender::answer(ProducerId id, std::uint64_t first, std::uint64_t last, bool is_confirmed) {
  Producer* producer = producers_.find(id);
  if (producer == nullptr) return;
  last = std::min(last, producer->first + producer->kept.size() - 1);
  for (std::uint64_t number = std::max(first, producer->first); number <= last; ++number) {
    KeptPublish& publish = producer->kept[number - producer->first];
    if (std::exchange(publish.is_answered, true)) continue;
    if (publish.sequence != 0 && is_confirmed) answer_publisher<broker::PublishConfirmed>(publish);
    if (publish.sequence != 0 && !is_confirmed) answer_publisher<broker::PublishRejected>(publish);
  }
  if (is_confirmed) unnumbered_at_.erase(producer->queue.id);
  has_freed_ |= kept_bytes_ > sender_.windows().thresholds().resender_bytes();
  for (; !producer->kept.empty() && producer->kept.front().is_answered; ++producer->first) {
    kept_bytes_ -= broker::waiting_publish_bytes(*producer->kept.pop_front().message);
    producer->expires_at = kNever;
  }
  if (!producer->kept.empty()) return;
  producer_ids_.erase(producer->queue.id);
  producers_.erase(id);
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
std::vector<Resender::ProducerId> Resender::producers_where(const Wanted& wanted) const {
  std::vector<ProducerId> found;
  producers_.for_each([&](ProducerId id, const Producer& producer) {
    if (wanted(producer)) found.push_back(id);
  });
  return found;
}

void Resender::on_owner_changed(QueueId id, Instant now) {
  const ProducerId* producer = producer_ids_.find(id);
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (producer != nullptr && (queue == nullptr || queue->ref != producers_.find(*producer)->queue))
    resend(*producer, now);
}

void Resender::on_peer_lost(NodeId node, Instant now) {
  for (const ProducerId id : producers_where([node](const Producer& producer) { return producer.owner.node == node; }))
    resend(id, now);
}

void Resender::review_held(Instant now) {
  for (const ProducerId id : producers_where([](const Producer& producer) { return producer.is_held; }))
    resend(id, now);
}

void Resender::on_deleted(QueueId queue) {
  unnumbered_at_.erase(queue);
  const ProducerId* id = producer_ids_.find(queue);
  if (id != nullptr && producers_.find(*id)->is_held) reject_producer(*id);
}

void Resender::resend(ProducerId id, Instant now) {
  Producer& producer = *producers_.find(id);
  const broker::QueueDefinition* queue = catalog_.queue(producer.queue.id);
  // An owner that is available again but not reachable is a new process, which will serve only in a new epoch.
  const bool stays_held = producer.is_held && queue != nullptr && queue->owner != self_.node &&
                          !catalog_.node_reachable(queue->owner) && catalog_.is_awaited(*queue);
  producer.is_held =
      stays_held ||
      (queue != nullptr && (must_hold(*queue) || (producer.is_held && awaits_partner(catalog_, *queue, self_.node))));
  if (producer.is_held) return start_timeout(producer, now);
  if (queue == nullptr || !can_answer(*queue)) return reject_producer(id);
  producer.queue = queue->ref;
  producer.owner = sender_.address_of(*queue);
  for (std::size_t index = 0; index < producer.kept.size(); ++index) {
    broker::Enqueue publish = numbered(id, producer, index);
    Epoch& first_sent_in = producer.kept[index].first_sent_in;
    publish.repeats_from = first_sent_in;
    // The former owner may have it, and deliver it on the other side of a partition.
    publish.redelivered |= first_sent_in && first_sent_in <= queue->history->last_split_epoch;
    if (!first_sent_in) first_sent_in = queue->ref.epoch;
    if (sender_.is_local(producer.owner))
      pending_.requeued_commands.push_back({producer.queue, std::move(publish)});
    else
      sender_.send(producer.owner, broker::AddressedCommand{producer.queue, std::move(publish)});
  }
  start_timeout(producer, now);
}

// Only an answer ends the timeout, so a link that is reset again and again does not hold publishers for ever.
void Resender::start_timeout(Producer& producer, Instant now) {
  producer.expires_at = std::min(producer.expires_at, now + timeout_ms_);
  deadline_ = std::min(deadline_, producer.expires_at);
}

std::uint64_t Resender::Producer::unconfirmed() const {
  std::uint64_t count = 0;
  for (std::size_t index = 0; index < kept.size(); ++index)
    if (!kept[index].is_answered && kept[index].sequence == 0) ++count;
  return count;
}

std::uint64_t Resender::unconfirmed() const {
  std::uint64_t count = 0;
  producers_.for_each([&count](ProducerId, const Producer& producer) { count += producer.unconfirmed(); });
  return count;
}

void Resender::reject_producer(ProducerId id) {
  const Producer& producer = *producers_.find(id);
  const std::uint64_t unconfirmed = producer.unconfirmed();
  if (unconfirmed != 0) removals_.record(broker::RemovalReason::queue_unavailable, producer.queue.id, unconfirmed);
  answer(id, 0, ~std::uint64_t{0}, false);
}

void Resender::reject(QueueId queue) {
  if (const ProducerId* producer = producer_ids_.find(queue)) reject_producer(*producer);
}

void Resender::on_generation_discarded() {
  const auto is_republished = [this](const Producer& producer) {
    const broker::QueueDefinition* queue = catalog_.queue(producer.queue.id);
    return queue == nullptr || !queue->has_members();
  };
  for (const ProducerId id : producers_where(is_republished)) reject_producer(id);
}

bool Resender::reject_expired(Instant now) {
  if (now < deadline_) return false;
  for (const ProducerId id : producers_where([now](const Producer& producer) { return producer.expires_at <= now; }))
    reject_producer(id);
  deadline_ = kNever;
  producers_.for_each(
      [this](ProducerId, const Producer& producer) { deadline_ = std::min(deadline_, producer.expires_at); });
  return true;
}

}  // namespace warren::shard
