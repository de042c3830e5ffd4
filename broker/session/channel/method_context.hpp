// The context of a method handler: the session, the channel and the environment of the step.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/catalog/checks.hpp"
#include "broker/session/channel/channel.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// The result of a method handler: empty on success, or the error with which the channel or the connection closes.
using MethodError = std::optional<ClientError>;

struct MethodContext {
  SessionState& session;
  Channel& channel;
  SessionContext& step;

  template <class Method>
  void reply(const Method& method) {
    session.send(channel.ref.number, method);
  }

  void send(const QueueRef& queue, QueueCommand command) { step.queue_commands.push_back({queue, std::move(command)}); }

  // Sends a command to the controller and makes the channel wait for ProposalReply.
  void propose(Command command) {
    step.proposals.push_back({session.self, channel.ref, std::move(command), std::string(session.user())});
    channel.awaiting = ChannelWait::catalog_reply;
  }

  // Makes the channel wait until all shards of this node have this shard's catalog (decision 18). Used by a method that
  // finds its result already in the catalog. Returns true if the channel now waits for ProposalReply.
  bool awaits_other_shards() {
    if (channel.catalog_reply != ProposalOutcome::none) return false;
    if (!step.shared_revision || *step.shared_revision == step.catalog.revision()) return false;
    step.proposals.push_back({.from = session.self, .channel = channel.ref, .command = {}, .is_barrier = true});
    channel.awaiting = ChannelWait::catalog_reply;
    return true;
  }

  // Sends a request to a queue and makes the channel wait for the reply.
  void request(const PendingRequest& pending, QueueCommand command) {
    send(pending.queue, std::move(command));
    await_reply(pending);
  }
  void request(const QueueDefinition& queue, QueueCommand command) {
    request({queue.ref, queue.owner}, std::move(command));
  }

  void await_reply(const PendingRequest& pending) {
    channel.pending_request = pending;
    channel.awaiting = ChannelWait::queue_reply;
  }

  // Makes the channel continue its method in the session's next turn.
  void await_turn(ChannelWait reason) {
    channel.awaiting = reason;
    session.finish_later(channel.ref);
  }

  // Adds to a counter of the channel and of its vhost.
  void count(MessageCounter counter, std::uint64_t number = 1) {
    if (channel.counts == nullptr || channel.counts->interval() != step.counts.interval()) [[unlikely]]
      enter_interval();
    channel.counts->now.*counter += number;
    session.vhost_traffic->messages.now.*counter += number;
  }

  void add_unacked(const UnackedDelivery& delivery) {
    channel.unacked.add(delivery);
    ++session.unacked;
  }
  void mark_acked(UnackedDelivery& delivery) {
    channel.unacked.mark_acked(delivery);
    --session.unacked;
  }

  // Schedules a decision, at the end of the step, on whether the consumer gets more deliveries.
  void request_window_update(ChannelConsumer& consumer) {
    if (std::exchange(consumer.window_update_due, true)) return;
    channel.due_consumers.push_back(consumer.id);
    mark_unflushed();
  }

  RouteBasis route_basis() const { return step.catalog.route_basis(step.now.instant_ms); }

  // Records that a user was served, which helps to choose the winner of a split brain. Call it when the client has
  // published, got a confirm, settled a message or changed a definition.
  void note_use() { step.has_served_user |= session.is_user; }

  // Records that the channel has confirms or window updates to send at the end of the step.
  void mark_unflushed() {
    if (channel.unflushed) return;
    channel.unflushed = true;
    session.unflushed_channels.push_back(channel.ref.number);
  }

  ChannelConsumer* find_consumer(std::string_view tag) {
    const auto found = channel.consumer_tags.find(tag);
    return found == channel.consumer_tags.end() ? nullptr : channel.consumers.find(found->second);
  }

 private:
  // Starts a new statistics interval in the channel's and the vhost's counters. Out of line, so that count() is small
  // enough to be inlined.
  [[gnu::noinline]] void enter_interval() {
    ClientCounts& all = step.counts;
    if (channel.counts == nullptr) channel.counts = std::make_unique<Tracked<MessageCounts>>(all.interval());
    if (session.vhost_traffic == nullptr) session.vhost_traffic = all.vhost(session.vhost, step.catalog);
    channel.counts->enter(all.interval(), all.retention());
    session.vhost_traffic->messages.enter(all.interval(), {});
  }
};

inline MethodError method_error(amqp::ReplyCode code, std::string text) { return ClientError{code, std::move(text)}; }

}  // namespace warren::broker::session
