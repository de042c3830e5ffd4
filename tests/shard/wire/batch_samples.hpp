// Sample batches for other nodes, and batches as text.
#pragma once

#include <fmt/core.h>

#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "amqp/properties.hpp"
#include "base/rng.hpp"
#include "shard/shard_batch.hpp"
#include "shard/wire/message_fields.hpp"

namespace warren::shard::testing {

constexpr QueueRef kQueue{QueueId(300), Epoch(2)};
constexpr SessionRef kSession{SessionId((3ull << 48) | 5), NodeId(7), 3};
constexpr broker::ChannelRef kChannel{9, 4};

inline broker::MessageRef sample_message(std::string_view body) {
  return broker::make_message("ex", "key", amqp::kNoProperties, body, {.priority = 1, .persistent = true});
}

// Prints every field that message_fields() lists.
class BatchPrinter {
 public:
  void number(std::uint64_t number) { text_ += fmt::format(" {}", number); }
  void signed_number(std::int64_t number) { text_ += fmt::format(" {}", number); }
  void flag(bool value) { text_ += value ? " yes" : " no"; }
  void status(broker::RequestStatus value) { flag(value != broker::RequestStatus::processed); }
  void number_or_none(const std::optional<std::uint64_t>& value) {
    flag(value.has_value());
    if (value) number(*value);
  }
  void flag_and_route(bool value, broker::RouteBasis route) {
    flag(value);
    flag(route.is_known());
  }
  void flag_and_counter(bool value, broker::CounterKind kind, std::uint64_t counter) {
    flag(value);
    if (kind == broker::CounterKind::none) return;
    choice(kind, kind);
    number(counter);
  }
  template <class Choice>
  void choice(Choice value, Choice /*last*/) {
    text_ += fmt::format(" {}", static_cast<int>(value));
  }
  void queue(const QueueRef& queue) { text_ += fmt::format(" queue {}.{}", queue.id.value, queue.epoch.value); }
  void session(const SessionRef& session) {
    text_ += fmt::format(" session {:x}@{}.{}", session.id.value, session.node.value, session.shard);
  }
  void channel(const broker::ChannelRef& channel) {
    text_ += fmt::format(" channel {}.{}", channel.number, channel.serial);
  }
  void text(const std::string& text) { text_ += " '" + text + "'"; }
  void table(const amqp::Table& table) { text_ += " " + amqp::print(table); }
  void message(const broker::MessageRef& message) {
    const broker::MessageTraits& traits = message->traits();
    text_ += fmt::format(" message '{}' '{}' {} '{}' {} {} {} {}", message->exchange(), message->routing_key(),
                         message->properties().size(), message->body(), traits.expiration_ms, traits.priority,
                         traits.persistent, traits.dead_lettered);
  }
  void message_or_none(const broker::MessageRef& reference) {
    if (reference) return message(reference);
    text_ += " none";
  }
  void records(const broker::PeerRecordsRef& records) {
    text_ += records == nullptr ? " none" : fmt::format(" '{}'", records->bytes.view());
    if (records != nullptr)
      for (const broker::ReferredMessage& one : records->messages) message(one.message);
  }
  void ranges(const std::vector<broker::PositionRange>& ranges) {
    for (const broker::PositionRange& range : ranges) text_ += fmt::format(" {}-{}", range.first, range.last);
  }
  void digests(const std::vector<mirror::MessageDigest>& digests) {
    for (const mirror::MessageDigest& one : digests) text_ += fmt::format(" {}={}", one.position, one.digest);
  }

  void content(const broker::ProposalReply&) {}
  void content(const broker::DeletionResult&) {}
  void content(const broker::StreamCommitted&) {}
  void content(const auto& content) {
    text_ += fmt::format("{}:", static_cast<int>(tag_of(content)));
    message_fields(content, *this);
    text_ += "\n";
  }
  std::string take() { return std::move(text_); }

