// Lists the fields of every message between nodes, for writer and reader.
#pragma once

#include <concepts>
#include <cstdint>
#include <type_traits>

#include "broker/queue/effects.hpp"
#include "broker/session/session_messages.hpp"
#include "mirror/messages.hpp"

namespace warren::shard {

// The type tag of an item in a batch between nodes. Nodes of different versions exchange these numbers, so never change
// or reuse one.
enum class WireTag : std::uint8_t {
  none = 0,
  enqueue = 1,
  consume = 2,
  cancel = 3,
  get = 4,
  ack = 5,
  window_update = 6,
  pause = 7,
  inspect = 8,
  purge = 9,
  delete_queue = 10,
  claim = 13,
  routes_flushed = 14,
  reclaim = 16,
  reclaims_sent = 17,
  barrier = 18,
  delivery = 32,
  publish_confirmed = 33,
  publish_rejected = 34,
  consume_ok = 35,
  consume_refused = 36,
  cancel_ok = 37,
  get_reply = 38,
  inspect_reply = 39,
  purge_reply = 40,
  delete_reply = 41,
  pause_ok = 42,
  consumer_cancelled = 43,
  active_consumer = 44,
  resend_requested = 45,
  barrier_passed = 46,
  start_replication = 96,
  replication_batch = 97,
  mirror_positions = 98,
  replication_ack = 99,
  replication_gap = 100,
  positions_request = 101,
  positions_response = 102,
  digest_request = 103,
  digest_response = 104,
  version_request = 105,
  version_response = 106,
  repair_request = 107,
  repair_response = 108,
  replication_batch_referring = 109,
  enqueue_of_transaction = 110,
  mirror_keys = 111,
  // 64 and 65 are retired, and must not be reused.
  direct_reply = 67,
  reply_consumer_check = 68,
  reply_consumer_status = 66,
  memory_holder_notice = 69,
};

template <class Self, class Kind>
concept Of = std::same_as<std::remove_const_t<Self>, Kind>;

// ---- commands ----

constexpr WireTag tag_of(const broker::Enqueue&) { return WireTag::enqueue; }
void message_fields(Of<broker::Enqueue> auto& item, auto& visit) {
  visit.message(item.message);
  visit.session(item.publisher);
  visit.channel(item.channel);
  visit.number(item.sequence);
  visit.flag_and_route(item.redelivered, item.route);
  visit.choice(item.origin, broker::PublishOrigin::moved);
  if (!item.is_numbered()) return;
  visit.flag(item.starts);
  visit.flag(item.is_awaited);
  visit.number(item.repeats_from.value);
}

constexpr WireTag tag_of(const broker::Consume&) { return WireTag::consume; }
void message_fields(Of<broker::Consume> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.text(item.tag);
  visit.table(item.arguments);
  visit.signed_number(item.priority);
  visit.number(item.prefetch);
  visit.flag(item.no_ack);
  visit.flag(item.exclusive);
  visit.flag(item.paused);
}

constexpr WireTag tag_of(const broker::Cancel&) { return WireTag::cancel; }
void message_fields(Of<broker::Cancel> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.number(item.handle.value);
}

constexpr WireTag tag_of(const broker::Get&) { return WireTag::get; }
void message_fields(Of<broker::Get> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.flag(item.no_ack);
}

constexpr WireTag tag_of(const broker::Ack&) { return WireTag::ack; }
void message_fields(Of<broker::Ack> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.number(item.first);
  visit.number(item.last);
  visit.choice(item.outcome, broker::AckOutcome::undelivered);
  visit.choice(item.cause, broker::RequeueCause::broker);
}

constexpr WireTag tag_of(const broker::Reclaim&) { return WireTag::reclaim; }
void message_fields(Of<broker::Reclaim> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.ranges(item.ranges);
}

constexpr WireTag tag_of(const broker::WindowUpdate&) { return WireTag::window_update; }
void message_fields(Of<broker::WindowUpdate> auto& item, auto& visit) {
  visit.number(item.handle.value);
  visit.signed_number(item.bytes);
}

constexpr WireTag tag_of(const broker::Pause&) { return WireTag::pause; }
void message_fields(Of<broker::Pause> auto& item, auto& visit) {
  visit.number(item.handle.value);
  visit.flag(item.paused);
  visit.number(item.after);
}

constexpr WireTag tag_of(const broker::Inspect&) { return WireTag::inspect; }
void message_fields(Of<broker::Inspect> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.flag(item.declared);
  visit.flag(item.counts_demand);
}

constexpr WireTag tag_of(const broker::Purge&) { return WireTag::purge; }
void message_fields(Of<broker::Purge> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
}

constexpr WireTag tag_of(const broker::Delete&) { return WireTag::delete_queue; }
void message_fields(Of<broker::Delete> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.flag(item.if_unused);
  visit.flag(item.if_empty);
  visit.text(item.user);
}

constexpr WireTag tag_of(const broker::PartitionClaim&) { return WireTag::claim; }
void message_fields(Of<broker::PartitionClaim> auto& item, auto& visit) {
  visit.session(item.session);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.number(item.expected);
  visit.number(item.confirmed);
}

constexpr WireTag tag_of(const broker::ReclaimsSent&) { return WireTag::reclaims_sent; }
void message_fields(Of<broker::ReclaimsSent> auto& item, auto& visit) {
  visit.number(item.node.value);
  visit.number(item.shard);
  visit.number(item.shards);
}

constexpr WireTag tag_of(const broker::RoutesFlushed&) { return WireTag::routes_flushed; }
void message_fields(Of<broker::RoutesFlushed> auto& item, auto& visit) {
  visit.number(item.node.value);
  visit.number(item.shard);
  visit.number(item.shards);
  visit.number(item.version);
}

constexpr WireTag tag_of(const broker::Barrier&) { return WireTag::barrier; }
void message_fields(Of<broker::Barrier> auto& item, auto& visit) { visit.session(item.session); }

// ---- events ----

constexpr WireTag tag_of(const broker::Delivery&) { return WireTag::delivery; }
void message_fields(Of<broker::Delivery> auto& item, auto& visit) {
  visit.message(item.message);
  visit.queue(item.queue);
  visit.number(item.position);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.flag_and_counter(item.redelivered, item.counter_kind, item.counter);
}

constexpr WireTag tag_of(const broker::PublishConfirmed&) { return WireTag::publish_confirmed; }
void message_fields(Of<broker::PublishConfirmed> auto& item, auto& visit) {
  visit.channel(item.channel);
  visit.number(item.first);
  visit.number(item.last);
}

constexpr WireTag tag_of(const broker::PublishRejected&) { return WireTag::publish_rejected; }
void message_fields(Of<broker::PublishRejected> auto& item, auto& visit) {
  visit.channel(item.channel);
  visit.number(item.first);
  visit.number(item.last);
}

constexpr WireTag tag_of(const broker::ResendRequested&) { return WireTag::resend_requested; }
void message_fields(Of<broker::ResendRequested> auto& item, auto& visit) { visit.number(item.producer); }

constexpr WireTag tag_of(const broker::BarrierPassed&) { return WireTag::barrier_passed; }
void message_fields(Of<broker::BarrierPassed> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.status(item.status);
}

constexpr WireTag tag_of(const broker::ConsumeOk&) { return WireTag::consume_ok; }
void message_fields(Of<broker::ConsumeOk> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.number(item.handle.value);
  visit.number_or_none(item.offset);
}

constexpr WireTag tag_of(const broker::ConsumeRefused&) { return WireTag::consume_refused; }
void message_fields(Of<broker::ConsumeRefused> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.status(item.status);
}

constexpr WireTag tag_of(const broker::CancelOk&) { return WireTag::cancel_ok; }
void message_fields(Of<broker::CancelOk> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.flag(item.has_deleted_queue);
}

constexpr WireTag tag_of(const broker::GetReply&) { return WireTag::get_reply; }
void message_fields(Of<broker::GetReply> auto& item, auto& visit) {
  visit.message_or_none(item.message);
  visit.queue(item.queue);
  visit.number(item.position);
  visit.channel(item.channel);
  visit.number(item.remaining);
  visit.flag_and_counter(item.redelivered, item.counter_kind, item.counter);
  visit.flag(item.no_ack);
  visit.status(item.status);
}

constexpr WireTag tag_of(const broker::InspectReply&) { return WireTag::inspect_reply; }
void message_fields(Of<broker::InspectReply> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.ready);
  visit.number(item.consumers);
  visit.status(item.status);
}

