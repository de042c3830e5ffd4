#include "shard/wire/batch_codec.hpp"

#include <algorithm>
#include <concepts>
#include <utility>
#include <variant>

#include "base/check.hpp"
#include "shard/wire/batch_reader.hpp"
#include "shard/wire/batch_writer.hpp"
#include "shard/wire/message_fields.hpp"

namespace warren::shard {
namespace {

// Items for which memory is reserved before they are read.
constexpr std::size_t kReservedMax = 1024;
// No item is shorter: a tag, and the two numbers of a queue.
constexpr std::size_t kItemBytesMin = 3;

void check_may_leave_node(const ShardBatch& batch) {
  WARREN_CHECK(batch.catalog_commands.empty() && batch.proposals.empty(),
               "only the controller sends catalog commands and proposals to other nodes");
  WARREN_CHECK(batch.history.empty(), "exchange history stays within its node");
  WARREN_CHECK(batch.publish_bytes >= 0 && batch.credit_bytes >= 0, "publish bytes and credit are not negative");
}

void write_content(BatchWriter& writer, const auto& content, const auto& write_receiver) {
  writer.choice(tag_of(content), WireTag::none);
  write_receiver();
  message_fields(content, writer);
}

[[gnu::noinline]] void write_transactional(BatchWriter& writer, QueueRef to, const broker::Enqueue& publish) {
  writer.choice(WireTag::enqueue_of_transaction, WireTag::none);
  writer.queue(to);
  message_fields(publish, writer);
}

void write(BatchWriter& writer, const broker::AddressedCommand& addressed) {
  const auto* publish = std::get_if<broker::Enqueue>(&addressed.command);
  if (publish != nullptr && publish->needs_wal) [[unlikely]]
    return write_transactional(writer, addressed.to, *publish);
  std::visit([&](const auto& command) { write_content(writer, command, [&] { writer.queue(addressed.to); }); },
             addressed.command);
}

void write(BatchWriter& writer, const broker::AddressedEvent& addressed) {
  WARREN_CHECK(!std::holds_alternative<broker::StreamCommitted>(addressed.event), "a commit stays within its shard");
  const auto write_one = [&]<class Event>(const Event& event) {
    if constexpr (!std::same_as<Event, broker::StreamCommitted>)
      write_content(writer, event, [&] { writer.session(addressed.to); });
  };
  std::visit(write_one, addressed.event);
}

void write(BatchWriter& writer, const mirror::ReplicationMessage& message) {
  const auto* batch = std::get_if<mirror::ReplicationBatch>(&message.content);
  if (batch != nullptr && BatchWriter::refers_to_messages(batch->records)) {
    writer.choice(WireTag::replication_batch_referring, WireTag::none);
    writer.queue(message.queue);
    return message_fields(*batch, writer);
  }
  std::visit([&](const auto& content) { write_content(writer, content, [&] { writer.queue(message.queue); }); },
             message.content);
}

void write(BatchWriter& writer, const broker::SessionMessage& message) {
  WARREN_CHECK(!std::holds_alternative<broker::ProposalReply>(message.content) &&
                   !std::holds_alternative<broker::DeletionResult>(message.content),
               "replies to proposals stay within their node");
  const auto write_one = [&]<class Content>(const Content& content) {
    if constexpr (!std::same_as<Content, broker::ProposalReply> && !std::same_as<Content, broker::DeletionResult>)
      write_content(writer, content, [&] { writer.session(message.to); });
  };
  std::visit(write_one, message.content);
}

// Null if the item has none.
const broker::Message* message_of(const broker::AddressedCommand& addressed) {
  const auto* publish = std::get_if<broker::Enqueue>(&addressed.command);
  return publish == nullptr ? nullptr : publish->message.get();
}
const broker::Message* message_of(const broker::AddressedEvent& addressed) {
  const auto* delivery = std::get_if<broker::Delivery>(&addressed.event);
  return delivery == nullptr ? nullptr : delivery->message.get();
}
const broker::Message* message_of(const auto&) { return nullptr; }

// A message that has waited in its queue has left the CPU's cache. Without this, most of the time of its copy is spent
// waiting for memory. The CPU continues by itself after the first part.
void preload(const broker::Message* message) {
  constexpr std::size_t kCacheLineBytes = 64;
  constexpr std::size_t kPreloadedBytesMax = 2048;
  if (message == nullptr || message->has_large_body()) return;
  const std::string_view body = message->body().substr(0, kPreloadedBytesMax);
  for (std::size_t at = 0; at < body.size(); at += kCacheLineBytes) __builtin_prefetch(body.data() + at);
}

// This function and read_all() are flattened, because a call for each field would cost more than the field.
template <class Item>
[[gnu::flatten]] void write_all(BatchWriter& writer, const std::vector<Item>& items) {
  writer.begin_item();
  writer.number(items.size());
  writer.end_item();
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i + 1 < items.size()) preload(message_of(items[i + 1]));
    writer.begin_item();
    write(writer, items[i]);
    writer.end_item();
  }
}

