#include "shard/wire/batch_writer.hpp"

#include "shard/wire/body_parts.hpp"

namespace warren::shard {

void BatchWriter::write_large(const broker::MessageRef& message) {
  const std::size_t next = large_messages_.size();
  const auto [same, is_new] = large_messages_.insert(reinterpret_cast<std::uintptr_t>(message.get()), next);
  if (!is_new) {
    choice(MessageEncoding::same_large, MessageEncoding::none);
    return number(*same);
  }
  const auto [with_same_body, is_body_new] = large_bodies_.insert(message->body_address(), next);
  if (!is_body_new) {
    choice(MessageEncoding::same_large_body, MessageEncoding::none);
    number(*with_same_body);
  } else if (detached_ != nullptr && message->body_bytes() >= kDetachedBodyBytesMin) {
    choice(MessageEncoding::large_with_detached_body, MessageEncoding::none);
    detached_->push_back(message);
  } else {
    return write(message, MessageEncoding::large_follows);
  }
  end_item();
  broker::append_message_head(out_, *message);
  begin_item();
}

void BatchWriter::write_referring(const broker::PeerRecords& records) {
  text(records.bytes.view());
  number(records.messages.size());
  std::size_t before = 0;
  for (const broker::ReferredMessage& one : records.messages) {
    number(one.offset - before);
    before = one.offset;
    write_large(one.message);
    end_item();
    begin_item();
  }
}

}  // namespace warren::shard
