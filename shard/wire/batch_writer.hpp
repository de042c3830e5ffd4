// Writes a batch field by field.
#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/flat_map.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/session/output.hpp"
#include "mirror/messages.hpp"

namespace warren::shard {

// The upper bits of a session id hold its shard. Rotating the id left by this many bits moves them to the low end,
// which keeps the varint short.
inline constexpr int kSessionRotation = 16;

// Items of a batch can refer back to this many recent messages instead of repeating them. BatchWriter and BatchReader
// remember the same messages.
inline constexpr std::size_t kMessagesRemembered = 8;

// How a message is encoded in a batch (see batch_codec.hpp). The values between follows_and_is_kept and large_follows
// refer back to a recent message of the batch.
enum class MessageEncoding : std::uint8_t {
  none = 0,
  follows = 1,
  follows_and_is_kept = 2,
  large_follows = 11,
  same_large = 12,
  same_large_body = 13,
  large_with_detached_body = 14,
};
static_assert(static_cast<std::size_t>(MessageEncoding::large_follows) ==
              static_cast<std::size_t>(MessageEncoding::follows_and_is_kept) + kMessagesRemembered + 1);

// Encodes the fields of a batch. begin_item() reserves buffer space for a whole item, rather than for each number, and
// end_item() truncates the buffer to the bytes written.
class BatchWriter {
 public:
  // `detached`: if not null, receives the messages whose bodies must be sent separately (see encode()).
  BatchWriter(broker::session::Output& output, std::vector<broker::MessageRef>* detached)
      : output_(output), out_(output.bytes()), detached_(detached) {}

  // Whether the records refer to separate large messages. Their item then needs the tag replication_batch_referring.
  static bool refers_to_messages(const broker::PeerRecordsRef& records) {
    return records != nullptr && !records->messages.empty();
  }

  void begin_item() { at_ = out_.extend(kItemBytesMax); }
  void end_item() {
    const auto written = static_cast<std::size_t>(at_ - out_.data());
    WARREN_CHECK(written <= out_.size(), "an item fits its room");
    out_.truncate(written);
  }

  template <std::unsigned_integral Number>
  void number(Number number) {
    at_ = broker::put_varint(at_, number);
  }
  void signed_number(std::int64_t number) {
    const auto shifted = static_cast<std::uint64_t>(number) << 1;
    at_ = broker::put_varint(at_, number < 0 ? ~shifted : shifted);
  }
  void flag(bool value) { *at_++ = value ? 1 : 0; }
  // Packs a flag and whether the route is known into one byte.
  void flag_and_route(bool value, broker::RouteBasis route) {
    *at_++ = static_cast<char>((value ? 1 : 0) | (route.is_known() ? 0 : 2));
  }
  void status(broker::RequestStatus value) { flag(value != broker::RequestStatus::processed); }
  void number_or_none(const std::optional<std::uint64_t>& value) {
    flag(value.has_value());
    if (value) number(*value);
  }
  // Packs a flag and the counter kind into one byte, followed by the counter if there is one. Most deliveries have
  // none.
  void flag_and_counter(bool value, broker::CounterKind kind, std::uint64_t counter) {
    *at_++ = static_cast<char>(static_cast<int>(kind) << 1 | (value ? 1 : 0));
    if (kind != broker::CounterKind::none) number(counter);
  }
  template <class Choice>
  void choice(Choice value, Choice /*last*/) {
    *at_++ = static_cast<char>(value);
  }
  void queue(const QueueRef& queue) {
    number(queue.id.value);
    number(queue.epoch.value);
  }
  void session(const SessionRef& session) {
    number(std::rotl(session.id.value, kSessionRotation));
    number(session.node.value);
    number(session.shard);
  }
  void channel(const broker::ChannelRef& channel) {
    number(channel.serial);
    number(channel.number);
  }
  void text(std::string_view text) {
    number(text.size());
    end_item();
    out_.append(text);
    begin_item();
  }
  void records(const broker::PeerRecordsRef& records) {
    if (refers_to_messages(records)) return write_referring(*records);
    text(records == nullptr ? std::string_view() : records->bytes.view());
  }
  void ranges(const std::vector<broker::PositionRange>& ranges) {
    number(ranges.size());
    Position before = 0;
    for (const broker::PositionRange& range : ranges) {
      number(range.first - before);
      number(range.last - range.first);
      before = range.last;
      end_item();
      begin_item();
    }
  }
  void digests(const std::vector<mirror::MessageDigest>& digests) {
    number(digests.size());
    Position before = 0;
    for (const mirror::MessageDigest& one : digests) {
      number(one.position - before);
      number(one.digest);
      before = one.position;
      end_item();
      begin_item();
    }
  }
  void table(const amqp::Table& table) {
    end_item();
    amqp::encode_table(table, out_);
    begin_item();
  }
  void message(const broker::MessageRef& message) {
    WARREN_CHECK(message, "a sent item has a message");
    if (message->is_large()) [[unlikely]]
      return write_large(message);
    // This is the only reference, so no other item of the batch contains the message.
    if (!message->shared()) return write(message, MessageEncoding::follows);
    for (std::size_t back = 1; back <= kMessagesRemembered && back <= remembered_count_; ++back)
      if (remembered_[(remembered_count_ - back) % kMessagesRemembered] == message.get())
        return number(back + static_cast<std::size_t>(MessageEncoding::follows_and_is_kept));
    remembered_[remembered_count_++ % kMessagesRemembered] = message.get();
    write(message, MessageEncoding::follows_and_is_kept);
  }
  void message_or_none(const broker::MessageRef& reference) {
    if (reference) return message(reference);
    choice(MessageEncoding::none, MessageEncoding::none);
  }

 private:
  // The space that begin_item() reserves: enough for more varints than any item contains between two strings.
  static constexpr std::size_t kItemBytesMax = 16 * broker::kVarintBytesMax;

  void write(const broker::MessageRef& message, MessageEncoding mark) {
    *at_++ = static_cast<char>(mark);
    end_item();
    append(message);
    begin_item();
  }
  // Appends the encoded message. Requires: no item is open, that is, end_item() was called.
  void append(const broker::MessageRef& message) {
    if (!message->has_large_body()) return broker::append_message(out_, *message);
    broker::append_message_head(out_, *message);
    output_.append_body(message, 0, message->body_bytes());
  }
  void write_large(const broker::MessageRef& message);
  void write_referring(const broker::PeerRecords& records);

  broker::session::Output& output_;
  ByteBuffer& out_;  // the byte buffer of output_
  std::vector<broker::MessageRef>* const detached_;
  // The number within the batch of each large message written so far: large_messages_ is keyed by the message's
  // address, large_bodies_ by its body's address.
  FlatMap<std::uintptr_t, std::size_t> large_messages_;
  FlatMap<std::uintptr_t, std::size_t> large_bodies_;
  char* at_ = nullptr;
  std::array<const broker::Message*, kMessagesRemembered> remembered_{};  // recent messages; the batch keeps them alive
  std::size_t remembered_count_ = 0;
};

}  // namespace warren::shard