// Reads the content before it creates the item: an empty item would first be zeroed for its largest alternative.
template <class Content, class Receiver, class Item>
bool read_as(BatchReader& reader, const Receiver& to, std::vector<Item>& items) {
  Content content;
  message_fields(content, reader);
  if (!reader.ok()) return false;
  items.push_back({to, std::move(content)});
  return true;
}

bool read_item(BatchReader& reader, std::vector<broker::AddressedCommand>& items) {
  const auto tag = static_cast<WireTag>(reader.octet());
  QueueRef to;
  reader.queue(to);
  switch (tag) {
    case WireTag::enqueue:
    case WireTag::enqueue_of_transaction:
      if (!read_as<broker::Enqueue>(reader, to, items)) return false;
      std::get<broker::Enqueue>(items.back().command).needs_wal = tag == WireTag::enqueue_of_transaction;
      return true;
    case WireTag::consume: return read_as<broker::Consume>(reader, to, items);
    case WireTag::cancel: return read_as<broker::Cancel>(reader, to, items);
    case WireTag::get: return read_as<broker::Get>(reader, to, items);
    case WireTag::ack: return read_as<broker::Ack>(reader, to, items);
    case WireTag::reclaim: return read_as<broker::Reclaim>(reader, to, items);
    case WireTag::reclaims_sent: return read_as<broker::ReclaimsSent>(reader, to, items);
    case WireTag::window_update: return read_as<broker::WindowUpdate>(reader, to, items);
    case WireTag::pause: return read_as<broker::Pause>(reader, to, items);
    case WireTag::inspect: return read_as<broker::Inspect>(reader, to, items);
    case WireTag::purge: return read_as<broker::Purge>(reader, to, items);
    case WireTag::delete_queue: return read_as<broker::Delete>(reader, to, items);
    case WireTag::barrier: return read_as<broker::Barrier>(reader, to, items);
    case WireTag::claim: return read_as<broker::PartitionClaim>(reader, to, items);
    case WireTag::routes_flushed: return read_as<broker::RoutesFlushed>(reader, to, items);
    default: return false;
  }
}

bool read_item(BatchReader& reader, std::vector<broker::AddressedEvent>& items) {
  const auto tag = static_cast<WireTag>(reader.octet());
  SessionRef to;
  reader.session(to);
  switch (tag) {
    case WireTag::delivery: return read_as<broker::Delivery>(reader, to, items);
    case WireTag::publish_confirmed: return read_as<broker::PublishConfirmed>(reader, to, items);
    case WireTag::publish_rejected: return read_as<broker::PublishRejected>(reader, to, items);
    case WireTag::resend_requested: return read_as<broker::ResendRequested>(reader, to, items);
    case WireTag::barrier_passed: return read_as<broker::BarrierPassed>(reader, to, items);
    case WireTag::consume_ok: return read_as<broker::ConsumeOk>(reader, to, items);
    case WireTag::consume_refused: return read_as<broker::ConsumeRefused>(reader, to, items);
    case WireTag::cancel_ok: return read_as<broker::CancelOk>(reader, to, items);
    case WireTag::get_reply: return read_as<broker::GetReply>(reader, to, items);
    case WireTag::inspect_reply: return read_as<broker::InspectReply>(reader, to, items);
    case WireTag::purge_reply: return read_as<broker::PurgeReply>(reader, to, items);
    case WireTag::delete_reply: return read_as<broker::DeleteReply>(reader, to, items);
    case WireTag::active_consumer: return read_as<broker::ActiveConsumer>(reader, to, items);
    case WireTag::pause_ok: return read_as<broker::PauseOk>(reader, to, items);
    case WireTag::consumer_cancelled: return read_as<broker::ConsumerCancelled>(reader, to, items);
    default: return false;
  }
}

bool read_item(BatchReader& reader, std::vector<mirror::ReplicationMessage>& items) {
  const auto tag = static_cast<WireTag>(reader.octet());
  QueueRef queue;
  reader.queue(queue);
  switch (tag) {
    case WireTag::start_replication: return read_as<mirror::StartReplication>(reader, queue, items);
    case WireTag::replication_batch_referring: reader.expect_referred_messages(); [[fallthrough]];
    case WireTag::replication_batch: return read_as<mirror::ReplicationBatch>(reader, queue, items);
    case WireTag::mirror_positions: return read_as<mirror::MirrorPositions>(reader, queue, items);
    case WireTag::mirror_keys: return read_as<mirror::MirrorKeys>(reader, queue, items);
    case WireTag::replication_ack: return read_as<mirror::ReplicationAck>(reader, queue, items);
    case WireTag::replication_gap: return read_as<mirror::ReplicationGap>(reader, queue, items);
    case WireTag::positions_request: return read_as<mirror::PositionsRequest>(reader, queue, items);
    case WireTag::positions_response: return read_as<mirror::PositionsResponse>(reader, queue, items);
    case WireTag::version_request: return read_as<mirror::VersionRequest>(reader, queue, items);
    case WireTag::version_response: return read_as<mirror::VersionResponse>(reader, queue, items);
    case WireTag::repair_request: return read_as<mirror::RepairRequest>(reader, queue, items);
    case WireTag::repair_response: return read_as<mirror::RepairResponse>(reader, queue, items);
    case WireTag::digest_request: return read_as<mirror::DigestRequest>(reader, queue, items);
    case WireTag::digest_response: return read_as<mirror::DigestResponse>(reader, queue, items);
    default: return false;
  }
}

