// Receives the publishes of a channel: method, content header and body.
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

  // Handles a method frame. Returns `complete` unless the content of an earlier publish is still missing.
  Step method() { return order_.method(); }
  // Starts a publish with these encoded arguments. Returns false if they cannot be decoded. Requires: method() returned
  // `complete`.
  bool begin_publish(std::string_view arguments);
  // Handles a content header. A body larger than `body_bytes_max` is skipped. `scratch` is a buffer for this call.
  Step header(std::string_view payload, const PropertyRules& rules, std::uint64_t body_bytes_max, ByteBuffer& scratch);
  // Handles a part of the body. `last`: the part completes its frame.
  Step body(std::string_view part, bool last) {
    const Step step = order_.body(part, last);
    if (step != Step::error && publish_->builder) publish_->builder.append(part);
    return step;
  }
  // The allocated memory for the next body bytes of the arriving message; empty if no message is arriving.
  std::span<char> body_space() const {
    return publish_ && publish_->builder ? publish_->builder.space() : std::span<char>();
  }
  amqp::ProtocolError error() const { return order_.error(); }

  // The publish, once it is complete. The caller may take ownership of it.
  std::unique_ptr<IncomingPublish>& publish() { return publish_; }
  // The memory that is kept for the next publish.
  std::size_t heap_bytes() const {
    return publish_ ? sizeof *publish_ + publish_->cached_route.targets.queues.capacity() * sizeof(QueueRef) : 0;
  }
  // Frees the memory that is kept for the next publish, unless a publish is arriving.
  void drop_cache() {
    if (order_.idle()) publish_.reset();
  }

 private:
  amqp::ContentAssembler order_;
  std::unique_ptr<IncomingPublish> publish_;
};

}  // namespace warren::broker::session