 private:
  std::string text_;
};

inline std::string print(const ShardBatch& batch) {
  BatchPrinter printer;
  printer.number(batch.from);
  printer.number(batch.catalog_revision.value);
  printer.signed_number(batch.publish_bytes);
  printer.signed_number(batch.credit_bytes);
  for (const broker::AddressedCommand& addressed : batch.queue_commands) {
    printer.queue(addressed.to);
    std::visit([&](const auto& content) { printer.content(content); }, addressed.command);
  }
  for (const broker::AddressedEvent& addressed : batch.session_events) {
    printer.session(addressed.to);
    std::visit([&](const auto& content) { printer.content(content); }, addressed.event);
  }
  for (const broker::SessionMessage& message : batch.session_messages) {
    printer.session(message.to);
    std::visit([&](const auto& content) { printer.content(content); }, message.content);
  }
  for (const mirror::ReplicationMessage& message : batch.replication) {
    printer.queue(message.queue);
    std::visit([&](const auto& content) { printer.content(content); }, message.content);
  }
  return printer.take();
}

inline std::vector<broker::QueueCommand> sample_commands(broker::ConsumerId consumer, broker::ConsumerHandle handle) {
  using namespace broker;
  Consume attach{kSession, kChannel, consumer, "tag", {}, -5, 10, true, true, true};
  attach.arguments.set("x-priority", amqp::Value(std::int32_t{-5}));
  return {Enqueue{sample_message("hello"), kSession, kChannel, 77},
          Enqueue{sample_message("hello"), kSession, kChannel, 78, true},
          Enqueue{sample_message("hello"), kSession, kChannel, 79, true, PublishOrigin::migration},
          Enqueue{sample_message("hello"), kSession, kChannel, 80, false, PublishOrigin::broker},
          Inspect{kSession, kChannel, false, true},
          attach,
          Cancel{kSession, kChannel, consumer, handle},
          Get{kSession, kChannel, true},
          Ack{kSession, kChannel, 8, 1ull << 40, AckOutcome::undelivered},
          Ack{kSession, kChannel, 8, 9, AckOutcome::requeued, RequeueCause::reject},
          Reclaim{kSession, kChannel, consumer, {{1, 2}, {7, 7}}},
          ReclaimsSent{NodeId(7), 3, 4},
          WindowUpdate{handle, -300},
          Pause{handle, true, 300},
          Inspect{kSession, kChannel, true},
          Purge{kSession, kChannel},
          Delete{kSession, kChannel, true, true, "guest"},
          PartitionClaim{kSession, kChannel, consumer, ~0ull, 3},
          RoutesFlushed{NodeId(7), 3, 4, 1ull << 40},
          Barrier{kSession}};
}

// Every type of message, with no field at its default.
inline ShardBatch sample_batch() {
  using namespace broker;
  const ConsumerId consumer(6);
  const ConsumerHandle handle(1u << 20);
  ShardBatch batch;
  batch.from = 2;
  batch.catalog_revision = Revision(1000);
  batch.publish_bytes = 5'000'000'000;
  batch.credit_bytes = 64;
  for (const QueueCommand& command : sample_commands(consumer, handle))
    batch.queue_commands.push_back({kQueue, command});
  const std::vector<QueueEvent> events = {Delivery{sample_message("there"), kQueue, 12, kChannel, consumer, true},
                                          PublishConfirmed{kChannel, 3, 9},
                                          PublishRejected{kChannel, 10, 11},
                                          ConsumeOk{kQueue, kChannel, consumer, handle},
                                          ConsumeRefused{kQueue, kChannel, consumer, RequestStatus::undeliverable},
                                          CancelOk{kQueue, kChannel, consumer, true},
                                          GetReply{sample_message("got"), kQueue, 13, kChannel, 99, true, true,
                                                   RequestStatus::undeliverable, CounterKind::delivery_count, 300},
                                          GetReply{{}, kQueue, 0, kChannel, 0, false, false},
                                          InspectReply{kQueue, kChannel, 5, 6, RequestStatus::undeliverable},
                                          PurgeReply{kQueue, kChannel, 7, RequestStatus::undeliverable},
                                          DeleteReply{kQueue, kChannel, DeleteReply::DeleteStatus::gone, 8, "why"},
                                          PauseOk{kQueue, kChannel, consumer},
                                          ConsumerCancelled{kQueue, kChannel, consumer},
                                          ActiveConsumer{kQueue, kChannel, consumer, ~0ull, 3, NodeId(2)},
                                          ResendRequested{77},
                                          BarrierPassed{kQueue, RequestStatus::undeliverable}};
  for (const QueueEvent& event : events) batch.session_events.push_back({kSession, event});
  batch.session_messages.push_back({kSession, DirectReply{kChannel, ~0ull, sample_message("reply")}});
  batch.session_messages.push_back({kSession, ReplyConsumerCheck{kChannel, 123, kSession, {1, 2}}});
  batch.session_messages.push_back({kSession, DirectReply{kChannel, 1, sample_message("reply"), {}, VhostId(300)}});
  batch.session_messages.push_back({kSession, ReplyConsumerCheck{kChannel, 123, kSession, {1, 2}, VhostId(300)}});
  batch.session_messages.push_back({kSession, ReplyConsumerStatus{kChannel, true}});
  batch.session_messages.push_back({kSession, MemoryHolderNotice{5 << 20}});
  auto records = std::make_shared<broker::PeerRecords>();
  records->bytes.append("records");
  batch.replication.push_back({kQueue, mirror::StartReplication{5}});
  batch.replication.push_back({kQueue, mirror::ReplicationBatch{5, 1, records, false}});
  batch.replication.push_back({kQueue, mirror::ReplicationBatch{5, 2, nullptr, true, 9, 300}});
  batch.replication.push_back({kQueue, mirror::MirrorPositions{5, {{1, 1}, {3, 1ull << 45}}, true}});
  batch.replication.push_back({kQueue, mirror::MirrorKeys{5, {{2, 2}, {4, 1ull << 45}}}});
  batch.replication.push_back({kQueue, mirror::ReplicationAck{5, 300}});
  batch.replication.push_back({kQueue, mirror::ReplicationGap{5, true}});
  batch.replication.push_back({kQueue, mirror::PositionsRequest{8, 5, 301}});
  batch.replication.push_back({kQueue, mirror::PositionsResponse{8, false, {{2, 2}, {4, 1ull << 45}}, false}});
  batch.replication.push_back({kQueue, mirror::DigestRequest{8, 2, 1ull << 45}});
  batch.replication.push_back({kQueue, mirror::DigestResponse{8, 2, {{2, ~0ull}, {1ull << 45, 1}}}});
  batch.replication.push_back({kQueue, mirror::VersionRequest{}});
  batch.replication.push_back({kQueue, mirror::VersionResponse{{{Epoch(67), 300}, Trust::damaged}, true, 1ull << 45}});
  batch.replication.push_back({kQueue, mirror::RepairRequest{9, {{2, 2}, {4, 1ull << 45}}}});
  batch.replication.push_back({kQueue, mirror::RepairResponse{9, records}});
  return batch;
}

}  // namespace warren::shard::testing