constexpr WireTag tag_of(const broker::PurgeReply&) { return WireTag::purge_reply; }
void message_fields(Of<broker::PurgeReply> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.messages);
  visit.status(item.status);
}

constexpr WireTag tag_of(const broker::DeleteReply&) { return WireTag::delete_reply; }
void message_fields(Of<broker::DeleteReply> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.choice(item.status, broker::DeleteReply::DeleteStatus::agreed);
  visit.number(item.ready);
  visit.text(item.failure);
}

constexpr WireTag tag_of(const broker::PauseOk&) { return WireTag::pause_ok; }
void message_fields(Of<broker::PauseOk> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
}

constexpr WireTag tag_of(const broker::ActiveConsumer&) { return WireTag::active_consumer; }
void message_fields(Of<broker::ActiveConsumer> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
  visit.number(item.active);
  visit.number(item.activation);
  visit.number(item.active_node.value);
}

constexpr WireTag tag_of(const broker::ConsumerCancelled&) { return WireTag::consumer_cancelled; }
void message_fields(Of<broker::ConsumerCancelled> auto& item, auto& visit) {
  visit.queue(item.queue);
  visit.channel(item.channel);
  visit.number(item.consumer.value);
}

// ---- between a queue's owner and its mirrors ----

constexpr WireTag tag_of(const mirror::StartReplication&) { return WireTag::start_replication; }
void message_fields(Of<mirror::StartReplication> auto& item, auto& visit) { visit.number(item.replication_id); }

