#include "shard/routing/forwarder.hpp"

#include <utility>
#include <variant>

#include "broker/queue/undeliverable.hpp"

namespace warren::shard {

void Forwarder::forward(broker::AddressedCommand& addressed) {
  const broker::QueueDefinition* queue = catalog_.queue(addressed.to.id);
  auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  if (queue == nullptr) {
    if (enqueue != nullptr) return answer_for_missing_queue(addressed.to.id, *enqueue);
    return broker::reply_undeliverable(addressed.to, addressed.command, pending_.session_events);
  }
  // The resender sends it to the new owner itself.
  if (enqueue != nullptr && enqueue->is_numbered())
    return pending_.session_events.push_back(
        {enqueue->publisher, broker::ResendRequested{producer_of(enqueue->channel)}});
  if (enqueue != nullptr && catalog_.is_ending(*queue) && broker::is_client(enqueue->publisher.id)) {
    if (ending_.is_full()) {
      broker::refuse_publish(addressed.to.id, *enqueue, pending_.session_events, removals_);
      return;
    }
    if (const std::uint64_t sequence = enqueue->sequence; sequence != 0)
      pending_.session_events.push_back(
          {enqueue->publisher, broker::PublishConfirmed{enqueue->channel, sequence, sequence}});
    return ending_.keep(queue->ref.id, std::move(*enqueue));
  }
  // Neither credit nor the memory alarm holds back the broker's own publishes, such as dead letters.
  const bool is_surplus = sender_.full() && enqueue != nullptr && !broker::is_client(enqueue->publisher.id) &&
                          sender_.windows().is_flooded(queue->owner);
  if (is_surplus || (queue->owner != settings_.identity.self && !catalog_.node_available(queue->owner))) {
    if (enqueue == nullptr)
      return broker::reply_undeliverable(addressed.to, addressed.command, pending_.session_events);
    broker::refuse_publish(addressed.to.id, *enqueue, pending_.session_events, removals_);
    return;
  }
  const ShardAddress owner = sender_.address_of(*queue);
  const SessionRef publisher = enqueue == nullptr ? SessionRef{} : enqueue->publisher;
  const std::int64_t bytes = enqueue == nullptr ? 0 : broker::waiting_publish_bytes(*enqueue->message);
  sender_.send(owner, std::move(addressed));
  if (sender_.full() && sender_.windows().full(owner) && !sessions_.use_own_credit(publisher, bytes))
    sessions_.pause_publisher(publisher, owner);
}

void Forwarder::answer_for_missing_queue(QueueId queue, const broker::Enqueue& publish) {
  const bool is_confirmed = catalog_.explain_absence(publish.route) == broker::Absence::deleted_since;
  if (is_confirmed || !publish.wants_confirm()) removals_.record(broker::RemovalReason::queue_gone, queue);
  const std::uint64_t sequence = publish.sequence;
  if (sequence == 0) return;
  if (is_confirmed)
    pending_.session_events.push_back(
        {publish.publisher, broker::PublishConfirmed{publish.channel, sequence, sequence}});
  else
    pending_.session_events.push_back(
        {publish.publisher, broker::PublishRejected{publish.channel, sequence, sequence}});
}

void Forwarder::send_replication() {
  for (mirror::OutboundReplication& outbound : std::exchange(pending_.outbound_replication, {})) {
    const broker::QueueDefinition* queue = catalog_.queue(outbound.message.queue.id);
    if (queue == nullptr || (!catalog_.node_running(outbound.to) && !catalog_.node_available(outbound.to))) continue;
    if (outbound.to == settings_.identity.self)  // a merge reads its own chunks
      pending_.inbound_replication.emplace_back(outbound.to, std::move(outbound.message));
    else
      sender_.send({outbound.to, queue->declared_on}, std::move(outbound.message), outbound.is_catch_up);
  }
}

// A direct reply counts as a publish. It has no confirm, so one for a stalled node is dropped.
void Forwarder::forward(ShardAddress to, broker::SessionMessage message) {
  const auto* reply = std::get_if<broker::DirectReply>(&message.content);
  if (reply == nullptr) return sender_.send(to, std::move(message));
  if (sender_.windows().stalled(to.node)) return sender_.windows().count_rejected(to.node);
  const SessionRef publisher = reply->publisher;
  const std::int64_t bytes = broker::waiting_publish_bytes(*reply->message);
  sender_.send(to, std::move(message));
  if (sender_.windows().full(to) && !sessions_.use_own_credit(publisher, bytes))
    sessions_.pause_publisher(publisher, to);
}

void Forwarder::deliver_session_messages() {
  for (broker::SessionMessage& message : std::exchange(pending_.session_messages, {})) {
    const ShardAddress to{message.to.node, message.to.shard};
    const bool local = to.node == settings_.identity.self;
    const bool is_made_up = local && to.shard >= settings_.shards;  // a client may name any shard
    if (!is_made_up && (local ? to.shard != settings_.shard : catalog_.node_available(to.node))) {
      forward(to, std::move(message));
      continue;
    }
    if (auto* result = std::get_if<broker::DeletionResult>(&message.content); result != nullptr && !is_made_up) {
      pending_.deletion_results.push_back(std::move(*result));
      continue;
    }
    if (local && !is_made_up && sessions_.deliver(message.to.id, message)) continue;
    if (const auto* check = std::get_if<broker::ReplyConsumerCheck>(&message.content))
      pending_.session_messages.push_back(
          {check->requester, broker::ReplyConsumerStatus{check->requesting_channel, false}});
  }
}

}  // namespace warren::shard
