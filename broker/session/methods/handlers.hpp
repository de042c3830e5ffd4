// Handlers of the methods that a client may send on an open channel. Each one replies, sends a request, or returns an
// error. A handler may run more than once for one method: see waiting_method.hpp.
#pragma once

#include <span>
#include <string_view>

#include "amqp/methods.hpp"
#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

MethodError on(MethodContext& ctx, const amqp::ChannelFlow& method);
MethodError on(MethodContext& ctx, const amqp::AccessRequest& method);

MethodError on(MethodContext& ctx, const amqp::ExchangeDeclare& method);
MethodError on(MethodContext& ctx, const amqp::ExchangeDelete& method);
MethodError on(MethodContext& ctx, const amqp::ExchangeBind& method);
MethodError on(MethodContext& ctx, const amqp::ExchangeUnbind& method);

MethodError on(MethodContext& ctx, const amqp::QueueDeclare& method);
MethodError on(MethodContext& ctx, const amqp::QueueBind& method);
MethodError on(MethodContext& ctx, const amqp::QueueUnbind& method);
MethodError on(MethodContext& ctx, const amqp::QueuePurge& method);
MethodError on(MethodContext& ctx, const amqp::QueueDelete& method);

MethodError on(MethodContext& ctx, const amqp::BasicQos& method);
MethodError on(MethodContext& ctx, const amqp::BasicConsume& method);
MethodError on(MethodContext& ctx, const amqp::BasicCancel& method);
MethodError on(MethodContext& ctx, const amqp::BasicCancelOk& method);
MethodError on(MethodContext& ctx, const amqp::BasicGet& method);

MethodError on(MethodContext& ctx, const amqp::BasicAck& method);
MethodError on(MethodContext& ctx, const amqp::BasicNack& method);
MethodError on(MethodContext& ctx, const amqp::BasicReject& method);
MethodError on(MethodContext& ctx, const amqp::BasicRecover& method);
MethodError on(MethodContext& ctx, const amqp::BasicRecoverAsync& method);

MethodError on(MethodContext& ctx, const amqp::ConfirmSelect& method);
MethodError on(MethodContext& ctx, const amqp::TxSelect& method);
MethodError on(MethodContext& ctx, const amqp::TxCommit& method);
MethodError on(MethodContext& ctx, const amqp::TxRollback& method);

// Handles a publish whose content is complete. Takes ownership of `incoming` if the publish must wait.
MethodError on_publish(MethodContext& ctx, std::unique_ptr<IncomingPublish>& incoming);
// Continues the publish that waits for the session's next turn.
MethodError resume_publish(MethodContext& ctx);
// Sends a rerouted publish of this channel to its additional queues. Once the route is final, the publish can be
// confirmed or returned.
void on_rerouted(MethodContext& ctx, const Rerouted& rerouted);
MethodError resume_commit(MethodContext& ctx);
// Continues an ack, nack or recover of more deliveries than one step can process (Channel::multiple_ack).
MethodError continue_ack(MethodContext& ctx);

// ---- replies that a method waits for ----

MethodError on_inspect_reply(MethodContext& ctx, const InspectReply& counted);
MethodError on_purge_reply(MethodContext& ctx, const PurgeReply& purged);
MethodError on_delete_reply(MethodContext& ctx, const DeleteReply& answer);
MethodError on_consume_accepted(MethodContext& ctx, const ConsumeOk& accepted);
MethodError on_consume_refused(MethodContext& ctx, const ConsumeRefused& refused);
MethodError on_cancel_ok(MethodContext& ctx, const CancelOk& cancelled);
MethodError on_get_reply(MethodContext& ctx, GetReply& answer);
MethodError on_reply_consumer_status(MethodContext& ctx, const ReplyConsumerStatus& answer);

// ---- other events ----

void on_delivery(MethodContext& ctx, Delivery& delivery);
// Sends a delivery that the prefetch limits allow.
void write_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery);
// Returns the message's encoded properties for a delivery, with `counter` added as the header that `kind` selects, if
// any. Valid until the next call.
std::string_view delivered_properties(MethodContext& ctx, const Message& message, CounterKind kind,
                                      std::uint64_t counter);
// Records that a queue has confirmed or rejected these publishes. Their confirms are sent at the end of the step.
void record_confirms(MethodContext& ctx, std::uint64_t first, std::uint64_t last, bool rejected);
void on_pause_ok(MethodContext& ctx, const PauseOk& paused);
void on_consumer_cancelled(MethodContext& ctx, const ConsumerCancelled& lost);
void on_direct_reply(MethodContext& ctx, DirectReply& reply);

// Sends basic.cancel for consumers whose queue was deleted or lost.
void send_consumer_cancels(MethodContext& ctx);

// ---- lost nodes and owner changes ----

