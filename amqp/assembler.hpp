// Checks the order of method, content header and body frames on one channel.
#pragma once

#include <cstdint>
#include <string_view>

#include "amqp/methods/method_id.hpp"
#include "amqp/wire/frame_rules.hpp"
#include "base/bytes.hpp"
#include "base/limits.hpp"

namespace warren::amqp {

// A decoded content header. `properties` contains the encoded property flags and values, not validated yet.
struct ContentHeader {
  std::uint64_t body_bytes = 0;
  std::string_view properties = {};
};

// Tracks which frame type must come next on one channel and how many body bytes are missing. It stores no content: the
// caller owns the message. An error is a connection error and final.
//
//   method frame:  method(); if the method carries content, then begin()
//   header frame:  header()
//   body frame:    body(), once per part
class ContentAssembler {
 public:
  enum class Step : std::uint8_t {
    more,      // in order; more frames of this content follow
    complete,  // in order; the method or content is complete, and a method comes next
    error,     // out of order; see error()
  };

  // Whether the next frame must be a method.
  bool idle() const { return state_ == State::idle; }

  // Checks that a method frame may come now. Call it for every method frame; Step::complete lets the caller process it.
  Step method() { return idle() ? Step::complete : fail(fail_unexpected()); }

  // Starts expecting the content that follows `method`. Requires: idle().
  void begin(MethodId method) {
    method_ = method;
    state_ = State::header;
  }

  // Checks and decodes a content header frame; call it for each one. Sets `out` unless it returns Step::error. Returns
  // Step::complete if the body is empty. Requires: at least kContentHeadBytes of payload (is_well_placed()).
  Step header(std::string_view payload, ContentHeader& out) {
    if (state_ != State::header) [[unlikely]]
      return fail(fail_unexpected());
    const std::uint16_t class_id = load_big<std::uint16_t>(payload.data());
    const std::uint16_t weight = load_big<std::uint16_t>(payload.data() + 2);
    const std::uint64_t body_bytes = load_big<std::uint64_t>(payload.data() + 4);
    if (weight != 0) [[unlikely]]
      return fail(Fault::not_a_header);
    if (class_id != method_.class_id) [[unlikely]]
      return fail(Fault::other_class, class_id);
    if (body_bytes > limits::kBodyBytesCeiling) [[unlikely]]
      return fail(Fault::body_too_large, body_bytes);
    out.body_bytes = body_bytes;
    out.properties = payload.substr(kContentHeadBytes);
    missing_bytes_ = static_cast<std::uint32_t>(body_bytes);
    state_ = body_bytes == 0 ? State::idle : State::body;
    return body_bytes == 0 ? Step::complete : Step::more;
  }

  // Counts a part of a body frame; call it for each part. Unless it returns Step::error, the bytes belong to the
  // message. The content is complete only with the `last` part of a frame, after the frame's end octet has arrived.
  Step body(std::string_view part, bool last) {
    if (state_ != State::body) [[unlikely]]
      return fail(fail_unexpected());
    if (part.size() > missing_bytes_) [[unlikely]]
      return fail(Fault::body_exceeds);
    missing_bytes_ -= static_cast<std::uint32_t>(part.size());
    if (missing_bytes_ != 0 || !last) return Step::more;
    state_ = State::idle;
    return Step::complete;
  }

  // Returns the protocol error with which to close the connection after a call has returned Step::error.
  ProtocolError error() const;

 private:
  enum class State : std::uint8_t { idle, header, body };
  enum class Fault : std::uint8_t {
    none,
    not_a_method,
    not_a_header,
    not_a_body,
    other_class,
    body_too_large,
    body_exceeds
  };

  Fault fail_unexpected() const {
    if (state_ == State::idle) return Fault::not_a_method;
    return state_ == State::header ? Fault::not_a_header : Fault::not_a_body;
  }
  Step fail(Fault fault, std::uint64_t number = 0) {
    fault_ = fault;
    fault_detail_ = number;
    return Step::error;
  }

  State state_ = State::idle;
  Fault fault_ = Fault::none;
  MethodId method_ = {};
  std::uint32_t missing_bytes_ = 0;
  std::uint64_t fault_detail_ = 0;  // the unexpected class id or body size, for the error text
};

}  // namespace warren::amqp
