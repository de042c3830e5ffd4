// Receives the publishes of a channel: method, content header and body (docs/reference/conformance.md, 8.1).
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "amqp/assembler.hpp"
#include "broker/session/channel/publish.hpp"
#include "broker/session/channel/publish_properties.hpp"

namespace warren::broker::session {

class ContentReader {
 public:
  using Step = amqp::ContentAssembler::Step;

  // A method frame has arrived. `complete`: no content is missing.
  Step method() { return order_.method(); }
  // The method is a publish with these arguments. False: they cannot be decoded. Requires: method() was complete.
  bool begin_publish(std::string_view arguments);
  // A content header has arrived. Skips a body with more than `body_bytes_max`. `scratch` is a buffer for this call.
  Step header(std::string_view payload, const PropertyRules& rules, std::uint64_t body_bytes_max, ByteBuffer& scratch);
  // A part of the body has arrived. `last`: the frame is complete.
  Step body(std::string_view part, bool last) {
    const Step step = order_.body(part, last);
    if (step != Step::error && publish_->builder) publish_->builder.append(part);
    return step;
  }
  // See MessageBuilder::space(); empty without an incomplete message.
  std::span<char> body_space() const {
    return publish_ && publish_->builder ? publish_->builder.space() : std::span<char>();
  }
  amqp::ProtocolError error() const { return order_.error(); }

  // The publish, once it is complete. The owner may take it.
  std::unique_ptr<IncomingPublish>& publish() { return publish_; }
  // The memory that is kept for the next publish.
  std::size_t heap_bytes() const {
    return publish_ ? sizeof *publish_ + publish_->cached_route.targets.queues.capacity() * sizeof(QueueRef) : 0;
  }
  // Frees that memory, unless a publish is arriving.
  void drop_cache() {
    if (order_.idle()) publish_.reset();
  }

 private:
  amqp::ContentAssembler order_;
  std::unique_ptr<IncomingPublish> publish_;
};

}  // namespace warren::broker::session