constexpr WireTag tag_of(const mirror::ReplicationBatch&) { return WireTag::replication_batch; }
void message_fields(Of<mirror::ReplicationBatch> auto& item, auto& visit) {
  visit.number(item.replication_id);
  visit.number(item.number);
  visit.flag(item.completes);
  visit.number(item.missing);
  visit.number(item.index);
  visit.records(item.records);
}

constexpr WireTag tag_of(const mirror::MirrorPositions&) { return WireTag::mirror_positions; }
void message_fields(Of<mirror::MirrorPositions> auto& item, auto& visit) {
  visit.number(item.replication_id);
  visit.flag(item.last);
  visit.ranges(item.ranges);
}

constexpr WireTag tag_of(const mirror::MirrorKeys&) { return WireTag::mirror_keys; }
void message_fields(Of<mirror::MirrorKeys> auto& item, auto& visit) {
  visit.number(item.replication_id);
  visit.ranges(item.ranges);
}

constexpr WireTag tag_of(const mirror::ReplicationAck&) { return WireTag::replication_ack; }
void message_fields(Of<mirror::ReplicationAck> auto& item, auto& visit) {
  visit.number(item.replication_id);
  visit.number(item.durable);
  visit.number(item.received);
}

constexpr WireTag tag_of(const mirror::ReplicationGap&) { return WireTag::replication_gap; }
void message_fields(Of<mirror::ReplicationGap> auto& item, auto& visit) {
  visit.number(item.replication_id);
  visit.flag(item.is_disk_behind);
}

constexpr WireTag tag_of(const mirror::VersionRequest&) { return WireTag::version_request; }
void message_fields(Of<mirror::VersionRequest> auto&, auto&) {}

constexpr WireTag tag_of(const mirror::VersionResponse&) { return WireTag::version_response; }
void message_fields(Of<mirror::VersionResponse> auto& item, auto& visit) {
  visit.number(item.replica.version.epoch.value);
  visit.number(item.replica.version.batch);
  visit.choice(item.replica.trust, broker::Trust::damaged);
  visit.flag(item.has_stopped_in_order);
  visit.number(item.known_end);
}

constexpr WireTag tag_of(const mirror::RepairRequest&) { return WireTag::repair_request; }
void message_fields(Of<mirror::RepairRequest> auto& item, auto& visit) {
  visit.number(item.repair_id);
  visit.ranges(item.ranges);
}

constexpr WireTag tag_of(const mirror::RepairResponse&) { return WireTag::repair_response; }
void message_fields(Of<mirror::RepairResponse> auto& item, auto& visit) {
  visit.number(item.repair_id);
  visit.records(item.records);
}

constexpr WireTag tag_of(const mirror::PositionsRequest&) { return WireTag::positions_request; }
void message_fields(Of<mirror::PositionsRequest> auto& item, auto& visit) {
  visit.number(item.verification_id);
  visit.number(item.replication_id);
  visit.number(item.last_batch);
}

constexpr WireTag tag_of(const mirror::PositionsResponse&) { return WireTag::positions_response; }
void message_fields(Of<mirror::PositionsResponse> auto& item, auto& visit) {
  visit.number(item.verification_id);
  visit.flag(item.comparable);
  visit.flag(item.last);
  visit.ranges(item.ranges);
}

constexpr WireTag tag_of(const mirror::DigestRequest&) { return WireTag::digest_request; }
void message_fields(Of<mirror::DigestRequest> auto& item, auto& visit) {
  visit.number(item.verification_id);
  visit.number(item.first);
  visit.number(item.last);
}

constexpr WireTag tag_of(const mirror::DigestResponse&) { return WireTag::digest_response; }
void message_fields(Of<mirror::DigestResponse> auto& item, auto& visit) {
  visit.number(item.verification_id);
  visit.number(item.first);
  visit.digests(item.digests);
}

// ---- between sessions ----

constexpr WireTag tag_of(const broker::DirectReply&) { return WireTag::direct_reply; }
void message_fields(Of<broker::DirectReply> auto& item, auto& visit) {
  visit.channel(item.channel);
  visit.number(item.secret);
  visit.message(item.message);
  visit.number(item.vhost.value);
}

constexpr WireTag tag_of(const broker::ReplyConsumerCheck&) { return WireTag::reply_consumer_check; }
void message_fields(Of<broker::ReplyConsumerCheck> auto& item, auto& visit) {
  visit.channel(item.channel);
  visit.number(item.secret);
  visit.session(item.requester);
  visit.channel(item.requesting_channel);
  visit.number(item.vhost.value);
}

constexpr WireTag tag_of(const broker::ReplyConsumerStatus&) { return WireTag::reply_consumer_status; }
void message_fields(Of<broker::ReplyConsumerStatus> auto& item, auto& visit) {
  visit.channel(item.channel);
  visit.flag(item.alive);
}

constexpr WireTag tag_of(const broker::MemoryHolderNotice&) { return WireTag::memory_holder_notice; }
void message_fields(Of<broker::MemoryHolderNotice> auto& item, auto& visit) { visit.number(item.bytes); }

}  // namespace warren::shard
