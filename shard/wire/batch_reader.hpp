// Reads a batch field by field, and checks every value.
#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "amqp/properties.hpp"
#include "amqp/table.hpp"
#include "base/limits.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "mirror/messages.hpp"
#include "shard/wire/batch_writer.hpp"

namespace warren::shard {

// Decodes the fields of a batch from another node. After the first invalid value, ok() is false and all reads yield
// zero or empty values.
class BatchReader {
 public:
  // `detached`: the message bodies that arrived separately, ahead of the batch; see decode(). Requires: the arguments
  // outlive this object.
  BatchReader(std::string_view bytes, std::span<const SharedBytesRef> detached)
      : reader_(bytes), bytes_(bytes.size()), detached_(detached) {}

  bool ok() const { return reader_.ok(); }
  bool at_end() const { return reader_.at_end() && detached_.empty(); }
  std::size_t remaining() const { return bytes_ - reader_.offset(); }
  std::uint8_t octet() { return reader_.octet(); }

  template <std::unsigned_integral Number>
  void number(Number& number) {
    const std::uint64_t wide = reader_.varint();
    number = static_cast<Number>(wide);
    if (number != wide) reader_.mark_invalid();
  }
  template <std::signed_integral Number>
  void signed_number(Number& number) {
    const std::uint64_t wide = reader_.varint();
    const auto value = static_cast<std::int64_t>((wide >> 1) ^ (~(wide & 1) + 1));
    number = static_cast<Number>(value);
    if (number != value) reader_.mark_invalid();
  }
  void flag(bool& value) {
    const std::uint8_t byte = reader_.octet();
    value = byte != 0;
    if (byte > 1) reader_.mark_invalid();
  }
  void flag_and_route(bool& value, broker::RouteBasis& route) {
    const std::uint8_t byte = reader_.octet();
    value = (byte & 1) != 0;
    route = (byte & 2) != 0 ? broker::RouteBasis() : broker::RouteBasis::current_on_peer();
    if (byte > 3) reader_.mark_invalid();
  }
  void status(broker::RequestStatus& value) {
    bool has_failed = false;
    flag(has_failed);
    value = has_failed ? broker::RequestStatus::undeliverable : broker::RequestStatus::processed;
  }
  void number_or_none(std::optional<std::uint64_t>& value) {
    bool has_value = false;
    flag(has_value);
    if (has_value) number(value.emplace());
  }
  void flag_and_counter(bool& value, broker::CounterKind& kind, std::uint64_t& counter) {
    const std::uint8_t byte = reader_.octet();
    value = (byte & 1) != 0;
    kind = static_cast<broker::CounterKind>(byte >> 1);
    if (kind == broker::CounterKind::none) return;
    if (kind > broker::CounterKind::stream_offset) return reader_.mark_invalid();
    number(counter);
  }
  template <class Choice>
  void choice(Choice& value, Choice last) {
    value = static_cast<Choice>(reader_.octet());
    if (value > last) reader_.mark_invalid();
  }
  void queue(QueueRef& queue) {
    number(queue.id.value);
    number(queue.epoch.value);
  }
  void session(SessionRef& session) {
    session.id = SessionId(std::rotr(reader_.varint(), kSessionRotation));
    number(session.node.value);
    number(session.shard);
  }
  void channel(broker::ChannelRef& channel) {
    number(channel.serial);
    number(channel.number);
  }
  void text(std::string& text) {
    const std::uint64_t bytes = reader_.varint();
    if (bytes > limits::kShortStringBytesMax) return reader_.mark_invalid();
    text = reader_.bytes(bytes);
  }
  // Announces that the next records() field is followed by the large messages that its records refer to.
  void expect_referred_messages() { has_referred_messages_ = true; }
  // Reads the WAL records of a replication message as raw bytes. They are validated only later, when they are decoded.
  void records(broker::PeerRecordsRef& records) {
    const std::uint64_t size = reader_.varint();
    if (!reader_.ok() || size > remaining()) return reader_.mark_invalid();
    const bool has_messages = std::exchange(has_referred_messages_, false);
    if (size == 0 && !has_messages) return;
    auto read = std::make_shared<broker::PeerRecords>();
    read->bytes.append(reader_.bytes(size));
    if (has_messages) read_referred_messages(*read);
    records = std::move(read);
  }
  // Reads a list of position ranges, which must be ascending and must not overlap.
  void ranges(std::vector<broker::PositionRange>& ranges) {
    const std::uint64_t count = reader_.varint();
    if (!reader_.ok() || count > mirror::kRangesPerPart) return reader_.mark_invalid();
    Position before = 0;
    for (std::uint64_t i = 0; i < count && reader_.ok(); ++i) {
      const Position first = before + reader_.varint();
      const Position last = first + reader_.varint();
      if (first <= before || last < first) return reader_.mark_invalid();
      ranges.push_back({first, last});
      before = last;
    }
  }
  // Reads a list of message digests, whose positions must be ascending.
  void digests(std::vector<mirror::MessageDigest>& digests) {
    const std::uint64_t count = reader_.varint();
    if (!reader_.ok() || count > mirror::kDigestsMax) return reader_.mark_invalid();
    Position before = 0;
    for (std::uint64_t i = 0; i < count && reader_.ok(); ++i) {
      const Position position = before + reader_.varint();
      const std::uint64_t digest = reader_.varint();
      if (position <= before) return reader_.mark_invalid();
      digests.push_back({position, digest});
      before = position;
    }
  }
  void table(amqp::Table& table) {
    const std::string_view length = reader_.bytes(sizeof(std::uint32_t));
    if (!reader_.ok()) return;
    auto read = amqp::decode_table(reader_.bytes(load_big<std::uint32_t>(length.data())));
    if (!read || !reader_.ok()) return reader_.mark_invalid();
    table = std::move(*read);
  }
  void message(broker::MessageRef& message) {
    message_or_none(message);
    if (!message) reader_.mark_invalid();
  }
  void message_or_none(broker::MessageRef& message) {
    constexpr auto kKept = static_cast<std::uint64_t>(MessageEncoding::follows_and_is_kept);
    const std::uint64_t mark = reader_.varint();
    if (mark == static_cast<std::uint64_t>(MessageEncoding::none)) return;
    if (mark <= kKept) {
      message = read_message();
      if (mark == kKept && message) remembered_[remembered_count_++ % kMessagesRemembered] = message;
      return;
    }
    const std::uint64_t back = mark - kKept;
    if (back > kMessagesRemembered) {
      message = read_large(mark);
      return;
    }
    if (back > remembered_count_) return reader_.mark_invalid();
    message = remembered_[(remembered_count_ - back) % kMessagesRemembered];
  }

 private:
  broker::MessageRef read_message() {
    broker::MessageParts parts;
    if (!broker::read_message_parts(reader_, parts)) return {};
    if (parts.shared_body || !are_valid_properties(parts.properties)) {
      reader_.mark_invalid();
      return {};
    }
    return broker::make_message(parts);
  }
  broker::MessageRef read_large(std::uint64_t mark);
  broker::MessageRef read_head_for(const SharedBytesRef& body);
  void read_referred_messages(broker::PeerRecords& records);

  // Whether the encoded message properties are valid. They are checked here because later readers do not check them.
  static bool are_valid_properties(std::string_view properties) {
    if (properties == amqp::kNoProperties) return true;
    amqp::PropertiesView view;
    return amqp::scan_properties(properties, view);
  }

  broker::VarintReader reader_;
  std::size_t bytes_;
  std::span<const SharedBytesRef> detached_;  // the separately sent bodies that no message has claimed yet
  std::array<broker::MessageRef, kMessagesRemembered> remembered_;
  std::size_t remembered_count_ = 0;
  // The large messages read so far, indexed by their number within the batch.
  std::vector<broker::MessageRef> large_messages_;
  bool has_referred_messages_ = false;
};

}  // namespace warren::shard
