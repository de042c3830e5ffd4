#include "shard/wire/batch_reader.hpp"

namespace warren::shard {

broker::MessageRef BatchReader::read_large(std::uint64_t mark) {
  const auto is = [mark](MessageEncoding encoding) { return mark == static_cast<std::uint64_t>(encoding); };
  broker::MessageRef message;
  if (is(MessageEncoding::large_follows)) {
    message = read_message();
  } else if (is(MessageEncoding::large_with_detached_body) && !detached_.empty()) {
    message = read_head_for(detached_.front());
    detached_ = detached_.subspan(1);
  } else if (const std::uint64_t earlier = reader_.varint(); reader_.ok() && earlier < large_messages_.size()) {
    if (is(MessageEncoding::same_large)) return large_messages_[earlier];
    if (is(MessageEncoding::same_large_body) && large_messages_[earlier]->has_large_body())
      message = read_head_for(large_messages_[earlier]->large_body());
  }
  if (message && message->is_large()) return large_messages_.emplace_back(std::move(message));
  reader_.mark_invalid();
  return {};
}

broker::MessageRef BatchReader::read_head_for(const SharedBytesRef& body) {
  broker::MessageParts parts;
  if (!broker::read_message_head(reader_, parts)) return {};
  if (parts.body_bytes != body->size() || !are_valid_properties(parts.properties)) return {};
  return broker::make_message(parts.exchange, parts.routing_key, parts.properties, body, parts.traits);
}

void BatchReader::read_referred_messages(broker::PeerRecords& records) {
  std::size_t offset = 0;
  for (std::uint64_t left = reader_.varint(); left > 0; --left) {
    const std::uint64_t distance = reader_.varint();
    if (distance == 0 || distance > records.bytes.size() - offset) return reader_.mark_invalid();
    offset += distance;
    broker::MessageRef message = read_large(reader_.varint());
    if (!message) return;
    records.messages.push_back({offset, std::move(message)});
  }
}

}  // namespace warren::shard
