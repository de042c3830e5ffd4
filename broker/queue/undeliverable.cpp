#include "broker/queue/undeliverable.hpp"

#include <variant>

namespace warren::broker {
namespace {

// The effects of an undeliverable event.
struct UndeliverableEventVisitor {
  SessionRef receiver;
  std::vector<AddressedCommand>& out;

  void operator()(const Delivery& delivery) {
    out.push_back({delivery.queue,
                   Ack{receiver, delivery.channel, delivery.position, delivery.position, AckOutcome::undelivered}});
  }
  void operator()(const GetReply& reply) {
    if (reply.message && !reply.no_ack)
      out.push_back(
          {reply.queue, Ack{receiver, reply.channel, reply.position, reply.position, AckOutcome::undelivered}});
  }
  void operator()(const ConsumeOk& accepted) {
    out.push_back({accepted.queue, Cancel{receiver, accepted.channel, accepted.consumer, accepted.handle}});
  }
  template <class Other>
  void operator()(const Other&) {}
};

struct UndeliverableCommandVisitor {
  QueueRef queue;
  std::vector<AddressedEvent>& out;

  void operator()(const Enqueue& enqueue) {
    if (enqueue.sequence != 0)
      out.push_back({enqueue.publisher, PublishRejected{enqueue.channel, enqueue.sequence, enqueue.sequence}});
  }
  void operator()(const Consume& consume) {
    out.push_back(
        {consume.session, ConsumeRefused{queue, consume.channel, consume.consumer, RequestStatus::undeliverable}});
  }
  void operator()(const Cancel& cancel) {
    // The queue may have moved. Only the queue itself knows that it is deleted with its last consumer.
    out.push_back({cancel.session, CancelOk{queue, cancel.channel, cancel.consumer, false}});
  }
  void operator()(const Get& get) {
    GetReply reply;
    reply.queue = queue;
    reply.channel = get.channel;
    reply.status = RequestStatus::undeliverable;
    out.push_back({get.session, std::move(reply)});
  }
  void operator()(const Inspect& inspect) {
    out.push_back({inspect.session, InspectReply{queue, inspect.channel, 0, 0, RequestStatus::undeliverable}});
  }
  void operator()(const Purge& purge) {
    out.push_back({purge.session, PurgeReply{queue, purge.channel, 0, RequestStatus::undeliverable}});
  }
  void operator()(const Delete& request) {
    out.push_back({request.session, DeleteReply{queue, request.channel, DeleteReply::DeleteStatus::gone, 0}});
  }
  void operator()(const Barrier& barrier) {
    out.push_back({barrier.session, BarrierPassed{queue, RequestStatus::undeliverable}});
  }
  // These commands have no reply.
  void operator()(const Ack&) {}
  void operator()(const Reclaim&) {}
  void operator()(const ReclaimsSent&) {}
  void operator()(const WindowUpdate&) {}
  void operator()(const Pause&) {}
  void operator()(const RoutesFlushed&) {}
  // The consumer is cancelled or subscribed again.
  void operator()(const PartitionClaim&) {}
};

}  // namespace

void reply_undeliverable(QueueEvent& event, SessionRef receiver, std::vector<AddressedCommand>& queue_commands) {
  std::visit(UndeliverableEventVisitor{receiver, queue_commands}, event);
}

void reply_undeliverable(QueueRef queue, QueueCommand& command, std::vector<AddressedEvent>& session_events) {
  std::visit(UndeliverableCommandVisitor{queue, session_events}, command);
}

bool refuse_publish(QueueId queue, Enqueue& publish, std::vector<AddressedEvent>& session_events,
                    RemovalRecorder& removals) {
  if (!publish.wants_confirm() && !publish.is_refused) removals.record(RemovalReason::queue_unavailable, queue);
  publish.is_refused = true;
  if (publish.is_numbered()) return false;
  if (publish.wants_confirm())
    session_events.push_back({publish.publisher, PublishRejected{publish.channel, publish.sequence, publish.sequence}});
  return true;
}

}  // namespace warren::broker