bool read_item(BatchReader& reader, std::vector<broker::SessionMessage>& items) {
  const auto tag = static_cast<WireTag>(reader.octet());
  SessionRef to;
  reader.session(to);
  switch (tag) {
    case WireTag::direct_reply: return read_as<broker::DirectReply>(reader, to, items);
    case WireTag::reply_consumer_check: return read_as<broker::ReplyConsumerCheck>(reader, to, items);
    case WireTag::reply_consumer_status: return read_as<broker::ReplyConsumerStatus>(reader, to, items);
    case WireTag::memory_holder_notice: return read_as<broker::MemoryHolderNotice>(reader, to, items);
    default: return false;
  }
}

template <class Item>
[[gnu::flatten]] bool read_all(BatchReader& reader, std::vector<Item>& items) {
  std::uint64_t count = 0;
  reader.number(count);
  if (!reader.ok() || count > reader.remaining() / kItemBytesMin) return false;
  const std::size_t wanted = items.size() + std::min<std::uint64_t>(count, kReservedMax);
  if (wanted > items.capacity()) items.reserve(std::max(wanted, 2 * items.capacity()));
  for (; count > 0; --count)
    if (!read_item(reader, items)) return false;
  return true;
}

bool read_bytes_in_flight(BatchReader& reader, std::int64_t& bytes) {
  std::uint64_t number = 0;
  reader.number(number);
  return !__builtin_add_overflow(bytes, number, &bytes);
}

// A guess, so that the buffer is rarely copied while it grows. It is too high if items share a message.
std::size_t expected_bytes(const ShardBatch& batch) {
  constexpr std::size_t kItemBytes = 32;
  constexpr std::size_t kRoomBytes = 256;
  constexpr std::size_t kBytesMax = 8 << 20;
  std::size_t bytes =
      kRoomBytes + kItemBytes * (batch.queue_commands.size() + batch.session_events.size() + batch.replication.size());
  const auto add_messages = [&](const auto& items) {
    for (const auto& item : items)
      if (const broker::Message* message = message_of(item))
        bytes += message->has_large_body() ? message->head_bytes() : broker::message_record_bytes_max(*message);
  };
  add_messages(batch.queue_commands);
  add_messages(batch.session_events);
  for (const mirror::ReplicationMessage& message : batch.replication)
    if (const auto* sent = std::get_if<mirror::ReplicationBatch>(&message.content); sent != nullptr && sent->records)
      bytes += sent->records->bytes.size();
  return std::min(bytes, kBytesMax);
}

}  // namespace

void encode(const ShardBatch& batch, broker::session::Output& out, std::vector<broker::MessageRef>* detached) {
  check_may_leave_node(batch);
  const std::size_t begin = out.bytes().size();
  out.bytes().extend(expected_bytes(batch));
  out.bytes().truncate(begin);
  BatchWriter writer(out, detached);
  writer.begin_item();
  writer.number(batch.from);
  writer.number(batch.catalog_revision.value);
  writer.number(static_cast<std::uint64_t>(batch.publish_bytes));
  writer.number(static_cast<std::uint64_t>(batch.credit_bytes));
  writer.end_item();
  write_all(writer, batch.queue_commands);
  write_all(writer, batch.session_events);
  write_all(writer, batch.session_messages);
  write_all(writer, batch.replication);
}

void encode(const ShardBatch& batch, std::string& out) {
  broker::session::Output output;
  encode(batch, output);
  output.for_each_piece([&out](std::string_view piece) {
    out.append(piece);
    return true;
  });
}

bool decode(std::string_view bytes, ShardBatch& batch, std::span<const SharedBytesRef> detached) {
  BatchReader reader(bytes, detached);
  reader.number(batch.from);
  reader.number(batch.catalog_revision.value);
  if (!read_bytes_in_flight(reader, batch.publish_bytes)) return false;
  if (!read_bytes_in_flight(reader, batch.credit_bytes)) return false;
  return read_all(reader, batch.queue_commands) && read_all(reader, batch.session_events) &&
         read_all(reader, batch.session_messages) && read_all(reader, batch.replication) && reader.ok() &&
         reader.at_end();
}

bool continues(std::string_view bytes, const ShardBatch& earlier) {
  broker::VarintReader reader(bytes);
  const std::uint64_t from = reader.varint();
  return from == earlier.from && reader.varint() == earlier.catalog_revision.value;
}

}  // namespace warren::shard