// Handles the loss of a node. Consumers of its queues are resubscribed if the queue still exists, now or when its owner
// returns, and cancelled otherwise. The node's deliveries cannot be acked any more, and unconfirmed publishes to it are
// rejected. Returns true if the channel waits for a reply from the node; the caller must then call retry_request().
bool handle_node_down(MethodContext& ctx, const NodeLoss& lost);
// Rejects the publishes that queues on the node have not confirmed.
void reject_unconfirmed(MethodContext& ctx, NodeId node);
// Resubscribes or cancels the consumers that wait for the node, or lets them wait longer.
void resume_consumers(MethodContext& ctx, const NodeLoss& found);
// Rejects the unconfirmed publishes that a queue's previous owner may have forwarded to `node`. handle_node_down()
// covers the publishes that were sent to `node` directly.
void reject_forwarded_to(MethodContext& ctx, NodeId node);
// Rejects the unconfirmed publishes to the previous owners in `moves`. Those owners may have forwarded the publishes to
// nodes that this node does not know about, and that have since failed.
void reject_from_former_owners(MethodContext& ctx, std::span<const OwnerChanged> moves);
// Handles new epochs of queues: resubscribes their consumers and, after a transfer, accepts confirms from both the old
// and the new owner. Returns true if the channel waits for a reply from an older epoch; the caller must then call
// retry_request().
bool handle_owner_changes(MethodContext& ctx, std::span<const OwnerChanged> moves);
// Repeats the channel's pending request when its reply will not arrive. Sends it to the queue's current owner, or
// completes the method if the queue has no owner.
MethodError retry_request(MethodContext& ctx, const NodeLoss& lost);

// ---- shared by the handlers ----

// The error for a delivery that was not acked within the consumer timeout.
ClientError consumer_timeout_error(ChannelNumber channel, std::int64_t timeout_ms);

// Ends the channel: cancels its consumers and requeues its unacked deliveries. Discards an uncommitted transaction, and
// completes a commit in progress.
void abandon_channel(MethodContext& ctx);

// Replies to tx.commit once all its publishes are confirmed or rejected. Fails if a queue has rejected one of them.
MethodError finish_commit(MethodContext& ctx);

// Finishes a tx.commit whose channel is closing. Processes the remaining acks unless they must wait for confirms, and
// passes the remaining publishes to the shard.
void detach_commit(MethodContext& ctx);
// Drops buffered publishes, and makes deliveries with a buffered ack unacked again. Requires: the channel has a
// transaction.
void discard_transaction(MethodContext& ctx);

// Sends the due flow-control window updates to the consumers' queues, unless the client is slow to read. Returns false
// if it must be called again at the end of the next step.
bool send_window_updates(MethodContext& ctx);

// Builds the request for a basic.get from this queue or partition. A replicated queue is always asked for a message
// that needs an ack. Otherwise it could replicate the removal and fail over before its reply has left, and the repeated
// request would get the next message. For a client that sends no ack, on_get_reply() sends the ack.
inline Get get_request(const MethodContext& ctx, const QueueDefinition& queue, bool no_ack) {
  return {ctx.session.self, ctx.channel.ref, no_ack && queue.mirrors.empty()};
}

// Sends a purge or a deletion to the queue, but first waits until its node answers a harmless probe. A request that
// waited in the network could take effect long after its client has left, and remove messages that were confirmed
// meanwhile. The handler runs again when the probe is answered, or the node is missing.
void request_removal(MethodContext& ctx, const QueueDefinition& queue, QueueCommand request);

// Executes acks that were buffered by a transaction, or postponed in Channel::parked_acks.
void ack_buffered(MethodContext& ctx, const BufferedAck& buffered);
// Discards buffered or parked acks, so that their deliveries are unacked again.
void undo_acks(MethodContext& ctx, Ring<BufferedAck>& acks);

// Requeues all unacked deliveries of the channel. Requires: the channel has no consumers.
void requeue_all(MethodContext& ctx);

// Resumes waiting consumers when the channel is below its shared prefetch limit (channel/shared_prefetch).
void update_pauses(MethodContext& ctx);

// Sends a message with its content to the client. Requires: the caller has sent the method that announces it.
void write_content(SessionState& session, ChannelNumber channel, const MessageRef& message);

// Sends only the message's body. Large parts are referenced instead of copied.
void write_body(SessionState& session, ChannelNumber channel, const MessageRef& message);

// Sends the confirms that are due.
void write_confirms(MethodContext& ctx);

// Sends basic.return with the content, after the confirms of earlier publishes.
void return_unroutable(MethodContext& ctx, const MessageRef& message);

// Adds a publish to `confirms`, to wait for the queues in `targets`, and returns its sequence number. If `is_withheld`,
// the confirm also waits until the route is final.
std::uint64_t expect_confirms(MethodContext& ctx, UnconfirmedPublishes& confirms, const RouteTargets& targets,
                              bool is_withheld = false);

// Passes a publish that was routed with possibly stale definitions to the shard, which will route it again.
void keep_provisional(MethodContext& ctx, ProvisionalRoute route);

// Sends the message to the queues. `sequence` is the publish's confirm sequence number, or 0 if no confirm is
// requested.
void enqueue(MethodContext& ctx, MessageRef message, std::span<const QueueRef> queues, std::uint64_t sequence,
             RouteBasis route);

}  // namespace warren::broker::session
