#include "shard/queues/confirmed_publisher.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace warren::shard {

void ConfirmedPublisher::publish(SessionRef session, const broker::QueueDefinition& queue, Publish publish, Instant now,
                                 std::vector<broker::AddressedCommand>& commands) {
  ++last_sequence_;
  commands.push_back({queue.ref, broker::Enqueue{.message = publish.message,
                                                 .publisher = session,
                                                 .channel = channel_,
                                                 .sequence = last_sequence_,
                                                 .redelivered = publish.redelivered,
                                                 .origin = publish.origin,
                                                 .route = publish.route}});
  sent_.emplace(
      last_sequence_,
      SentPublish{.publish = std::move(publish), .queue = queue.ref.id, .sent_at = now, .owner = queue.owner});
}

void ConfirmedPublisher::publish_unkept(SessionRef session, const broker::QueueDefinition& queue, Publish publish,
                                        Instant now, std::vector<broker::AddressedCommand>& commands) {
  this->publish(session, queue, std::move(publish), now, commands);
  sent_.rbegin()->second.publish.message = {};
}

void ConfirmedPublisher::publish_once(SessionRef session, const broker::QueueDefinition& queue, Publish publish,
                                      Instant now, std::vector<broker::AddressedCommand>& commands) {
  publish_unkept(session, queue, std::move(publish), now, commands);
  // Its source has removed the message already, so the WAL must not have that removal without this copy.
  std::get<broker::Enqueue>(commands.back().command).needs_wal = true;
}

ConfirmedPublisher::EndedPublish ConfirmedPublisher::end(SentPublish& sent, Outcome outcome) {
  // A former owner may have forwarded the message that it rejects.
  if (outcome == Outcome::rejected && sent.former_owner) outcome = Outcome::unknown;
  if (outcome == Outcome::unknown) sent.publish.redelivered = true;
  return {std::move(sent.publish), sent.queue, outcome};
}

ConfirmedPublisher::EndedPublishes ConfirmedPublisher::on_reply(const broker::QueueEvent& event) {
  EndedPublishes ended;
  const auto take = [&](const auto* reply, Outcome outcome) {
    if (reply == nullptr || reply->channel != channel_) return;
    for (auto at = sent_.lower_bound(reply->first); at != sent_.end() && at->first <= reply->last; at = sent_.erase(at))
      ended.push_back(end(at->second, outcome));
  };
  take(std::get_if<broker::PublishConfirmed>(&event), Outcome::confirmed);
  take(std::get_if<broker::PublishRejected>(&event), Outcome::rejected);
  return ended;
}

template <class IsLost>
ConfirmedPublisher::EndedPublishes ConfirmedPublisher::take_lost(IsLost&& is_lost) {
  EndedPublishes ended;
  for (auto at = sent_.begin(); at != sent_.end();) {
    const auto one = at++;
    if (!is_lost(one->second)) continue;
    ended.push_back(end(one->second, Outcome::unknown));
    sent_.erase(one);
  }
  return ended;
}

ConfirmedPublisher::EndedPublishes ConfirmedPublisher::take_sent_until(Instant time) {
  return take_lost([time](const SentPublish& sent) { return sent.sent_at <= time; });
}

ConfirmedPublisher::EndedPublishes ConfirmedPublisher::take_unreachable(const broker::Catalog& catalog) {
  return take_lost([&](const SentPublish& sent) { return !catalog.node_available(sent.owner); });
}

ConfirmedPublisher::EndedPublishes ConfirmedPublisher::on_peer_reset(NodeId node) {
  return take_lost([node](const SentPublish& sent) { return sent.owner == node || sent.former_owner == node; });
}

ConfirmedPublisher::EndedPublishes ConfirmedPublisher::on_forwarded_lost(NodeId node) {
  return take_lost([node](const SentPublish& sent) { return sent.owner == node && sent.former_owner; });
}

ConfirmedPublisher::EndedPublishes ConfirmedPublisher::on_owner_changes(std::span<const broker::OwnerChanged> moves,
                                                                        bool missed, const broker::Catalog& catalog,
                                                                        NodeId self) {
  // A single former owner that runs forwards what it did not accept. After several moves the outcome is unknown.
  const auto is_forwarded = [&](const SentPublish& sent, const broker::OwnerChanged& move) {
    const bool runs = move.from == self || catalog.node_running(move.from);
    return !missed && runs && move.from != move.to && move.from == sent.owner && !sent.former_owner;
  };
  return take_lost([&](SentPublish& sent) {
    const auto move = std::ranges::find(moves, sent.queue, &broker::OwnerChanged::queue);
    if (move == moves.end()) return false;
    if (!is_forwarded(sent, *move)) return true;
    sent.former_owner = std::exchange(sent.owner, move->to);
    return false;
  });
}

}  // namespace warren::shard
